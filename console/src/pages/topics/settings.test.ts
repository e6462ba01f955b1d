import assert from "node:assert/strict";
import { test } from "node:test";
import { DEFAULT_SCOPE } from "../../lib/resource";
import { withGrant } from "./grant";
import { attributesOf, changesOf, explain, settingsOf } from "./settings";

const TOPIC = { ...DEFAULT_SCOPE, name: "events" };
const NESTED = '{"a": {"b": [1]}}';
const FILTERS = [
  ["", "MessageAttributes"],
  ["", "MessageBody"],
  ['{"a": [1]}', "MessageAttributes"],
  ['{"a": [1]}', "MessageBody"],
  ['{"b": [1]}', "MessageAttributes"],
  [NESTED, "MessageBody"],
] as const;

test("every filter can become every other one in steps that the node accepts", () => {
  const of = ([filter, scope]: readonly [string, string]) =>
    attributesOf({ filter, scope, isRaw: false, deadLetterQueue: "" }, TOPIC);
  const nested = of([NESTED, ""]).FilterPolicy;
  for (const from of FILTERS)
    for (const to of FILTERS) {
      // The node remembers a scope even while there is no filter.
      const stored = { ...of(from), FilterPolicyScope: from[1] as string };
      for (const name of changesOf(of(from), of(to))) {
        stored[name] = of(to)[name];
        assert.ok(stored.FilterPolicyScope, `${from} to ${to}`);
        assert.ok(
          stored.FilterPolicy !== nested || stored.FilterPolicyScope === "MessageBody",
          `${from} to ${to}`,
        );
      }
      assert.deepEqual(of([stored.FilterPolicy, stored.FilterPolicyScope]), of(to));
    }
});

test("settings that were only loaded cause no change, and keep large numbers", () => {
  const stored = {
    FilterPolicy: '{"id":[12345678901234567890]}',
    FilterPolicyScope: "MessageBody",
    RedrivePolicy: '{"deadLetterTargetArn":"arn:aws:sqs:us-east-1:111111111111:dead"}',
    RawMessageDelivery: "true",
  };
  const attributes = attributesOf(settingsOf(stored, TOPIC), TOPIC);
  assert.deepEqual({ ...attributes, FilterPolicy: attributes.FilterPolicy.replace(/\s/g, "") }, stored);
});

test("an error of the SNS API is attributed to its field", () => {
  for (const [message, label, text] of [
    ["FilterPolicy: Unrecognized match type x", "Filter policy (JSON)", "Unrecognized match type x."],
    [
      "RedrivePolicy: deadLetterTargetArn must be a SQS queue",
      "Dead-letter queue",
      "It must be a SQS queue.",
    ],
    ["Invalid parameter: Endpoint Reason: FIFO SQS Queues can not", "Queue", "FIFO SQS Queues can not."],
    ["Lambda endpoint ARN Reason: the function f does not exist", "Queue", "The function f does not exist."],
  ]) {
    const error = explain(`Invalid parameter: ${message}`, "Queue");
    assert.deepEqual([error?.label, error?.message], [label, text]);
  }
  assert.equal(explain("Topic does not exist", "Queue"), undefined);
});

test("a grant keeps the other statements, and is added once", () => {
  const granted = withGrant('{"Id":"p","Statement":{"Sid":"other"}}', "queue", "topic");
  const { Id, Statement } = JSON.parse(granted);
  assert.deepEqual([Id, Statement.length, Statement[0]], ["p", 2, { Sid: "other" }]);
  assert.equal(withGrant(granted, "queue", "topic"), granted);
  assert.notEqual(withGrant(granted, "queue", "another topic"), granted);
});
