// Compiles the *.test.ts files and runs them with the test runner of Node.js.
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { build } from "esbuild";

const find = (directory, suffix) =>
  readdirSync(directory, { recursive: true })
    .filter((name) => name.endsWith(suffix))
    .map((name) => join(directory, name));

const outdir = mkdtempSync(join(tmpdir(), "squorum-console-"));
try {
  await build({ entryPoints: find("src", ".test.ts"), outdir, bundle: true, platform: "node" });
  const run = spawnSync(process.execPath, ["--test", ...find(outdir, ".js")], { stdio: "inherit" });
  process.exitCode = run.status ?? 1;
} finally {
  rmSync(outdir, { recursive: true });
}
