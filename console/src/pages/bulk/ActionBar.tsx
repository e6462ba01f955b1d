import { count, plural } from "../../lib/format";
import { arnOf } from "../../lib/resource";
import { Button } from "../../ui/Button";
import { ErrorNotice, openDialog } from "../../ui/Dialog";
import { notify } from "../../ui/Toasts";
import { isFiltered } from "../messages/filter";
import { reloadMessages } from "../messages/useSearch";
import { type BulkAction, BulkDialog } from "./BulkDialog";
import { sourceOf } from "./destination";
import { ExportForm } from "./ExportForm";
import { exportMessages } from "./exported";
import { DELETE, REDRIVE, ReleaseForm } from "./forms";
import { needsOf } from "./needs";
import { ResendForm } from "./ResendForm";
import type { Matches, Target } from "./target";
import type { Selection } from "./useSelection";

function Actions({ target, matches }: { target: Target; matches: Matches }) {
  const { queue } = target;
  const { messages } = matches;
  const disabled = messages.length === 0;
  const open = (action: BulkAction) => () =>
    openDialog(<BulkDialog target={target} selected={matches} action={action} />);
  const exportListed = () => {
    exportMessages(queue, messages);
    notify(`Exported ${plural(messages.length, "message")}.`);
  };
  return (
    <div class="actions end">
      <Button icon="redrive" disabled={disabled} needs={needsOf(queue, "redrive")} onClick={open(REDRIVE)}>
        Redrive
      </Button>
      <Button
        icon="unlock"
        disabled={disabled}
        needs={needsOf(queue, "release")}
        onClick={open({ title: "Release messages", Form: ReleaseForm })}
      >
        Release
      </Button>
      <Button
        icon="edit"
        disabled={disabled}
        needs={[arnOf("sqs", sourceOf(messages[0], queue)), "sqs:SendMessage"]}
        onClick={open({ title: "Edit and resend", Form: ResendForm, needsContent: true, isWide: true })}
      >
        Edit and resend
      </Button>
      <Button
        icon="download"
        disabled={disabled}
        onClick={matches.isAll ? open({ title: "Export messages", Form: ExportForm }) : exportListed}
      >
        Export
      </Button>
      <Button
        icon="trash"
        kind="danger"
        disabled={disabled}
        needs={needsOf(queue, "delete")}
        onClick={open(DELETE)}
      >
        Delete
      </Button>
      <Button icon="refresh" label="Refresh" onClick={reloadMessages} />
    </div>
  );
}

interface Props {
  target: Target;
  selection: Selection;
  /** Whether the search form differs from the filter of the listed messages. */
  isUnapplied: boolean;
  canSelectAll: boolean;
}

export function ActionBar({ target, selection, isUnapplied, canSelectAll }: Props) {
  const { matches, found } = selection;
  const total = matches.messages.length;
  const isAll = matches.isAll || found !== undefined;
  return (
    <div class={`toolbar action-bar ${total ? "active" : ""}`}>
      <span role="status">
        {found !== undefined ? (
          `Selecting: ${count(found)} found…`
        ) : total || isAll ? (
          <b>{`${matches.isTruncated ? "The first " : ""}${count(total)} selected`}</b>
        ) : (
          <span class="muted">Browsing does not receive messages.</span>
        )}
      </span>
      {isUnapplied && <span>Press Search to apply the changed filter.</span>}
      {(canSelectAll || isAll) && !isUnapplied && (
        <button type="button" class="link" onClick={isAll ? () => selection.select([]) : selection.selectAll}>
          {isAll ? "Clear the selection" : `Select all ${isFiltered(target.filter) ? "matches" : "messages"}`}
        </button>
      )}
      <ErrorNotice error={selection.error} />
      <Actions target={target} matches={matches} />
    </div>
  );
}
