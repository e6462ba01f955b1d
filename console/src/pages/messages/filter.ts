import type { Query } from "../../api/sigv4";
import type { MessageState } from "../../api/types";
import type { Params } from "../../lib/routes";

/** The criteria of a search. An empty string matches every message. */
export interface Filter {
  state: MessageState | "all";
  body: string;
  id: string;
  group: string;
  attribute: string;
  value: string;
  /** The ID of a group of dead letters. */
  cause: string;
}

const STATES = ["all", "visible", "in-flight", "delayed"] as const;

export function filterOf(params: Params): Filter {
  const { body = "", id = "", group = "", attribute = "", value = "", cause = "" } = params;
  return {
    state: STATES.find((state) => state === params.state) ?? "all",
    body,
    id,
    group,
    attribute,
    value,
    cause,
  };
}

export function paramsOf(filter: Filter): Params {
  return { ...filter, state: filter.state === "all" ? "" : filter.state };
}

export function queryOf({ state, body, id, group, attribute, value, cause }: Filter): Query {
  return {
    state,
    body: body || undefined,
    id: id.trim() || undefined,
    cause: cause || undefined,
    "attribute.MessageGroupId": group || undefined,
    ...(attribute && { [`attribute.${attribute}`]: value }),
  };
}

/** Returns a phrase for each criterion other than the state. */
export function criteria({ body, id, group, attribute, value, cause }: Filter): string[] {
  return [
    id.trim() && `ID is ${id.trim()}`,
    group && `group is "${group}"`,
    body && `body contains "${body}"`,
    attribute && `${attribute} is "${value}"`,
    cause && `cause is ${cause}`,
  ].filter(Boolean);
}

export function isFiltered(filter: Filter): boolean {
  return filter.state !== "all" || criteria(filter).length > 0;
}

export function isSameFilter(a: Filter, b: Filter): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

export function describe(filter: Filter): string {
  const parts = [
    ...(filter.state === "all" ? [] : [`state is ${filter.state.replace("-", " ")}`]),
    ...criteria(filter),
  ];
  return parts.join(", ") || "None";
}
