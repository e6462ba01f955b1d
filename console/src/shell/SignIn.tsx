import { useEffect, useRef, useState } from "preact/hooks";
import { toError } from "../api/errors";
import { login } from "../api/login";
import { hasExpired, signIn } from "../api/session";
import { replaceRoute } from "../lib/navigation";
import { useStore } from "../lib/store";
import { Button } from "../ui/Button";
import { ErrorNotice } from "../ui/Dialog";
import { Field, useForm } from "../ui/form";
import { Notice } from "../ui/parts";
import { OutageBanner } from "./OutageBanner";

const EXPLANATIONS: Record<string, string> = {
  InvalidClientTokenId: "The access key ID is not valid. The key may have been deleted or deactivated.",
  SignatureDoesNotMatch: "The secret access key is not correct, or a proxy has changed the Host header.",
};

export function SignIn({ isOptional }: { isOptional: boolean }) {
  const [values, bind] = useForm({ id: "", secret: "", token: "" });
  const [error, setError] = useState<unknown>();
  const [isBusy, setBusy] = useState(false);
  const form = useRef<HTMLFormElement>(null);
  useEffect(() => {
    document.title = "Sign in · Squorum";
    form.current?.querySelector("input")?.focus();
  }, []);
  const submit = async (event: Event) => {
    event.preventDefault();
    if (isBusy) return;
    setBusy(true);
    setError(undefined);
    const key = {
      accessKeyId: values.id.trim(),
      secretAccessKey: values.secret.trim(),
      sessionToken: values.token.trim(),
    };
    if (/^[\w-]+$/.test(key.accessKeyId))
      await signIn(key).catch((cause) => setError(EXPLANATIONS[toError(cause).code] ?? cause));
    else setError("An access key ID consists of letters and digits.");
    setBusy(false);
    if (isOptional && login.value) replaceRoute("#/");
  };
  return (
    <main class="splash">
      <img src="icon.svg" alt="" width="40" height="40" />
      <h1>Sign in to Squorum</h1>
      <OutageBanner />
      {useStore(hasExpired) && (
        <Notice tone="warning">
          Your session has expired, or its access key has been disabled. Sign in again to continue.
        </Notice>
      )}
      <form ref={form} class="panel sign-in" onSubmit={submit} aria-busy={isBusy}>
        <Field label="Access key ID" required autocomplete="username" {...bind("id")} />
        <Field
          label="Secret access key"
          required
          isSecret
          autocomplete="current-password"
          {...bind("secret")}
        />
        <details>
          <summary>Use temporary credentials</summary>
          <Field
            label="Session token"
            isSecret
            hint="Needed only for credentials from AssumeRole or GetSessionToken."
            {...bind("token")}
          />
        </details>
        <ErrorNotice error={error} />
        <Button isSubmit kind="primary">
          Sign in
        </Button>
      </form>
      <p class="muted">
        The secret key never leaves this browser. It is exchanged for a temporary session, which is kept only
        in this tab.
      </p>
      {isOptional && <a href="#/">Continue without signing in</a>}
    </main>
  );
}
