import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { count, plural } from "../../lib/format";
import { refreshAll } from "../../lib/poll";
import { Button } from "../../ui/Button";
import { closeDialog, ErrorNotice } from "../../ui/Dialog";
import { Notice } from "../../ui/parts";
import { Prose } from "../../ui/Text";
import { notify } from "../../ui/Toasts";
import { reloadMessages } from "../messages/useSearch";
import type { Job } from "./jobs";
import { EMPTY_TALLY, type Plan, record, summarize } from "./tally";

/** Escape stops the job and leaves its result on screen. If the dialog disappears, a toast reports it. */
function useJob(job: Job, plan: Plan) {
  const controller = useMemo(() => new AbortController(), []);
  const [tally, setTally] = useState(EMPTY_TALLY);
  const [end, setEnd] = useState<{ summary: string; error?: unknown }>();
  const [isStopping, setStopping] = useState(false);
  const stop = () => {
    controller.abort();
    setStopping(true);
  };
  useLayoutEffect(() => {
    let [latest, isShown] = [EMPTY_TALLY, true];
    const listeners = new AbortController();
    const onKeyDown = (event: KeyboardEvent) => {
      if (event.key !== "Escape") return;
      event.preventDefault();
      stop();
    };
    addEventListener("keydown", onKeyDown, { signal: listeners.signal });
    addEventListener("beforeunload", (event) => event.preventDefault(), { signal: listeners.signal });
    const finish = (error?: unknown) => {
      listeners.abort();
      const summary = summarize(plan, latest, controller.signal.aborted);
      if (isShown) setEnd({ summary, error: error === controller.signal.reason ? undefined : error });
      else notify(summary);
      reloadMessages();
      refreshAll();
    };
    job(controller.signal, (...result) => {
      latest = record(latest, ...result);
      setTally(latest);
    }).then(() => finish(), finish);
    return () => {
      isShown = false;
      listeners.abort();
      controller.abort();
    };
  }, []);
  return { tally, end, isStopping, stop };
}

interface Props {
  job: Job;
  plan: Plan;
  /** Offered if some messages remain after the job has ended. */
  onBack?: () => void;
}

export function JobProgress({ job, plan, onBack }: Props) {
  const { tally, end, isStopping, stop } = useJob(job, plan);
  const { done, onlySent, handled, reasons } = tally;
  const { total } = plan;
  return (
    <>
      <div class="dialog-body">
        <progress aria-label="Progress" max={total} value={handled} />
        <div role="status">
          {end ? (
            <Notice tone={done === total ? "good" : "warning"}>{end.summary}</Notice>
          ) : (
            <p>
              Processed {count(handled)} of {plural(total, "message")}…
              {isStopping && " The action stops after the current request."}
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
        {end && onBack && done + onlySent < total && <Button onClick={onBack}>Back to the form</Button>}
        <Button key="end" kind={end && "primary"} onClick={end ? closeDialog : stop}>
          {end ? "Close" : "Cancel"}
        </Button>
      </div>
    </>
  );
}
