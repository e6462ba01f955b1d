import assert from "node:assert/strict";
import { test } from "node:test";
import { filterOf, queryOf } from "./filter";

test("a filter is refused if the node would ignore or reject a part of it", () => {
  const twoGroups = { group: "a", attribute: "MessageGroupId", value: "b" };
  for (const params of [{ value: "x" }, { attribute: "kind" }, { id: "1234567" }, twoGroups])
    assert.throws(() => queryOf(filterOf(params as Record<string, string>)));
  assert.equal(queryOf(filterOf({ id: " 7DAD9613 " })).id, "7DAD9613");
});
