// Writes dist/ and THIRD-PARTY-LICENSES. The output depends only on the sources and on package-lock.json.
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { build } from "esbuild";

const { dependencies } = JSON.parse(readFileSync("package.json", "utf8"));
const licenses = Object.keys(dependencies).map(
  (name) => `${name}\n\n${readFileSync(`node_modules/${name}/LICENSE`, "utf8").trim()}`,
);

writeFileSync(
  "THIRD-PARTY-LICENSES",
  `The web console in Squorum includes the following libraries.\n\n${licenses.join("\n\n")}\n`,
);
rmSync("dist", { recursive: true, force: true });
cpSync("static", "dist", { recursive: true });
await build({
  entryPoints: ["src/main.tsx", "src/styles/index.css"].map((source) => ({ in: source, out: "app" })),
  outdir: "dist",
  bundle: true,
  minify: true,
  format: "esm",
  target: "es2022",
  legalComments: "none",
  footer: { js: `/*! This file includes the following libraries.\n\n${licenses.join("\n\n")}\n*/` },
});
