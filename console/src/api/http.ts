// The only place that calls `fetch`.
import { Store } from "../lib/store";
import { now, observeDate } from "./clock";
import { ApiError } from "./errors";
import { type Credentials, encodeQuery, type Query, sign } from "./sigv4";

const DEADLINES_MS = { GET: 8000, POST: 20_000, PUT: 20_000, DELETE: 20_000 };

/** Counts the responses with status 401 or 403, each of which can mean that the session has ended. */
export const denials = new Store(0);
/** When the node last responded, and whether a response has cast doubt on its readiness. */
export const contact = { repliedAtMs: 0, isDoubted: false };

export interface Call {
  path: string;
  query?: Query;
  headers?: Record<string, string>;
  /** By default, a request with a body is a POST, and any other is a GET. */
  method?: keyof typeof DEADLINES_MS;
  body?: string;
  credentials?: Credentials | null;
  service?: string;
  region?: string;
  signal?: AbortSignal;
  /** A browser opens few connections, so an urgent request could wait behind slow ones. */
  priority?: RequestPriority;
}

export interface Reply {
  status: number;
  text: string;
}

export async function exchange(call: Call): Promise<Reply> {
  const { path, body, credentials, service = "squorum", region = "us-east-1" } = call;
  const method = call.method ?? (body === undefined ? "GET" : "POST");
  const query = encodeQuery(call.query ?? {});
  const request = { method, host: location.host, path, query, headers: call.headers ?? {}, service, region };
  const deadline = AbortSignal.timeout(DEADLINES_MS[method]);
  const headers = credentials ? sign({ ...request, body: body ?? "" }, credentials, now()) : request.headers;
  try {
    const response = await fetch(`..${path}${query && `?${query}`}`, {
      method,
      body,
      headers,
      // Otherwise, a 401 response would open the browser's password dialog.
      credentials: "omit",
      cache: "no-store",
      priority: call.priority,
      signal: call.signal ? AbortSignal.any([call.signal, deadline]) : deadline,
    });
    observeDate(response.headers.get("date"));
    // A proxy gives these statuses for a node that it cannot reach.
    if (![502, 504].includes(response.status)) contact.repliedAtMs = performance.now();
    if (response.status >= 500) contact.isDoubted = true;
    if ([401, 403].includes(response.status) && !path.startsWith("/session")) denials.set(denials.value + 1);
    return { status: response.status, text: await response.text() };
  } catch (cause) {
    if (call.signal?.aborted) throw cause;
    contact.isDoubted = true;
    throw new ApiError(
      0,
      deadline.aborted ? "The node did not respond in time." : "The node cannot be reached.",
    );
  }
}

/** Converts a plain-text error response. The HTML page of a proxy is replaced with its status. */
export function plainError({ status, text }: Reply): ApiError {
  const line = text.trim().slice(0, 2000);
  return new ApiError(
    status,
    line && !line.startsWith("<") ? line : `The request failed with status ${status}.`,
  );
}

export async function exchangeJson<T>(call: Call): Promise<T> {
  const reply = await exchange(call);
  if (reply.status !== 200) throw plainError(reply);
  const body = JSON.parse(reply.text);
  if (body.stale || body.health === "unavailable") contact.isDoubted = true;
  return body;
}
