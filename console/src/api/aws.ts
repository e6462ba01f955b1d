// Calls to the SQS, SNS, STS and Lambda APIs through the admin port.
import type { Resource, Scope } from "../lib/resource";
import { ApiError } from "./errors";
import { type Call, exchange, plainError } from "./http";
import { login } from "./login";
import { type Credentials, encodeQuery, type Query } from "./sigv4";

/** Without authentication, the access key ID of an invented signature selects the account. */
function credentialsFor(scope: Scope): Credentials {
  return login.value ?? { accessKeyId: scope.account, secretAccessKey: "unused" };
}

export async function sqs<T = unknown>(scope: Scope, action: string, input: object): Promise<T> {
  const reply = await exchange({
    path: "/aws",
    service: "sqs",
    region: scope.region,
    credentials: credentialsFor(scope),
    headers: {
      "content-type": "application/x-amz-json-1.0",
      "x-amz-target": `AmazonSQS.${action}`,
      // Without this header, the API stores some invalid policies, and rejects others without a cause.
      "squorum-check-policy": "true",
    },
    body: JSON.stringify(input),
  });
  if (reply.status === 200) return JSON.parse(reply.text || "{}");
  if (!reply.text.startsWith("{")) throw plainError(reply);
  const error = JSON.parse(reply.text);
  const code = String(error.__type ?? "").replace(/.*#/, "");
  throw new ApiError(reply.status, error.message ?? error.Message ?? code, code);
}

/** Calls an SQS action that takes a `QueueUrl`. */
export function onQueue<T = unknown>(queue: Resource, action: string, input: object = {}): Promise<T> {
  return sqs(queue, action, { QueueUrl: `${location.origin}/${queue.account}/${queue.name}`, ...input });
}

/** Calls an action of the Lambda or Scheduler API, both of which identify it by its method and path. */
export async function rest<T = unknown>(
  scope: Scope,
  call: Pick<Call, "method" | "path" | "query"> & { service: "lambda" | "scheduler" },
  input?: object,
): Promise<T> {
  const reply = await exchange({
    ...call,
    region: scope.region,
    credentials: credentialsFor(scope),
    headers: { "content-type": "application/json" },
    body: input && JSON.stringify(input),
  });
  if (reply.status < 300) return JSON.parse(reply.text || "{}");
  if (!reply.text.startsWith("{")) throw plainError(reply);
  const error = JSON.parse(reply.text);
  throw new ApiError(reply.status, error.message ?? error.Message ?? reply.text);
}

/** Calls Lambda's `UpdateEventSourceMapping`. */
export function updateMapping(scope: Scope, uuid: string, input: object): Promise<unknown> {
  const path = `/2015-03-31/event-source-mappings/${encodeURIComponent(uuid)}`;
  return rest(scope, { service: "lambda", method: "PUT", path }, input);
}

export function textOf(parent: ParentNode, tag: string): string {
  return parent.querySelector(tag)?.textContent ?? "";
}

async function queryCall(service: string, region: string, credentials: Credentials, input: Query) {
  const headers = { "content-type": "application/x-www-form-urlencoded" };
  const reply = await exchange({
    path: "/aws",
    service,
    region,
    credentials,
    headers,
    body: encodeQuery(input),
  });
  if (reply.status !== 200 && !reply.text.includes("<ErrorResponse")) throw plainError(reply);
  const xml = new DOMParser().parseFromString(reply.text, "text/xml");
  if (reply.status !== 200) throw new ApiError(reply.status, textOf(xml, "Message"), textOf(xml, "Code"));
  return xml;
}

export function sns(scope: Scope, Action: string, input: Query): Promise<Document> {
  return queryCall("sns", scope.region, credentialsFor(scope), { Action, Version: "2010-03-31", ...input });
}

export function sts(credentials: Credentials, Action: string, input: Query): Promise<Document> {
  return queryCall("sts", "us-east-1", credentials, { Action, Version: "2011-06-15", ...input });
}

/** Encodes the `Attributes` map of an SNS request. Empty values are omitted. */
export function snsAttributes(attributes: Record<string, string>): Query {
  const entries = Object.entries(attributes).filter(([, value]) => value !== "");
  return Object.fromEntries(
    entries.flatMap(([key, value], index) => [
      [`Attributes.entry.${index + 1}.key`, key],
      [`Attributes.entry.${index + 1}.value`, value],
    ]),
  );
}
