// Signing in and out, and noticing that a session has ended.
import { Store } from "../lib/store";
import { sts, textOf } from "./aws";
import { now } from "./clock";
import { type ApiError, toError } from "./errors";
import { denials, exchangeJson } from "./http";
import { isSignedOut, type Login, lastSignOut, login, recordSignOut } from "./login";
import type { Credentials } from "./sigv4";
import type { Session } from "./types";

const SESSION_SECONDS = 12 * 3600;

export const session = new Store<Session | null>(null);
export const sessionError = new Store<ApiError | null>(null);
/** Whether the last session ended without the user signing out. */
export const hasExpired = new Store(false);

const describe = (credentials: Credentials | null) =>
  exchangeJson<Session>({ path: "/session", credentials });

function endSession(isExpired: boolean): void {
  hasExpired.set(isExpired);
  login.set(null);
  if (session.value) session.set({ ...session.value, caller: null });
}

export function signOut(): void {
  recordSignOut();
  endSession(false);
}

/** Exchanges an access key for a session. Temporary credentials are used as they are. */
export async function signIn(key: Credentials): Promise<void> {
  const previousSignOut = lastSignOut();
  let granted: Login = { ...key, expiresAtMs: null, previousSignOut };
  if (!key.sessionToken) {
    const xml = await sts(key, "GetSessionToken", { DurationSeconds: SESSION_SECONDS });
    granted = {
      accessKeyId: textOf(xml, "AccessKeyId"),
      secretAccessKey: textOf(xml, "SecretAccessKey"),
      sessionToken: textOf(xml, "SessionToken"),
      expiresAtMs: Date.parse(textOf(xml, "Expiration")),
      previousSignOut,
    };
  }
  const described = await describe(granted);
  hasExpired.set(false);
  login.set(granted);
  session.set(described);
}

async function check(): Promise<void> {
  // The unsigned request works without a quorum, and it sets the clock for the signed one.
  const anonymous = await describe(null);
  const current = login.value;
  if (anonymous.authentication === "disabled") login.set(null);
  if (!current || !login.value) return session.set(anonymous);
  try {
    const described = await describe(current);
    if (login.value === current) session.set(described);
  } catch (cause) {
    if (!session.value) session.set(anonymous);
    if (!toError(cause).isDenied) throw cause;
    if (login.value === current) endSession(true);
  }
}

/** Loads the session. It is checked again after a failure, and after any request has been denied. */
export function watchSession(): void {
  let checkedDenials = -1;
  const followOtherTabs = () => login.value && isSignedOut(login.value) && endSession(false);
  addEventListener("storage", followOtherTabs);
  const tick = async () => {
    // A tab that the browser has frozen misses the event.
    followOtherTabs();
    if (now() >= (login.value?.expiresAtMs ?? Infinity)) endSession(true);
    if (checkedDenials !== denials.value && (!document.hidden || !session.value)) {
      const seen = denials.value;
      try {
        await check();
        checkedDenials = seen;
        sessionError.set(null);
      } catch (cause) {
        sessionError.set(toError(cause));
      }
    }
    setTimeout(tick, 1000);
  };
  void tick();
}
