import assert from "node:assert/strict";
import { test } from "node:test";
import { effectOf } from "./effects";

test("only a rate without a start date and a one-time schedule can run when they are enabled", () => {
  for (const [ScheduleExpression, StartDate, isImmediate] of [
    ["rate(1 hour)", undefined, true],
    ["rate(1 hour)", 0, false],
    ["cron(0 3 * * ? *)", undefined, false],
    ["at(2020-01-01T00:00:00)", 0, true],
  ] as const)
    assert.equal(effectOf("ENABLED", { ScheduleExpression, StartDate }).includes("immediately"), isImmediate);
});

test("only a recurring schedule loses runs while it is disabled", () => {
  for (const state of ["ENABLED", "DISABLED"] as const) {
    assert.match(effectOf(state, { ScheduleExpression: "rate(1 hour)" }), /not made up/);
    assert.doesNotMatch(effectOf(state, { ScheduleExpression: "at(2020-01-01T00:00:00)" }), /not made up/);
  }
});
