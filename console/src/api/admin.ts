// The routes of the admin API.
import { parseArn, type Resource } from "../lib/resource";
import { exchangeJson } from "./http";
import { login } from "./login";
import type { Query } from "./sigv4";
import type * as api from "./types";

type Signal = AbortSignal | undefined;
export type MessageAction = "delete" | "release" | "redrive";

function get<T>(path: string, query: Query, signal: Signal): Promise<T> {
  return exchangeJson({ path, query, signal, credentials: login.value });
}

function post<T>(path: string, query: Query, body: object): Promise<T> {
  const headers = { "content-type": "application/json" };
  return exchangeJson({ path, query, headers, body: JSON.stringify(body), credentials: login.value });
}

function pathOf(kind: "queues" | "topics", { account, name }: Resource): string {
  return `/${kind}/${encodeURIComponent(account)}/${encodeURIComponent(name)}`;
}

function ofQueue<T>(suffix: string) {
  return (queue: Resource, signal: Signal, query: Query = {}) =>
    get<T>(pathOf("queues", queue) + suffix, { ...query, region: queue.region }, signal);
}

export const admin = {
  status: (signal: Signal) => get<api.ClusterStatus>("/status", {}, signal),
  permissions: (checks: api.PermissionCheck[]) =>
    post<api.Permissions>("/session/permissions", {}, { checks }),
  problems: (limit: number, signal: Signal) => get<api.ProblemList>("/problems", { limit }, signal),
  history: (signal: Signal) => get<api.History>("/history", {}, signal),
  functions: (signal: Signal) => get<api.FunctionList>("/functions", {}, signal),
  functionHistory: (name: string, signal: Signal) =>
    get<api.OutcomeHistory>(`/functions/${encodeURIComponent(name)}/history`, {}, signal),
  queues: (query: Query, signal: Signal) => get<api.QueueList>("/queues", query, signal),
  queue: ofQueue<api.QueueSummary>(""),
  queueHistory: ofQueue<api.History>("/history"),
  clients: ofQueue<api.QueueClients>("/clients"),
  links: ofQueue<api.QueueLinks>("/links"),
  groups: ofQueue<api.GroupsPage>("/groups"),
  causes: ofQueue<api.CausesPage>("/causes"),
  messages: ofQueue<api.MessagesPage>("/messages"),
  act: (queue: Resource, action: MessageAction, selection: object) =>
    post<api.MessageResults>(
      `${pathOf("queues", queue)}/messages/${action}`,
      { region: queue.region },
      selection,
    ),
  topics: (after: string | null, signal: Signal) => get<api.TopicList>("/topics", { after }, signal),
  topic: (topic: Resource, signal: Signal) =>
    get<api.TopicDetails>(pathOf("topics", topic), { region: topic.region }, signal),
  topicHistory: (topic: Resource, signal: Signal) =>
    get<api.OutcomeHistory>(`${pathOf("topics", topic)}/history`, { region: topic.region }, signal),
  schedules: (query: Query, signal: Signal) => get<api.ScheduleList>("/schedules", query, signal),
  schedule: async ({ arn, group, name }: api.ScheduleSummary, signal: Signal) => {
    // These names are valid, but a browser would resolve them to another path.
    if ([group, name].some((part) => part === "." || part === ".."))
      throw new Error("A browser cannot request this name. Use `squorum schedule show` instead.");
    const { account, region } = parseArn(arn);
    return get<api.ScheduleDetails>(`/schedules/${group}/${name}`, { account, region }, signal);
  },
  match: (topic: Resource, message: string, attributes: Record<string, api.MessageAttribute>) =>
    post<api.TopicMatches>(
      `${pathOf("topics", topic)}/match`,
      { region: topic.region },
      { message, attributes },
    ),
};
