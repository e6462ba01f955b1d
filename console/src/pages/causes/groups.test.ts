import assert from "node:assert/strict";
import { test } from "node:test";
import type { CauseGroup } from "../../api/types";
import { addGroups } from "./groups";

function group(id: string, count: number, first_at_ms: number, last_at_ms: number, text = ""): CauseGroup {
  return { id, kind: "error", text, pattern: "", source: null, count, first_at_ms, last_at_ms };
}

test("the pages of a scan add up, and a group keeps its most recent text", () => {
  const first = addGroups([], [group("a", 5, 1, 2), group("b", 4, 30, 40, "new")]);
  assert.deepEqual(addGroups(first, [group("b", 3, 10, 20, "old")]), [
    group("b", 7, 10, 40, "new"),
    group("a", 5, 1, 2),
  ]);
});
