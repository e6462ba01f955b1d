import assert from "node:assert/strict";
import { test } from "node:test";
import { changesOf, checkDelays, fieldsOf, pauseEndMs, summarize } from "./controls";

const controls = {
  "retry-delay": "min=1s max=10m factor=3",
  "max-rate": "5000/h burst=20",
  "max-in-flight": "20",
  "max-messages": "100000",
};

test("the fields convert back to the same controls", () => {
  assert.deepEqual(changesOf(fieldsOf({}), fieldsOf(controls)), controls);
});

test("only edited controls are saved", () => {
  const before = fieldsOf(controls);
  assert.deepEqual(changesOf(before, before), {});
  assert.deepEqual(changesOf(before, { ...before, rate: "", min: " 5", max: "2 h" }), {
    "retry-delay": "min=5s max=2h factor=3",
    "max-rate": "",
  });
});

test("controls are put into words", () => {
  assert.deepEqual(summarize(controls), [
    "Retry delay 1s to 10m, factor 3",
    "Maximum rate 5,000/h, burst 20",
    "Maximum in flight 20",
    "Maximum messages 100,000",
  ]);
  assert.deepEqual(summarize({ "retry-delay": "min=5s max=5s factor=2", paused: "true" }), [
    "Retry delay 5s",
  ]);
  assert.deepEqual(summarize(undefined), []);
});

test("a pause may have an end", () => {
  assert.equal(pauseEndMs("true"), null);
  assert.equal(pauseEndMs("1970-01-01T00:01:00Z"), 60_000);
});

test("a wrong delay names its field", () => {
  const check = (min: string, max: string) => () => checkDelays({ ...fieldsOf({}), min, max });
  for (const min of ["soon", "0", "13h", "5 days"]) assert.throws(check(min, "1h"), { label: "First delay" });
  for (const max of ["x", "59s"]) assert.throws(check("1m", max), { label: "Longest delay" });
  for (const max of ["", "60", "1m30s", "1.5h", "12 h"]) check("1m", max)();
});
