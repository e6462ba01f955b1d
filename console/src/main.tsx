import { render } from "preact";
import { watchNode } from "./api/node";
import { watchSession } from "./api/session";
import { App } from "./shell/App";

const root = document.getElementById("app");
if (root) {
  root.replaceChildren();
  render(<App />, root);
  watchNode();
  watchSession();
}
