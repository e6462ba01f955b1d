import assert from "node:assert/strict";
import { test } from "node:test";
import { ApiError } from "../../api/errors";
import { withOwnId } from "./deduplication";

/** Returns the ID of an attempt that fails with `status`, or succeeds. */
async function attempt(message: string, status?: number): Promise<string> {
  let used = "";
  await withOwnId(message, async (id) => {
    used = id;
    if (status !== undefined) throw new ApiError(status, "failed");
  }).catch(() => {});
  return used;
}

test("an ID is kept from an unknown outcome until a success, and only for the same message", async () => {
  const first = await attempt("a", 0);
  assert.notEqual(await attempt("b"), first);
  for (const status of [429, 503, undefined]) assert.equal(await attempt("a", status), first);
  assert.notEqual(await attempt("a"), first);
});
