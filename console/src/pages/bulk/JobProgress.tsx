import { useEffect, useMemo, useState } from "preact/hooks";
import { count, plural } from "../../lib/format";
import { refreshAll } from "../../lib/poll";
import { Button } from "../../ui/Button";
import { closeDialog, ErrorNotice } from "../../ui/Dialog";
import { Notice } from "../../ui/parts";
import { Prose } from "../../ui/Text";
import { reloadMessages } from "../messages/useSearch";
import type { Job } from "./jobs";
import { EMPTY_TALLY, type Plan, record, summarize } from "./tally";

/** Runs a job and shows its progress. Closing the dialog stops the job. */
export function JobProgress({ job, plan }: { job: Job; plan: Plan }) {
  const controller = useMemo(() => new AbortController(), []);
  const [tally, setTally] = useState(EMPTY_TALLY);
  const [end, setEnd] = useState<{ error?: unknown }>();
  useEffect(() => {
    job(controller.signal, (...result) => setTally((previous) => record(previous, ...result)))
      .then(
        () => setEnd({}),
        (error) => setEnd({ error }),
      )
      .finally(() => {
        reloadMessages();
        refreshAll();
      });
    return () => controller.abort();
  }, [job, controller]);
  const { done, handled, reasons } = tally;
  const { total } = plan;
  return (
    <>
      <div class="dialog-body">
        <progress aria-label="Progress" max={total} value={handled} />
        <div role="status">
          {end ? (
            <Notice tone={done === total ? "good" : "warning"}>
              {summarize(plan, tally)}
              {handled < total &&
                (controller.signal.aborted
                  ? " The action was cancelled."
                  : " The action stopped at the first failure.")}
            </Notice>
          ) : (
            <p>
              Processed {count(handled)} of {plural(total, "message")}…
            </p>
          )}
        </div>
        {reasons.size > 0 && (
          <ul>
            {[...reasons].map(([reason, { times, ids }]) => (
              <li key={reason}>
                <b>{plural(times, "message")}:</b> <Prose value={reason} />
                {ids.length > 0 && (
                  <small class="below mono">
                    {ids.join(", ")}
                    {times > ids.length && ` and ${count(times - ids.length)} more`}
                  </small>
                )}
              </li>
            ))}
          </ul>
        )}
        <ErrorNotice error={end?.error} />
      </div>
      <div class="dialog-footer">
        <Button kind={end && "primary"} onClick={end ? closeDialog : () => controller.abort()}>
          {end ? "Close" : "Cancel"}
        </Button>
      </div>
    </>
  );
}
