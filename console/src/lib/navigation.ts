import { parseRoute } from "./routes";
import { Store } from "./store";

export const route = new Store(parseRoute(location.hash));
addEventListener("hashchange", () => route.set(parseRoute(location.hash)));

export function navigate(fragment: string): void {
  location.hash = fragment;
}

/** Changes the route without adding an entry to the browser's history. */
export function replaceRoute(fragment: string): void {
  location.replace(fragment);
}
