import assert from "node:assert/strict";
import { test } from "node:test";
import { exportJson } from "./export";
import { restoreLineEndings, visible } from "./text";

test("control and bidirectional characters become escapes", () => {
  assert.equal(visible("a\u202eb\u001b[0m\u009b\r\n\t"), String.raw`a\u202eb\u001b[0m\u009b\r\n\t`);
  assert.equal(visible("a\r\n\tb", true), "a\\r\n\tb");
});

test("ordinary text in any script is unchanged", () => {
  const text = "<b>שלום</b> می\u200cخواهم 👩\u200d💻";
  assert.equal(visible(text), text);
});

test("a body survives a textarea", () => {
  const mixed = "a\r\nb\rc\n";
  assert.equal(restoreLineEndings(mixed, mixed), mixed);
  assert.equal(restoreLineEndings(mixed, "a\nb\nc\n"), mixed);
  assert.equal(restoreLineEndings("a\r\nb", "a\nb\nc"), "a\r\nb\r\nc");
  assert.equal(restoreLineEndings("a\nb", "a\nc"), "a\nc");
});

test("an export is inert and parses back to the same values", () => {
  const value = {
    Messages: ["=1+1", "a,@b", "-2", "</script>&", "\u009b\u202e\u2028\u001b\u{e0041}\r\n", '\\"+'],
    n: [-1, -2],
  };
  const text = exportJson(value);
  assert.deepEqual(JSON.parse(text), value);
  assert.match(text, /^[ -~\n]*$/);
  assert.doesNotMatch(text, /[<>&]|[",][=+@-]/);
});
