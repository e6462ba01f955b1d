import { admin } from "../../api/admin";
import type { RunFailure, ScheduleDetails, ScheduleSummary } from "../../api/types";
import { count, dateTime, duration, NONE, plural } from "../../lib/format";
import { ONCE, usePoll } from "../../lib/poll";
import { Button } from "../../ui/Button";
import { Code } from "../../ui/Code";
import { closeDialog, Dialog, Pending } from "../../ui/Dialog";
import { ArnLink, Badge, type Fact, Facts, Notice, type Tone } from "../../ui/parts";
import { Moment, Text } from "../../ui/Text";

const OUTCOME_TONES: Record<string, Tone> = {
  enqueued: "good",
  dead_lettered: "warning",
  dropped: "critical",
};

export function State({ schedule: { state, failed_attempts } }: { schedule: ScheduleSummary }) {
  if (failed_attempts) return <Badge tone="warning">retrying</Badge>;
  return <Badge tone={state === "enabled" ? "good" : undefined}>{state}</Badge>;
}

export function Outcome({ schedule: { last_outcome, last_run_at_ms } }: { schedule: ScheduleSummary }) {
  if (!last_outcome) return <span class="zero">{NONE}</span>;
  return (
    <>
      <Badge tone={OUTCOME_TONES[last_outcome]}>{last_outcome.replace("_", "-")}</Badge>{" "}
      <small class="below">
        <Moment ms={last_run_at_ms} />
      </small>
    </>
  );
}

const reason = ({ code, message }: RunFailure) => <Text value={`${code}: ${message}`} />;

function factsOf(schedule: ScheduleDetails): Fact[] {
  const { counts, dead_letter_queue, start_ms, end_ms, window_minutes, next_runs } = schedule;
  const retries = plural(schedule.retries_max, "retry", "retries");
  return [
    ["ARN", schedule.arn],
    ["Description", schedule.description],
    ["State", <State key="state" schedule={schedule} />],
    ["Expression", `${schedule.expression} in ${schedule.time_zone}`],
    ["Starts", start_ms != null && dateTime(start_ms)],
    ["Ends", end_ms != null && dateTime(end_ms)],
    ["Flexible window", window_minutes != null && duration(window_minutes * 60)],
    ["After completion", schedule.is_deleted_after_completion && "The schedule is deleted"],
    ["Next runs", next_runs.length > 0 && next_runs.map(({ local }) => <div key={local}>{local}</div>)],
    ["Last run", <Outcome key="outcome" schedule={schedule} />],
    [
      "Runs",
      `${count(counts.enqueued)} enqueued, ${count(counts.failed)} failed, ${count(counts.skipped)} skipped`,
    ],
    ["Target", <ArnLink key="target" arn={schedule.target} />],
    ["Message group", schedule.message_group_id],
    ["Role", schedule.role],
    ["Retry policy", `Up to ${retries} within ${duration(schedule.age_max_seconds)}`],
    ["Dead-letter queue", dead_letter_queue && <ArnLink key="dead-letters" arn={dead_letter_queue} />],
    ["Input", schedule.input != null && <Code key="input" label="Input" text={schedule.input} />],
  ];
}

/** A node audits each read of a definition, so the dialog does not refresh itself. */
export function ScheduleDialog({ schedule }: { schedule: ScheduleSummary }) {
  const { data, error } = usePoll((signal) => admin.schedule(schedule, signal), ONCE);
  return (
    <Dialog title={schedule.name} isWide>
      {data ? (
        <>
          <div class="dialog-body">
            {data.retry && (
              <Notice tone="warning">
                The pending run has had {plural(data.failed_attempts, "failed attempt")}. The next one is due{" "}
                <Moment ms={data.retry.due_at_ms} />. {reason(data.retry.failure)}
              </Notice>
            )}
            {data.last_run?.failure && (
              <Notice tone="critical">The last run failed. {reason(data.last_run.failure)}</Notice>
            )}
            <Facts items={factsOf(data)} />
          </div>
          <div class="dialog-footer">
            <Button onClick={closeDialog}>Close</Button>
          </div>
        </>
      ) : (
        <Pending error={error} />
      )}
    </Dialog>
  );
}
