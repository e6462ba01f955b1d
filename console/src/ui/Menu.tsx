import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { type Need, useRefusal } from "../api/permissions";
import { Icon, type IconName } from "./Icon";
import { notify } from "./Toasts";

export interface Action {
  label: string;
  icon: IconName;
  isDestructive?: boolean;
  needs?: Need;
  run: () => void;
}

function Item({ action, close }: { action: Action; close: () => void }) {
  const refusal = useRefusal(action.needs);
  return (
    <button
      type="button"
      role="menuitem"
      tabIndex={-1}
      class={action.isDestructive ? "danger" : undefined}
      title={refusal}
      aria-disabled={refusal ? true : undefined}
      onClick={() => {
        close();
        if (refusal) notify(refusal);
        else action.run();
      }}
    >
      <Icon name={action.icon} />
      {action.label}
    </button>
  );
}

/** Holds the rare and the destructive actions of a page. */
export function Menu({ actions }: { actions: Action[] }) {
  const [isOpen, setOpen] = useState(false);
  const frame = useRef<HTMLDivElement>(null);
  const trigger = useRef<HTMLButtonElement>(null);
  const items = () => [...(frame.current?.querySelectorAll<HTMLElement>('[role="menuitem"]') ?? [])];
  // A dialog returns the focus to the element that had it, which must outlive the menu.
  const close = () => {
    trigger.current?.focus();
    setOpen(false);
  };
  useLayoutEffect(() => {
    if (!isOpen) return;
    items()[0]?.focus();
    const closeIfOutside = ({ target }: Event) => {
      if (!(target instanceof Node && frame.current?.contains(target))) setOpen(false);
    };
    const events = ["pointerdown", "focusin"];
    for (const name of events) addEventListener(name, closeIfOutside);
    return () => {
      for (const name of events) removeEventListener(name, closeIfOutside);
    };
  }, [isOpen]);
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key === "Escape" || event.key === "Tab") return close();
    const all = items();
    const current = all.indexOf(event.target as HTMLElement);
    const next = { ArrowDown: current + 1, ArrowUp: current - 1, Home: 0, End: -1 }[event.key];
    if (next === undefined) return;
    event.preventDefault();
    all.at(next % all.length)?.focus();
  };
  return (
    <div class="menu" ref={frame}>
      <button
        type="button"
        ref={trigger}
        class="button square"
        aria-label="More actions"
        title="More actions"
        aria-haspopup="menu"
        aria-expanded={isOpen}
        onClick={() => setOpen(!isOpen)}
      >
        <Icon name="more" />
      </button>
      {/* The items exist while the menu is closed, so that their permissions are known when it opens. */}
      <div role="menu" hidden={!isOpen} aria-label="More actions" onKeyDown={onKeyDown}>
        {actions.map((action) => (
          <Item key={action.label} action={action} close={close} />
        ))}
      </div>
    </div>
  );
}
