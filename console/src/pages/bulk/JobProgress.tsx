import { useEffect, useMemo, useState } from "preact/hooks";
import { count, plural } from "../../lib/format";
import { refreshAll } from "../../lib/poll";
import { Button } from "../../ui/Button";
import { closeDialog, ErrorNotice } from "../../ui/Dialog";
import { Notice } from "../../ui/parts";
import { Prose } from "../../ui/Text";
import { reloadMessages } from "../messages/useSearch";
import type { Job } from "./jobs";

const REASONS_MAX = 10;

interface Props {
  job: Job;
  total: number /** The verb in the past tense. */;
  verb: string;
}

/** Runs a job and shows its progress. Closing the dialog stops the job. */
export function JobProgress({ job, total, verb }: Props) {
  const controller = useMemo(() => new AbortController(), []);
  const [tally, setTally] = useState({ done: 0, handled: 0, reasons: new Map<string, number>() });
  const [end, setEnd] = useState<{ error?: unknown }>();
  useEffect(() => {
    const report = (problem: string | null) =>
      setTally(({ done, handled, reasons }) => {
        if (problem === null) return { done: done + 1, handled: handled + 1, reasons };
        const reason =
          reasons.has(problem) || reasons.size < REASONS_MAX ? problem : "There were other reasons.";
        return {
          done,
          handled: handled + 1,
          reasons: new Map(reasons).set(reason, (reasons.get(reason) ?? 0) + 1),
        };
      });
    job(controller.signal, report)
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
  const summary = `${verb} ${done === total ? "" : `${count(done)} of `}${plural(total, "message")}.`;
  return (
    <>
      <div class="dialog-body">
        <progress aria-label="Progress" max={total} value={handled} />
        <div role="status">
          {end ? (
            <Notice tone={done === total ? "good" : "warning"}>
              {summary}
              {handled < total && controller.signal.aborted && " The action was cancelled."}
            </Notice>
          ) : (
            <p>
              Processed {count(handled)} of {plural(total, "message")}…
            </p>
          )}
        </div>
        {reasons.size > 0 && (
          <ul>
            {[...reasons].map(([reason, times]) => (
              <li key={reason}>
                <b>{plural(times, "message")}:</b> <Prose value={reason} />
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
