import assert from "node:assert/strict";
import { test } from "node:test";
import { encodeQuery, sign } from "./sigv4";

// The vectors are from AWS's Signature Version 4 test suite.
const KEY = { accessKeyId: "AKIDEXAMPLE", secretAccessKey: "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY" };
const TIME = Date.parse("2015-08-30T12:36:00Z");
const REQUEST = {
  method: "GET",
  host: "example.amazonaws.com",
  path: "/",
  query: "",
  headers: {},
  body: "",
  service: "service",
  region: "us-east-1",
};
const signature = (changes: object) =>
  sign({ ...REQUEST, ...changes }, KEY, TIME).authorization?.split("Signature=")[1];

test("get-vanilla", () => {
  assert.equal(
    sign(REQUEST, KEY, TIME).authorization,
    "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20150830/us-east-1/service/aws4_request, SignedHeaders=host;x-amz-date, Signature=5fa00fa31553b73ebf1942676e86291e8372ff2a2260956d9b8aae1d763fbf31",
  );
});

test("get-vanilla-query-order-key-case", () => {
  assert.equal(
    signature({ query: encodeQuery({ Param2: "value2", Param1: "value1" }) }),
    "b97d918cfa904a5beff61c982a1b6f458b799221646efd99d3219ec94cdf2500",
  );
});

test("post-x-www-form-urlencoded", () => {
  const headers = { "content-type": "application/x-www-form-urlencoded" };
  assert.equal(
    signature({ method: "POST", headers, body: "Param1=value1" }),
    "ff11897932ad3f4e8b18135d722051e5ac45fc38421b1da7b9d196a0fe09473a",
  );
});

test("a session token is signed", () => {
  const headers = sign(REQUEST, { ...KEY, sessionToken: "token" }, TIME);
  assert.equal(headers["x-amz-security-token"], "token");
  assert.match(headers.authorization ?? "", /SignedHeaders=host;x-amz-date;x-amz-security-token,/);
});

test("a query is sorted by name and encoded strictly", () => {
  assert.equal(
    encodeQuery({ "a.b": "x y+*'é", a: 0, skipped: undefined, none: null }),
    "a=0&a.b=x%20y%2B%2A%27%C3%A9",
  );
});
