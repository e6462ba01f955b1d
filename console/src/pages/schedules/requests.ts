// The requests of the page. Schedules are changed through the Scheduler API.
import { admin } from "../../api/admin";
import { rest } from "../../api/aws";
import { toError } from "../../api/errors";
import { exchangeJson } from "../../api/http";
import { login } from "../../api/login";
import type { RoleCheck, ScheduleSummary } from "../../api/types";
import { FieldError } from "../../lib/fieldError";
import { parseArn } from "../../lib/resource";
import type { Params } from "../../lib/routes";
import type { Definition } from "./effects";

const PAGE_SIZE = 50;
const REQUESTS_MAX = 10;

export async function loadPage(params: Params, signal: AbortSignal) {
  const { account, region, group, state, outcome, search, after } = params;
  const query = { account, region, group, state, outcome, search: search?.trim() || undefined };
  const load = (after?: string, limit = PAGE_SIZE) => admin.schedules({ ...query, after, limit }, signal);
  const startMs = performance.now();
  let page = await load(after);
  // Only the first page has the total.
  const { total } = after ? await load(undefined, 1) : page;
  const hasMore = (shown: number) => !total?.is_exact || total.count > shown;
  // A node limits its work for one page, so empty pages can precede the next match.
  for (let sent = 1; page.next && !page.schedules.length && hasMore(0) && sent < REQUESTS_MAX; sent++)
    page = await load(page.next);
  const next = after || hasMore(page.schedules.length) ? page.next : undefined;
  return { ...page, next, total, tookMs: performance.now() - startMs };
}

/** Returns null if the schedule has been deleted. Unlike a read of the definition, this is not audited. */
export async function loadSummary({ arn, group, name }: ScheduleSummary, signal: AbortSignal) {
  const { account, region } = parseArn(arn);
  const page = await admin
    .schedules({ account, region, group, prefix: name, limit: 1 }, signal)
    .catch((cause) => (toError(cause).status === 404 ? null : Promise.reject(cause)));
  return page?.schedules.find((it) => it.arn === arn) ?? null;
}

/** Calls `GetSchedule`, `UpdateSchedule` or `DeleteSchedule`. */
export async function request(
  method: "GET" | "PUT" | "DELETE",
  schedule: ScheduleSummary,
  input?: Definition,
) {
  const { arn, group, name } = schedule;
  if (/^\.\.?$/.test(name)) throw new Error("A browser cannot request this name. Use `squorum schedule`.");
  const call = { service: "scheduler" as const, method, path: `/schedules/${name}` };
  return rest<Definition>(parseArn(arn), { ...call, query: { groupName: group } }, input);
}

/** Fails if the runs could not reach the target or the dead-letter queue, as far as the user may know. */
export async function checkTarget({ arn, group, name }: ScheduleSummary, { Target }: Definition) {
  const { account, region } = parseArn(arn);
  for (const target of [Target.Arn, Target.DeadLetterConfig?.Arn ?? ""]) {
    const resource = parseArn(target);
    if (resource.service !== "sqs" && resource.service !== "sns") continue;
    const kind = resource.service === "sqs" ? "queue" : "topic";
    const failure = await admin[kind](resource, undefined).then(() => null, toError);
    if (failure?.status === 404)
      throw new Error(`The ${kind} ${resource.name} does not exist. Create it first.`);
    const check = await exchangeJson<RoleCheck>({
      path: `/schedules/${group}/${name}/check`,
      query: { account, region, role: Target.RoleArn, target },
      credentials: login.value,
    }).catch((cause) => (toError(cause).isDenied ? null : Promise.reject(cause)));
    // A plain error would be reworded as if the user, and not the role, had been denied.
    if (check?.denial)
      throw new FieldError("", `The schedule's role cannot send to ${resource.name}. ${check.denial}`);
  }
}
