import assert from "node:assert/strict";
import { test } from "node:test";
import type { ResourceProblem } from "../../api/types";
import { mergeProblems } from "./incidents";

/** Takes and returns problems in the form "RESOURCE KIND [DEAD_LETTER_QUEUE]". */
function merge(...lines: string[]): string[][] {
  const problems = lines.map((title) => {
    const [resource, kind, dead_letter_queue] = title.split(" ");
    return { resource, kind, dead_letter_queue, title } as ResourceProblem;
  });
  return mergeProblems(problems).map((incident) => incident.map(({ title }) => title));
}

test("a queue and its dead-letter queue are one incident", () => {
  const related = ["a failing-function dlq", "a dead-letters dlq", "dlq holds-dead-letters"] as const;
  assert.deepEqual(merge(related[0], "b backlog", related[1], related[2]), [related, ["b backlog"]]);
});

test("an incident has the rank of its most serious problem", () => {
  assert.deepEqual(merge("dlq expiring-messages", "b backlog", "a dead-letters dlq"), [
    ["dlq expiring-messages", "a dead-letters dlq"],
    ["b backlog"],
  ]);
});

test("queues that share a dead-letter queue stay apart", () => {
  assert.deepEqual(merge("a dead-letters dlq", "b dead-letters dlq", "dlq holds-dead-letters"), [
    ["a dead-letters dlq", "dlq holds-dead-letters"],
    ["b dead-letters dlq"],
  ]);
});

test("a backlog does not explain dead letters", () => {
  assert.equal(merge("a backlog dlq", "dlq holds-dead-letters").length, 2);
});

test("queues that are each other's dead-letter queue lose no problem", () => {
  assert.equal(merge("a dead-letters b", "b dead-letters a").flat().length, 2);
});
