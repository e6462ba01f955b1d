// Modal dialogs. They are rendered outside the page, so one survives when the row that opened it disappears.
import type { ComponentChildren, TargetedSubmitEvent, VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { ApiError, toError } from "../api/errors";
import { blame, FieldError } from "../lib/fieldError";
import { sentence } from "../lib/format";
import { refreshAll } from "../lib/poll";
import { Store, useStore } from "../lib/store";
import { Button } from "./Button";
import { fieldsOf, markField } from "./fields";
import { Field } from "./form";
import { Failure, Skeleton } from "./Panel";
import { Notice } from "./parts";
import { Prose } from "./Text";
import { notify } from "./Toasts";

const current = new Store<VNode | null>(null);
let opener: Element | null = null;

export function openDialog(dialog: VNode): void {
  if (!current.value) opener = document.activeElement;
  current.set(dialog);
}

export function closeDialog(): void {
  current.set(null);
}

export function DialogHost() {
  const dialog = useStore(current);
  useLayoutEffect(() => {
    if (dialog || !opener) return;
    const target = opener.isConnected ? opener : document.querySelector("h1");
    if (target instanceof HTMLElement) target.focus({ preventScroll: true });
    opener = null;
  }, [dialog]);
  return dialog;
}

interface Props {
  title: string;
  isWide?: boolean;
  children: ComponentChildren;
}

export function Dialog({ title, isWide, children }: Props) {
  const element = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    for (const editor of element.current?.querySelectorAll("textarea") ?? []) editor.setSelectionRange(0, 0);
    element.current?.showModal();
  }, []);
  // The focused control disappears when a dialog moves on to its next step.
  useLayoutEffect(() => {
    if (element.current?.contains(document.activeElement)) return;
    element.current?.querySelector<HTMLElement>("input, textarea, select, button:enabled")?.focus();
  });
  return (
    <dialog
      ref={element}
      class={isWide ? "roomy" : undefined}
      aria-labelledby="dialog-title"
      onClose={closeDialog}
    >
      <h2 id="dialog-title">{title}</h2>
      {children}
    </dialog>
  );
}

/** The content of a dialog whose data has not arrived. */
export function Pending({ error }: { error?: ApiError }) {
  return (
    <>
      {error ? <Failure error={error} /> : <Skeleton />}
      <div class="dialog-footer">
        <Button onClick={closeDialog}>Cancel</Button>
      </div>
    </>
  );
}

export function ErrorNotice({ id, error }: { id?: string; error: unknown }) {
  if (!error) return null;
  const { message, status } = toError(error);
  const { label, message: text } = error instanceof FieldError ? error : blame(message, []);
  return (
    <Notice id={id} tone="critical">
      {label && <strong>{label}: </strong>}
      <Prose value={text} />
      {status === 401 && (
        <>
          {" "}
          <a href="#/sign-in">Sign in</a>
        </>
      )}
    </Notice>
  );
}

interface FormProps {
  submit: string;
  /** Marks the action as destructive. The user must type this name to confirm it. */
  confirmName?: string;
  /** The dialog closes when this succeeds, unless it returns "stay". */
  onSubmit: () => Promise<unknown>;
  isDisabled?: boolean;
  /** What the user is told if it is unknown whether the request took effect. */
  ifUncertain?: string;
  cancel?: string;
  extra?: ComponentChildren;
  children: ComponentChildren;
}

function explain(cause: unknown, form: Element, ifUncertain: string): Error {
  if (cause instanceof FieldError) return cause;
  const error = toError(cause);
  if (error.isUncertain) return new Error(`${sentence(error.message)} ${ifUncertain}`);
  // An error of the form's own already speaks its language.
  return cause instanceof ApiError && error.status !== 401 ? blame(error.message, fieldsOf(form)) : error;
}

export function DialogForm({
  submit,
  confirmName,
  isDisabled,
  ifUncertain = "The change may have been made. Check before you repeat it.",
  onSubmit,
  cancel = "Cancel",
  extra,
  children,
}: FormProps) {
  const [typed, setTyped] = useState("");
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<unknown>();
  const canSubmit = !isDisabled && (confirmName === undefined || typed.trim() === confirmName);
  const run = async (event: TargetedSubmitEvent<HTMLFormElement>) => {
    event.preventDefault();
    if (isBusy || !canSubmit) return;
    const [dialog, form] = [current.value, event.currentTarget];
    setBusy(true);
    setError(undefined);
    try {
      if ((await onSubmit()) !== "stay" && current.value === dialog) closeDialog();
      refreshAll();
    } catch (cause) {
      const explained = explain(cause, form, ifUncertain);
      if (explained instanceof FieldError) markField(form, explained.label, "dialog-error");
      // A user who has closed the dialog must still learn of the failure.
      if (!form.isConnected) notify(`${submit} failed. ${explained.message}`);
      setError(explained);
    }
    setBusy(false);
  };
  return (
    <form onSubmit={run} aria-busy={isBusy}>
      <div class="dialog-body">
        {children}
        {confirmName !== undefined && (
          <Field label={`Type ${confirmName} to confirm`} value={typed} onChange={setTyped} />
        )}
      </div>
      <div class="dialog-footer">
        <ErrorNotice id="dialog-error" error={error} />
        {extra}
        <Button onClick={closeDialog}>{cancel}</Button>
        <Button isSubmit kind={confirmName === undefined ? "primary" : "destructive"} disabled={!canSubmit}>
          {submit}
        </Button>
      </div>
    </form>
  );
}

export function FormDialog({ title, isWide, ...form }: Props & FormProps) {
  return (
    <Dialog title={title} isWide={isWide}>
      <DialogForm {...form} />
    </Dialog>
  );
}
