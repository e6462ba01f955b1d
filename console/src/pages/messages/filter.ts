import type { Query } from "../../api/sigv4";
import type { MessageState } from "../../api/types";
import { FieldError } from "../../lib/fieldError";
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

/** Returns the reason why a search cannot run. Ignoring a criterion would select too many messages. */
export function problemOf({ id, group, attribute, value }: Filter): FieldError | undefined {
  if (value && !attribute) return new FieldError("Attribute name", "Enter a name, or remove the value.");
  if (attribute && !value) return new FieldError("Attribute value", "Enter a value, or remove the name.");
  if (group && attribute === "MessageGroupId")
    return new FieldError("Group ID", "Enter the group only once.");
  if (id.trim() && !/^[\da-f]{8,32}$/i.test(id.trim().replaceAll("-", "")))
    return new FieldError("Message ID", "Enter a complete ID, or at least its first eight characters.");
  return undefined;
}

export function queryOf(filter: Filter): Query {
  const problem = problemOf(filter);
  if (problem) throw problem;
  const { state, body, id, group, attribute, value, cause } = filter;
  return {
    state,
    search: body || undefined,
    id: id.trim() || undefined,
    cause: cause || undefined,
    "attribute.MessageGroupId": group || undefined,
    ...(attribute && { [`attribute.${attribute}`]: value }),
  };
}

/** Returns a phrase for each criterion other than the state. */
export function criteria({ body, id, group, attribute, value, cause }: Filter): string[] {
  return [
    id.trim() && `ID ${id.trim().length < 32 ? "starts with" : "is"} ${id.trim()}`,
    group && `group is "${group}"`,
    body && `body contains "${body}" (ignoring case)`,
    (attribute || value) && `${attribute} is "${value}"`,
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
