import assert from "node:assert/strict";
import { test } from "node:test";
import { blame } from "./fieldError";

const FIELDS = [
  { label: "Dead-letter queue", value: " dead ", apiNames: ["RedrivePolicy"] },
  { label: "Policy", value: "", apiNames: ["Policy"] },
  { label: "Scope", value: "", apiNames: ["DeduplicationScope"] },
  { label: "Limit", value: "", apiNames: ["FifoThroughputLimit"] },
  { label: "Rate", value: "", apiNames: ["squorum:control:max-rate"] },
];

function shown(message: string): string {
  const error = blame(message, FIELDS);
  return `${error.label}: ${error.message}`;
}

test("an error is reworded for the field that it names first", () => {
  for (const [message, expected] of Object.entries({
    'Value {"a": "Policy"} for parameter RedrivePolicy is invalid. Reason: It has another type..':
      "Dead-letter queue: It has another type.",
    "Invalid value for the parameter FifoThroughputLimit. Reason: Set DeduplicationScope first.":
      "Limit: Set Scope first.",
    "Value 0/s for parameter Tags is invalid. Reason: The tag squorum:control:max-rate must be a rate.":
      "Rate: This must be a rate.",
    "the queue does not exist": ": The queue does not exist.",
  }))
    assert.equal(shown(message), expected);
});

test("a denial blames the field that names the resource", () => {
  const denial = (action: string, name: string) =>
    shown(`User: x is not authorized to perform: ${action} on resource: arn:aws:sqs:r:1:${name} because`);
  assert.match(
    denial("sqs:sendmessage", "dead"),
    /^Dead-letter queue: You are not allowed to send messages to dead/,
  );
  assert.match(denial("sqs:TagQueue", "orders"), /^: You are not allowed to do this\./);
});

test("the user's own text never moves the blame", () => {
  const words = ["Policy", "Reason: ", " for parameter ", "DeduplicationScope", "\n", " is invalid. ", " "];
  let seed = 1;
  const next = () => {
    seed = (seed * 48_271) % 2_147_483_647;
    return words[seed % words.length];
  };
  for (let round = 0; round < 500; round++) {
    const value = Array.from({ length: 1 + (round % 9) }, next).join("");
    const message = `Value ${value} for parameter RedrivePolicy is invalid. Reason: It is wrong.`;
    assert.equal(shown(message), "Dead-letter queue: It is wrong.", value);
  }
});
