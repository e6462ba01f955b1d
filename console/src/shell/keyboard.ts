import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import { navigate } from "../lib/navigation";

export function focusHeading(): void {
  document.querySelector("h1")?.focus();
}

function focusSearch(): boolean {
  const input = document.querySelector<HTMLInputElement>('input[type="search"]');
  input?.focus();
  input?.select();
  return input !== null;
}

/** Moves the focus to each new page. `/` focuses the page's search box, or else that of the queue list. */
export function useKeyboard(pageKey: string): void {
  const wantsSearch = useRef(false);
  const shown = useRef(pageKey);
  useLayoutEffect(() => {
    if (shown.current === pageKey) return;
    shown.current = pageKey;
    scrollTo(0, 0);
    if (!(wantsSearch.current && focusSearch())) focusHeading();
    wantsSearch.current = false;
  }, [pageKey]);
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      const isTyping =
        event.target instanceof Element &&
        event.target.matches('input:not([type="checkbox"]), textarea, select');
      if (event.key !== "/" || event.ctrlKey || event.metaKey || isTyping || document.querySelector("dialog"))
        return;
      event.preventDefault();
      if (focusSearch()) return;
      wantsSearch.current = true;
      navigate("#/queues");
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, []);
}
