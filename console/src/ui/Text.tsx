import { now } from "../api/clock";
import { dateTime, duration, NONE } from "../lib/format";
import { segments } from "../lib/text";

/** Beyond this number of runs, escapes are no longer highlighted. */
const RUNS_MAX = 500;

/** Shows text from users. It cannot affect the direction of its surroundings or hide characters. */
export function Text({ value, isMultiline }: { value: string; isMultiline?: boolean }) {
  const runs = segments(value, isMultiline);
  const isPlain = runs.length > RUNS_MAX;
  return (
    <bdi dir={isMultiline ? "ltr" : undefined}>
      {runs.map((run) => (run.isEscape && !isPlain ? <span class="escape">{run.text}</span> : run.text))}
    </bdi>
  );
}

const UUID = /(?<=message )[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}(?![^`]*`)/g;

/** Shows a sentence from the node. Message IDs, and commands in backticks, are set as code. */
export function Prose({ value }: { value: string }) {
  return (
    <>
      {value
        .replace(UUID, "`$&`")
        .split(/`([^`]+)`/)
        .map((part, index) =>
          index % 2 ? (
            <code>
              <Text value={part} />
            </code>
          ) : (
            <bdi dir="ltr">
              <Text value={part} isMultiline />
            </bdi>
          ),
        )}
    </>
  );
}

/** Shows a time relative to the present. */
export function Moment({ ms }: { ms: number | null | undefined }) {
  if (!ms) return <span class="zero">{NONE}</span>;
  const seconds = (now() - ms) / 1000;
  return (
    <time dateTime={new Date(ms).toISOString()} title={dateTime(ms)}>
      {seconds < -1 ? `in ${duration(-seconds)}` : `${duration(seconds)} ago`}
    </time>
  );
}
