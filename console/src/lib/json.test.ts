import assert from "node:assert/strict";
import { test } from "node:test";
import { unwrapEnvelope } from "./envelope";
import { formatJson, jsonTokens } from "./json";

test("numbers, escapes and duplicate keys are preserved", () => {
  const text = String.raw`{"id":3544790567247868102,"id":[1.10,-0,1E400],"s":"\u0041\\\"{,"}`;
  assert.equal(
    formatJson(text),
    `{\n  "id": 3544790567247868102,\n  "id": [\n    1.10,\n    -0,\n    1E400\n  ],\n  "s": ${String.raw`"\u0041\\\"{,"`}\n}`,
  );
});

test("the layout is that of JSON.stringify", () => {
  const value = { a: {}, b: [], c: [{ d: null, "}": "[" }, true], "": "\\" };
  assert.equal(formatJson(JSON.stringify(value, null, "\t")), JSON.stringify(value, null, 2));
});

test("other text and deep documents are not formatted", () => {
  for (const text of ["", "plain", "42", '{"a":', '["a', "[".repeat(100) + "]".repeat(100)])
    assert.equal(jsonTokens(text), null);
});

test("a string of a mebibyte is one token", () => {
  assert.equal(jsonTokens(JSON.stringify(['"'.repeat(500_000)]))?.length, 3);
});

test("an SNS envelope yields its message unchanged", () => {
  const message = '{"id":3544790567247868102}\r\n';
  const MessageAttributes = { kind: { Type: "String", Value: "order" }, broken: null };
  const body = JSON.stringify({ Type: "Notification", TopicArn: "arn", Message: message, MessageAttributes });
  assert.deepEqual(unwrapEnvelope(body), {
    topicArn: "arn",
    subject: null,
    message,
    attributes: [["kind", "order"]],
  });
});

test("a similar document is not an envelope", () => {
  for (const body of [
    '"TopicArn"',
    '{"TopicArn"',
    '{"TopicArn":"a","Message":"b"}',
    '{"Type":"Notification","TopicArn":"a","Message":{}}',
  ])
    assert.equal(unwrapEnvelope(body), null);
});
