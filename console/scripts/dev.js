// Serves dist/ and forwards every other request to a node on this machine.
// Usage: npm run dev -- [PORT] [ADMIN_PORT]
import { readFileSync } from "node:fs";
import { createServer, request } from "node:http";

const [port = "9330", adminPort = "9325"] = process.argv.slice(2);
const POLICY =
  "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; " +
  "frame-ancestors 'none'; base-uri 'none'; form-action 'none'";
const FILES = new Map([
  ["/console/", ["index.html", "text/html; charset=utf-8"]],
  ["/console/app.js", ["app.js", "text/javascript"]],
  ["/console/app.css", ["app.css", "text/css"]],
  ["/console/icon.svg", ["icon.svg", "image/svg+xml"]],
]);

createServer((incoming, outgoing) => {
  const file = FILES.get(incoming.url);
  if (file) {
    outgoing.writeHead(200, { "content-type": file[1], "content-security-policy": POLICY });
    outgoing.end(readFileSync(`dist/${file[0]}`));
    return;
  }
  const { method, headers, url: path } = incoming;
  const forwarded = request({ host: "127.0.0.1", port: adminPort, method, headers, path }, (response) => {
    outgoing.writeHead(response.statusCode, response.headers);
    response.pipe(outgoing);
  });
  forwarded.on("error", () => outgoing.destroy());
  incoming.pipe(forwarded);
}).listen(Number(port), "127.0.0.1", () => console.log(`http://localhost:${port}/console/`));
