import assert from "node:assert/strict";
import { test } from "node:test";
import { headline } from "./headline";

test("the headline of a stack trace is its exception", () => {
  const python = 'Traceback (most recent call last):\n  File "a.py", line 3, in run\n    order["sku"]\n';
  for (const [text, expected] of [
    [`${python}    ~~~~~^^^^^^^\nKeyError: 'sku'\n`, "KeyError: 'sku'"],
    [`${python}KeyError: 1\n\nDuring handling:\n\n${python}ValueError: no`, "ValueError: no"],
    ["JobException: failed\n\tat A.b(A.java:1)\nCaused by: IOException: full\n\tat C.d", "IOException: full"],
    ["/a.js:1\n  a.b;\n    ^\n\nTypeError: no b\n    at run (/a.js:1:5)\n\nNode.js v26", "TypeError: no b"],
    ["Error: refused\r\n    at run (/a.js:1:5)", "Error: refused"],
    ['{\n  "error": "full"\n}', '{ "error": "full" }'],
    ["", ""],
  ] as const)
    assert.equal(headline(text), expected);
});
