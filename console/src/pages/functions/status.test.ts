import assert from "node:assert/strict";
import { test } from "node:test";
import type { Delivery } from "../../api/types";
import { explainRefusal } from "./refusal";
import { statusOfFunction } from "./status";

const trigger = (state: Delivery["state"], isQueuePaused = false) => ({
  delivery: { state, is_queue_paused: isQueuePaused } as Delivery,
});

test("a function is green only if all of its triggers deliver", () => {
  const running = trigger("running");
  assert.equal(statusOfFunction([]), undefined);
  assert.deepEqual(statusOfFunction([running, running]), { label: "running", tone: "good" });
  for (const [triggers, label, tone] of [
    [[running, trigger("running", true)], "1 of 2 queue paused", "warning"],
    [[trigger("running", true), running], "1 of 2 queue paused", "warning"],
    [[trigger("failing"), running, trigger("disabled")], "1 of 3 failing", "critical"],
  ] as const)
    assert.deepEqual(statusOfFunction([...triggers]), { label, tone });
});

test("a refusal to resume says what to do", () => {
  for (const [message, expected] of [
    ["SQS Error Code: AWS.SimpleQueueService.NonExistentQueue.", /queue jobs does not exist/],
    ["Queue visibility timeout: 1 seconds is less than Function timeout: 30 seconds", /at least 30 seconds/],
    ["Function does not exist", /--function/],
    ["Anything else", /^Anything else$/],
  ] as const)
    assert.match(explainRefusal(message, "jobs"), expected);
});
