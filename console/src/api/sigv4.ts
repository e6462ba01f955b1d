// AWS Signature Version 4. WebCrypto is not used, because browsers omit it on plain HTTP.
import { hmac } from "@noble/hashes/hmac.js";
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";

export interface Credentials {
  accessKeyId: string;
  secretAccessKey: string;
  sessionToken?: string;
}

export type Query = Record<string, string | number | boolean | null | undefined>;

export interface Signable {
  method: string;
  host: string;
  /** The encoded path as the node sees it, without a proxy's prefix. */
  path: string;
  /** The result of `encodeQuery`. */
  query: string;
  /** The headers to sign, with lower-case names. */
  headers: Record<string, string>;
  body: string;
  service: string;
  region: string;
}

const digest = (text: string) => bytesToHex(sha256(utf8ToBytes(text)));
const byName = ([a]: [string, string], [b]: [string, string]) => (a < b ? -1 : 1);

function encode(text: string): string {
  return encodeURIComponent(text).replace(
    /[!'()*]/g,
    (c) => `%${c.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

/** Returns a query string in canonical form. Null and undefined values are omitted. */
export function encodeQuery(query: Query): string {
  return Object.entries(query)
    .filter(([, value]) => value != null)
    .map(([name, value]): [string, string] => [encode(name), encode(String(value))])
    .sort(byName)
    .map((pair) => pair.join("="))
    .join("&");
}

/** Returns the request's headers together with those that carry the signature. */
export function sign(request: Signable, credentials: Credentials, nowMs: number): Record<string, string> {
  const time = new Date(nowMs).toISOString().replace(/[-:]|\.\d+/g, "");
  const headers: Record<string, string> = { ...request.headers, "x-amz-date": time };
  if (credentials.sessionToken) headers["x-amz-security-token"] = credentials.sessionToken;
  const signed = Object.entries({ ...headers, host: request.host }).sort(byName);
  const names = signed.map(([name]) => name).join(";");
  const canonical = [
    request.method,
    request.path.split("/").map(encode).join("/"),
    request.query,
    signed.map(([name, value]) => `${name}:${value.trim()}\n`).join(""),
    names,
    digest(request.body),
  ].join("\n");
  const scope = [time.slice(0, 8), request.region, request.service, "aws4_request"];
  const text = ["AWS4-HMAC-SHA256", time, scope.join("/"), digest(canonical)].join("\n");
  let key: Uint8Array = utf8ToBytes(`AWS4${credentials.secretAccessKey}`);
  for (const part of [...scope, text]) key = hmac(sha256, key, utf8ToBytes(part));
  const credential = [credentials.accessKeyId, ...scope].join("/");
  headers.authorization = `AWS4-HMAC-SHA256 Credential=${credential}, SignedHeaders=${names}, Signature=${bytesToHex(key)}`;
  return headers;
}
