// What the signed-in user may do, so that an action is not offered if the node would refuse it.
import { ONCE, SLOW_MS, usePoll } from "../lib/poll";
import { admin } from "./admin";
import { login } from "./login";
import type { PermissionCheck } from "./types";

/** The ARN of a resource, and the permissions that an action needs for it. */
export type Need = readonly [resource: string, ...actions: string[]];

/** Each button has its own timer, so their requests arrive within a short time of each other. */
const GATHER_MS = 20;
const CHECKS_MAX = 200;

let batch: { checks: PermissionCheck[]; allowed: Promise<boolean[]> } | null = null;

/** All the buttons that appear together share one request. */
async function isAllowed(resource: string, action: string): Promise<boolean> {
  if (!batch || batch.checks.length === CHECKS_MAX) {
    const checks: PermissionCheck[] = [];
    const allowed = new Promise((resolve) => setTimeout(resolve, GATHER_MS)).then(async () => {
      if (batch?.checks === checks) batch = null;
      return (await admin.permissions(checks)).allowed;
    });
    batch = { checks, allowed };
  }
  const { checks, allowed } = batch;
  const known = checks.findIndex((it) => it.resource === resource && it.action === action);
  const index = known < 0 ? checks.push({ resource, action }) - 1 : known;
  return (await allowed)[index] ?? true;
}

async function missingOf([resource, ...actions]: Need): Promise<string[]> {
  const allowed = await Promise.all(actions.map((action) => isAllowed(resource, action)));
  return actions.filter((_, index) => !allowed[index]);
}

/** Returns the reason that the user may not take an action. While that is unknown, the action is offered. */
export function useRefusal(need?: Need): string | undefined {
  const isChecked = need && login.value;
  const { data } = usePoll(
    async () => (isChecked ? missingOf(need) : []),
    isChecked ? SLOW_MS : ONCE,
    need?.join(),
  );
  if (!isChecked || !data?.length) return undefined;
  return `You are not allowed to do this. Ask an administrator for ${new Intl.ListFormat("en").format(data)}.`;
}
