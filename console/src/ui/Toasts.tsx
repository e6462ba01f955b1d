import { Store, useStore } from "../lib/store";
import { Text } from "./Text";

const SHOWN_MS = 6000;
const notice = new Store<{ text: string } | null>(null);

/** Briefly confirms that an action succeeded. Errors belong next to their cause instead. */
export function notify(text: string): void {
  const shown = { text };
  notice.set(shown);
  setTimeout(() => notice.value === shown && notice.set(null), SHOWN_MS);
}

export function Toasts() {
  const shown = useStore(notice);
  return (
    <div class="toasts" role="status">
      {shown && (
        <p class="toast">
          <Text value={shown.text} />
        </p>
      )}
    </div>
  );
}
