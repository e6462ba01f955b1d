import { count } from "../../lib/format";
import { Button } from "../../ui/Button";
import { openDialog } from "../../ui/Dialog";
import { isFiltered } from "../messages/filter";
import { reloadMessages } from "../messages/useSearch";
import { type BulkAction, BulkDialog } from "./BulkDialog";
import { DELETE, ExportForm, exportMessages, REDRIVE, ReleaseForm } from "./forms";
import { ResendForm } from "./ResendForm";
import type { Target } from "./target";

interface Props {
  target: Target;
  /** Whether the search form differs from the filter of the listed messages. */
  isUnapplied: boolean;
  canSelectAll: boolean;
  onSelectAll: () => void;
}

export function ActionBar({ target, isUnapplied, canSelectAll, onSelectAll }: Props) {
  const { queue, messages } = target;
  const noun = isFiltered(target.filter) ? "matches" : "messages";
  const disabled = messages?.length === 0;
  const open = (action: BulkAction) => () => openDialog(<BulkDialog target={target} action={action} />);
  const onExport = messages
    ? () => exportMessages(queue, messages)
    : open({ title: "Export messages", Form: ExportForm, needsContent: true });
  return (
    <div class={`toolbar action-bar ${disabled ? "" : "active"}`}>
      <span role="status">
        {disabled ? (
          <span class="muted">Browsing does not receive messages.</span>
        ) : (
          <b>{messages ? `${count(messages.length)} selected` : `All ${noun} selected`}</b>
        )}
      </span>
      {isUnapplied && <span>Press Search to apply the changed filter.</span>}
      {canSelectAll && !isUnapplied && (
        <button type="button" class="link" onClick={onSelectAll}>
          Select all {noun}
        </button>
      )}
      <div class="actions end">
        <Button icon="redrive" disabled={disabled} onClick={open(REDRIVE)}>
          Redrive
        </Button>
        <Button
          icon="unlock"
          disabled={disabled}
          onClick={open({ title: "Release messages", Form: ReleaseForm })}
        >
          Release
        </Button>
        <Button
          icon="edit"
          disabled={disabled}
          onClick={open({ title: "Edit and resend", Form: ResendForm, needsContent: true, isWide: true })}
        >
          Edit and resend
        </Button>
        <Button icon="download" disabled={disabled} onClick={onExport}>
          Export
        </Button>
        <Button icon="trash" kind="danger" disabled={disabled} onClick={open(DELETE)}>
          Delete
        </Button>
        <Button icon="refresh" label="Refresh" onClick={reloadMessages} />
      </div>
    </div>
  );
}
