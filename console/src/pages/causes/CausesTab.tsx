import type { QueueSummary } from "../../api/types";
import { clock, count, plural } from "../../lib/format";
import type { Resource } from "../../lib/resource";
import { Button } from "../../ui/Button";
import { ErrorNotice } from "../../ui/Dialog";
import { Failure, Panel, Skeleton } from "../../ui/Panel";
import { Empty, Notice } from "../../ui/parts";
import { reloadMessages } from "../messages/useSearch";
import { CauseTable } from "./CauseTable";
import { type Scan, useCauses } from "./useCauses";

function Nothing({ scan, onRetry }: { scan: Scan; onRetry: () => void }) {
  if (scan.error) return <Failure error={scan.error} onRetry={onRetry} />;
  if (scan.isRunning) return <Skeleton />;
  if (!scan.isComplete || scan.unreadable) return <Empty icon="search" title="No causes were found" />;
  return (
    <Empty title="No dead letters are waiting in this queue">
      This list changes only when you refresh it.
    </Empty>
  );
}

export function CausesTab({ queue, summary }: { queue: Resource; summary?: QueueSummary }) {
  const { scan, stop, more } = useCauses(queue);
  const { scanned, isRunning, isComplete, error } = scan;
  // Dead letters outlive their source, so any queue can hold some. Its other messages have not failed.
  const groups = scan.groups.filter(
    (it) => summary?.is_dead_letter_queue || it.source || it.kind !== "unknown",
  );
  const total = groups.reduce((sum, group) => sum + group.count, 0);
  const depth = Math.max(summary?.visible ?? 0, scanned);
  const hasRows = groups.length > 0;
  const refresh = (
    <Button icon="refresh" onClick={reloadMessages}>
      Refresh
    </Button>
  );
  return (
    <>
      {scan.unreadable > 0 && (
        <Notice tone="warning">
          {plural(scan.unreadable, "message is", "messages are")} damaged or could not be decrypted, so the
          cause is not shown.
        </Notice>
      )}
      <Panel
        title="Dead letters by cause"
        note={
          isComplete &&
          hasRows &&
          `${plural(total, "message")}, ${plural(groups.length, "cause")} at ${clock(scan.startedAtMs)}`
        }
        actions={refresh}
      >
        {hasRows ? (
          <CauseTable queue={queue} groups={groups} depth={depth} />
        ) : (
          <Nothing scan={scan} onRetry={more} />
        )}
        {hasRows && error && (
          <div class="panel-body">
            <ErrorNotice error={error} />
          </div>
        )}
        {!isComplete && (hasRows || !error) && (
          <div class="panel-footer">
            <span role="status">
              The counts cover {count(scanned)} of about {plural(depth, "message")}.
            </span>
            {isRunning && <progress aria-label="Scan progress" max={depth || 1} value={scanned} />}
            <Button onClick={isRunning ? stop : more}>{isRunning ? "Stop the scan" : "Scan more"}</Button>
          </div>
        )}
      </Panel>
    </>
  );
}
