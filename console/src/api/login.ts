// The temporary credentials of the signed-in user. They last only as long as the browser tab.
// Signing out discards them in every tab, including one that the browser restores later.
import { readStored, writeStored } from "../lib/storage";
import { Store } from "../lib/store";
import type { Credentials } from "./sigv4";

export interface Login extends Credentials {
  expiresAtMs: number | null;
  /** The result of `lastSignOut` when the user signed in. */
  previousSignOut: string | null;
}

// Several clusters can share one origin behind different path prefixes.
const KEY = `squorum.session:${location.pathname}`;
const SIGN_OUT_KEY = `squorum.sign-out:${location.pathname}`;

/** Identifies the last time that the user signed out in any tab. */
export const lastSignOut = (): string | null => readStored("localStorage", SIGN_OUT_KEY);
export const recordSignOut = (): void => writeStored("localStorage", SIGN_OUT_KEY, String(Date.now()));
export const isSignedOut = (it: Login): boolean => it.previousSignOut !== lastSignOut();

function restore(): Login | null {
  try {
    const stored = JSON.parse(readStored("sessionStorage", KEY) ?? "null");
    return typeof stored?.sessionToken === "string" && !isSignedOut(stored) ? stored : null;
  } catch {
    return null;
  }
}

export const login = new Store(restore());
const save = () => writeStored("sessionStorage", KEY, login.value && JSON.stringify(login.value));
login.subscribe(save);
save();
