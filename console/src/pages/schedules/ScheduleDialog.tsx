import { admin } from "../../api/admin";
import type { RunFailure, ScheduleDetails, ScheduleSummary } from "../../api/types";
import { count, dateTime, duration, NONE, plural } from "../../lib/format";
import { isStale, ONCE, usePoll } from "../../lib/poll";
import { Button } from "../../ui/Button";
import { Code } from "../../ui/Code";
import { closeDialog, Dialog, ErrorNotice } from "../../ui/Dialog";
import { Loaded, Stale } from "../../ui/Panel";
import { ArnLink, Badge, type Fact, Facts, Notice, type Tone } from "../../ui/parts";
import { Moment, Text } from "../../ui/Text";
import { Actions } from "./actions";
import { loadSummary } from "./requests";

const OUTCOME_TONES: Record<string, Tone> = {
  enqueued: "good",
  dead_lettered: "warning",
  dropped: "critical",
};

interface Props {
  schedule: ScheduleSummary;
  isStale: boolean;
}

export function State({ schedule: { state, failed_attempts }, isStale }: Props) {
  if (failed_attempts) return <Badge tone="warning">retrying</Badge>;
  return <Badge tone={state === "enabled" && !isStale ? "good" : undefined}>{state}</Badge>;
}

export function Outcome({
  schedule: { last_outcome, last_run_at_ms, last_run_ended_at_ms },
  isStale,
}: Props) {
  if (!last_outcome) return <span class="zero">{NONE}</span>;
  const tone = OUTCOME_TONES[last_outcome];
  return (
    <>
      <Badge tone={isStale && tone === "good" ? undefined : tone}>{last_outcome.replace("_", "-")}</Badge>{" "}
      <small class="below">
        {!last_run_ended_at_ms && "due "}
        <Moment ms={last_run_ended_at_ms ?? last_run_at_ms} />
      </small>
    </>
  );
}

const reason = ({ code, message }: RunFailure) => <Text value={`${code}: ${message}`} />;

function factsOf(schedule: ScheduleDetails, isStale: boolean): Fact[] {
  const { counts, dead_letter_queue, start_ms, end_ms, window_minutes, next_runs } = schedule;
  const retries = plural(schedule.retries_max, "retry", "retries");
  return [
    ["ARN", schedule.arn],
    ["Description", schedule.description],
    ["State", <State key="state" schedule={schedule} isStale={isStale} />],
    ["Expression", `${schedule.expression} in ${schedule.time_zone}`],
    ["Starts", start_ms != null && dateTime(start_ms)],
    ["Ends", end_ms != null && dateTime(end_ms)],
    ["Flexible window", window_minutes != null && duration(window_minutes * 60)],
    ["After completion", schedule.is_deleted_after_completion && "The schedule is deleted"],
    ["Next runs", next_runs.length > 0 && next_runs.map(({ local }) => <div key={local}>{local}</div>)],
    ["Last run", <Outcome key="outcome" schedule={schedule} isStale={isStale} />],
    ["Last run was due", schedule.last_run?.scheduled.local],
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

/** A node audits each read of a definition, so it is read again only when the summary has changed. */
function Details({ schedule, isStale }: Props) {
  const source = usePoll((signal) => admin.schedule(schedule, signal), ONCE, JSON.stringify(schedule));
  return (
    <Loaded source={source}>
      {(data) => (
        <>
          {!isStale && <Stale source={source} />}
          {data.retry && (
            <Notice tone="warning">
              The pending run has had {plural(data.failed_attempts, "failed attempt")}. The next one is due{" "}
              <Moment ms={data.retry.due_at_ms} />. {reason(data.retry.failure)}
            </Notice>
          )}
          {data.last_run?.failure && (
            <Notice tone="critical">The last run failed. {reason(data.last_run.failure)}</Notice>
          )}
          <Facts items={factsOf(data, isStale || Boolean(source.error))} />
        </>
      )}
    </Loaded>
  );
}

export function ScheduleDialog({ listed }: { listed: ScheduleSummary }) {
  const source = usePoll((signal) => loadSummary(listed, signal));
  const schedule = source.data === undefined ? listed : source.data;
  return (
    <Dialog title={listed.name} isWide>
      <div class="dialog-body">
        <Stale source={source} />
        {source.data === undefined && <ErrorNotice error={source.error} />}
        {schedule ? (
          <Details schedule={schedule} isStale={isStale(source)} />
        ) : (
          <Notice tone="warning">This schedule has been deleted.</Notice>
        )}
      </div>
      <div class="dialog-footer">
        <Button onClick={closeDialog}>Close</Button>
        {schedule && <Actions schedule={schedule} />}
      </div>
    </Dialog>
  );
}
