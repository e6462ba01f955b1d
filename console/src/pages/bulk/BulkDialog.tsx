// The steps that every action on messages shares: find the matches, confirm, and show the progress.
import type { ComponentChildren, ComponentType } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import type { Message } from "../../api/types";
import { count, plural } from "../../lib/format";
import { Button } from "../../ui/Button";
import { closeDialog, Dialog, ErrorNotice } from "../../ui/Dialog";
import { Facts, Notice } from "../../ui/parts";
import { CauseOf } from "../causes/Cause";
import { describe, isFiltered } from "../messages/filter";
import { Named } from "../queue/destructive";
import { JobProgress } from "./JobProgress";
import type { Job } from "./jobs";
import type { Plan } from "./tally";
import { collect, type Matches, type OnProgress, readPart, type Target } from "./target";

export interface FormProps {
  target: Target;
  messages: Message[];
  /** States the queue, the filter and the count. Every form must show it. */
  scope: ComponentChildren;
  /** Aborted when the dialog closes. */
  signal: AbortSignal;
  /** Replaces the form with the job's progress. */
  start: (job: Job, verb: string, plan?: Partial<Plan>) => "stay";
}

export interface BulkAction {
  title: string;
  Form: ComponentType<FormProps>;
  needsContent?: boolean;
  isWide?: boolean;
}

function Collecting({
  depth,
  load,
  onDone,
}: {
  depth: number;
  load: (onProgress: OnProgress) => Promise<Matches>;
  onDone: (matches: Matches) => void;
}) {
  const [[found, scanned], setProgress] = useState([0, 0]);
  const [error, setError] = useState<unknown>();
  const [isEmpty, setEmpty] = useState(false);
  useEffect(() => {
    load((...progress) => setProgress(progress)).then(
      (matches) => (matches.messages.length ? onDone(matches) : setEmpty(true)),
      setError,
    );
  }, []);
  return (
    <>
      <div class="dialog-body">
        <progress aria-label="Search progress" max={Math.max(1, depth, scanned)} value={scanned} />
        <p role="status">
          {isEmpty
            ? "No messages were found."
            : `Found ${plural(found, "message")} after scanning ${count(scanned)}. Nothing has been changed yet.`}
        </p>
        <ErrorNotice error={error} />
      </div>
      <div class="dialog-footer">
        <Button onClick={closeDialog}>Cancel</Button>
      </div>
    </>
  );
}

function extent(target: Target, { messages, isAll, isTruncated, unreadable }: Matches): string {
  const total = messages.length;
  if (!isAll) return `${count(total)} selected`;
  if (isFiltered(target.filter)) return `${count(total)} matching`;
  if (unreadable) return `${plural(total, "readable message")} in the queue`;
  if (isTruncated) return `the first ${count(total)} messages in the queue`;
  return `${total === 1 ? "the only message" : `all ${count(total)} messages`} in the queue when selected`;
}

function Scope({ target, matches }: { target: Target; matches: Matches }) {
  const { messages, unreadable = 0, missing = 0 } = matches;
  const hasCause = target.filter.cause !== "";
  return (
    <>
      <div class="scope">
        <Facts
          items={[
            ["Queue", <Named key="queue" resource={target.queue} />],
            ["Cause", hasCause && messages[0] && <CauseOf key="cause" message={messages[0]} isGroup />],
            ["Filter", describe({ ...target.filter, cause: "" })],
            ["Messages", extent(target, matches)],
          ]}
        />
      </div>
      {unreadable > 0 && (
        <Notice tone="warning">
          {plural(unreadable, "message")} could not be decrypted and will be left unchanged.
        </Notice>
      )}
      {missing > 0 && (
        <Notice tone="warning">
          {plural(missing, "selected message is", "selected messages are")} no longer in the queue.
        </Notice>
      )}
      {matches.isTruncated && (
        <Notice tone="warning">
          One action can handle only the first {count(messages.length)} messages. The queue contains more.
        </Notice>
      )}
    </>
  );
}

/** Without `selected`, the dialog selects all messages that match the filter. */
export function BulkDialog({
  target,
  selected,
  action,
}: {
  target: Target;
  selected?: Matches;
  action: BulkAction;
}) {
  const [matches, setMatches] = useState(action.needsContent && selected?.isAll ? undefined : selected);
  const [running, setRunning] = useState<{ job: Job; plan: Plan }>();
  const controller = useMemo(() => new AbortController(), []);
  useEffect(() => () => controller.abort(), []);
  const { signal } = controller;
  const load = async (onProgress: OnProgress): Promise<Matches> => {
    if (!selected) return collect(target, signal, onProgress);
    const { messages, token } = await readPart(target, selected.messages, signal, onProgress);
    const rest = token ? { isTruncated: true } : { missing: selected.messages.length - messages.length };
    return { ...selected, messages, ...rest };
  };
  const start = (job: Job, verb: string, plan?: Partial<Plan>) => {
    setRunning({ job, plan: { verb, total: matches?.messages.length ?? 0, ...plan } });
    return "stay" as const;
  };
  return (
    <Dialog title={action.title} isWide={action.isWide}>
      {running ? (
        <JobProgress {...running} />
      ) : matches ? (
        <action.Form
          target={target}
          messages={matches.messages}
          scope={<Scope target={target} matches={matches} />}
          signal={signal}
          start={start}
        />
      ) : (
        <Collecting depth={target.depth} load={load} onDone={setMatches} />
      )}
    </Dialog>
  );
}
