import type { ComponentChildren } from "preact";
import { type Need, useRefusal } from "../api/permissions";
import { Icon, type IconName } from "./Icon";
import { notify } from "./Toasts";

interface Props {
  icon?: IconName;
  kind?: "primary" | "danger" | "destructive" | "quiet";
  /** The accessible name, which is required if the button has no text. */
  label?: string;
  isSubmit?: boolean;
  disabled?: boolean;
  /** Without these permissions, the button explains the refusal instead of acting. */
  needs?: Need;
  onClick?: () => void;
  children?: ComponentChildren;
}

export function Button({ icon, kind, label, isSubmit, disabled, needs, onClick, children }: Props) {
  const refusal = useRefusal(needs);
  return (
    <button
      type={isSubmit ? "submit" : "button"}
      class={`button ${kind ?? ""} ${children ? "" : "square"}`}
      aria-label={label}
      title={refusal ?? (children ? undefined : label)}
      disabled={disabled}
      aria-disabled={refusal ? true : undefined}
      onClick={refusal ? () => notify(refusal) : onClick}
    >
      {icon && <Icon name={icon} />}
      {children}
    </button>
  );
}

async function copy(text: string): Promise<boolean> {
  if (navigator.clipboard)
    return navigator.clipboard.writeText(text).then(
      () => true,
      () => false,
    );
  // The Clipboard API is missing on plain HTTP.
  const write = (event: ClipboardEvent) => {
    event.clipboardData?.setData("text/plain", text);
    event.preventDefault();
  };
  document.addEventListener("copy", write);
  const isCopied = document.execCommand("copy");
  document.removeEventListener("copy", write);
  return isCopied;
}

export function CopyButton({ text, what }: { text: string; what: string }) {
  const onClick = async () =>
    notify((await copy(text)) ? `Copied the ${what}.` : "The browser does not allow copying.");
  return <Button icon="copy" kind="quiet" label={`Copy the ${what}`} onClick={onClick} />;
}
