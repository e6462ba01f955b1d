import { login } from "../api/login";
import { session, sessionError } from "../api/session";
import { route } from "../lib/navigation";
import { useStore } from "../lib/store";
import { ErrorNotice } from "../ui/Dialog";
import { OutageBanner } from "./OutageBanner";
import { Shell } from "./Shell";
import { SignIn } from "./SignIn";

/** Chooses between the start screen, the sign-in form and the console itself. */
export function App() {
  const current = useStore(session);
  const error = useStore(sessionError);
  const credentials = useStore(login);
  const { page } = useStore(route);
  if (!current) {
    return (
      <main class="splash">
        <img src="icon.svg" alt="" width="40" height="40" />
        <h1>Squorum</h1>
        <OutageBanner />
        {!error?.isOutage && <ErrorNotice error={error} />}
      </main>
    );
  }
  const isOptional = current.authentication === "prepared";
  if (!credentials && (current.authentication === "enabled" || (isOptional && page === "sign-in"))) {
    return <SignIn isOptional={isOptional} />;
  }
  return <Shell key={credentials?.accessKeyId} session={current} />;
}
