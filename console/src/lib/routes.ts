// Routes and filters are kept in the URL fragment, so that every view has a link under any path prefix.
import type { Resource } from "./resource";

export type Params = Record<string, string | undefined>;
const QUEUE_TABS = ["overview", "causes", "messages", "groups", "settings"] as const;
export type QueueTab = (typeof QUEUE_TABS)[number];
const LISTS = ["queues", "topics", "functions", "schedules", "cluster", "sign-in"] as const;

export type Route = { params: Params } & (
  | { page: "overview" | "not-found" | (typeof LISTS)[number] }
  | { page: "queue"; resource: Resource; tab: QueueTab }
  | { page: "topic"; resource: Resource }
  | { page: "function"; name: string }
);

export function parseRoute(fragment: string): Route {
  const [, path = "", query = ""] = /^#?([^?]*)\??(.*)$/s.exec(fragment) ?? [];
  const params = Object.fromEntries(new URLSearchParams(query));
  const parts = path.split("/").filter(Boolean);
  const [first, account = "", region = "", name = "", last = "overview"] = parts;
  if (!first) return { page: "overview", params };
  const list = LISTS.find((page) => page === first);
  if (list && parts.length === 1) return { page: list, params };
  // These parts become a request's path, so a link must not be able to smuggle in "..".
  if (first === "functions" && parts.length === 2 && /^[\w-]+$/.test(parts[1] ?? ""))
    return { page: "function", name: parts[1] ?? "", params };
  if (/^\d{12}$/.test(account) && /^[\w-]+$/.test(region) && /^[\w-][\w.-]*$/.test(name)) {
    const resource = { account, region, name };
    const tab = QUEUE_TABS.find((tab) => tab === last);
    if (first === "queues" && tab && parts.length <= 5) return { page: "queue", resource, tab, params };
    if (first === "topics" && parts.length === 4) return { page: "topic", resource, params };
  }
  return { page: "not-found", params };
}

/** Empty parameters are omitted. */
export function href(path: string, params: Params = {}): string {
  const entries = Object.entries(params).filter((entry): entry is [string, string] => Boolean(entry[1]));
  return `#/${path}${entries.length ? `?${new URLSearchParams(entries)}` : ""}`;
}

export function queueHref(
  { account, region, name }: Resource,
  tab: QueueTab = "overview",
  params: Params = {},
): string {
  return href(`queues/${account}/${region}/${name}${tab === "overview" ? "" : `/${tab}`}`, params);
}

export function topicHref({ account, region, name }: Resource): string {
  return href(`topics/${account}/${region}/${name}`);
}

/** `name` is the last part of the group's ARN, such as `schedule-group/default`. */
export function scheduleGroupHref({ account, region, name }: Resource, params: Params = {}): string {
  return href("schedules", { account, region, group: name.split("/")[1], ...params });
}

export function functionHref(name: string): string {
  return href(`functions/${name}`);
}
