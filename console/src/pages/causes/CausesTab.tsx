import { count, plural } from "../../lib/format";
import type { Resource } from "../../lib/resource";
import { queueHref } from "../../lib/routes";
import { Button } from "../../ui/Button";
import { ErrorNotice } from "../../ui/Dialog";
import { Failure, Panel, Skeleton } from "../../ui/Panel";
import { Empty, Notice } from "../../ui/parts";
import { reloadMessages } from "../messages/useSearch";
import { CauseTable } from "./CauseTable";
import { type Scan, useCauses } from "./useCauses";

function Nothing({ queue, scan, onRetry }: { queue: Resource; scan: Scan; onRetry: () => void }) {
  if (scan.error?.status === 404)
    return (
      <Empty icon="info" title="This node cannot group dead letters">
        <p>It runs a version that does not record their causes.</p>
        <a class="button" href={queueHref(queue, "messages")}>
          View the messages
        </a>
      </Empty>
    );
  if (scan.error) return <Failure error={scan.error} onRetry={onRetry} />;
  if (scan.isRunning) return <Skeleton />;
  if (!scan.isComplete || scan.unreadable) return <Empty icon="search" title="No causes were found" />;
  return (
    <Empty icon="good" title="No dead letters are waiting">
      This list changes only when you refresh it.
    </Empty>
  );
}

export function CausesTab({ queue, visible = 0 }: { queue: Resource; visible?: number }) {
  const { scan, stop, more } = useCauses(queue);
  const { groups, scanned, isRunning, isComplete, error } = scan;
  const depth = Math.max(visible, scanned);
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
        note={isComplete && hasRows && `${plural(scanned, "message")}, ${plural(groups.length, "cause")}`}
        actions={refresh}
      >
        {hasRows ? (
          <CauseTable queue={queue} groups={groups} depth={depth} />
        ) : (
          <Nothing queue={queue} scan={scan} onRetry={more} />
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
