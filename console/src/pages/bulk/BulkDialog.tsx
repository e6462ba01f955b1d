// The steps that every action on messages shares: find the matches, confirm, and show the progress.
import type { ComponentChildren, ComponentType } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { Message } from "../../api/types";
import { count, plural } from "../../lib/format";
import type { Resource } from "../../lib/resource";
import { Button } from "../../ui/Button";
import { closeDialog, Dialog, ErrorNotice } from "../../ui/Dialog";
import { Facts, Notice } from "../../ui/parts";
import { CauseOf } from "../causes/Cause";
import { describe, isFiltered } from "../messages/filter";
import { Named } from "../queue/destructive";
import { JobProgress } from "./JobProgress";
import type { Job } from "./jobs";
import type { Plan } from "./tally";
import { collect, type Matches, type Target } from "./target";

export interface FormProps {
  queue: Resource;
  messages: Message[];
  /** States the queue, the filter and the count. Every form must show it. */
  scope: ComponentChildren;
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
  target,
  needsContent,
  onDone,
}: {
  target: Target;
  needsContent: boolean;
  onDone: (matches: Matches) => void;
}) {
  const [[found, scanned], setProgress] = useState([0, 0]);
  const [error, setError] = useState<unknown>();
  const [isEmpty, setEmpty] = useState(false);
  useEffect(() => {
    const controller = new AbortController();
    collect(target, needsContent, controller.signal, (...progress) => setProgress(progress)).then(
      (matches) => (matches.messages.length ? onDone(matches) : setEmpty(true)),
      setError,
    );
    return () => controller.abort();
  }, [target, needsContent, onDone]);
  return (
    <>
      <div class="dialog-body">
        <progress aria-label="Search progress" max={Math.max(1, target.depth, scanned)} value={scanned} />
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

function extent(target: Target, { messages, isTruncated, unreadable }: Matches): string {
  const total = messages.length;
  if (target.messages) return `${count(total)} selected`;
  if (isFiltered(target.filter)) return `${count(total)} matching`;
  if (unreadable) return `${plural(total, "readable message")} in the queue`;
  if (total === 1) return "the only message in the queue";
  return `${isTruncated ? "the first" : "all"} ${count(total)} messages in the queue`;
}

export function BulkDialog({ target, action }: { target: Target; action: BulkAction }) {
  const [matches, setMatches] = useState<Matches | null>(
    target.messages && { messages: target.messages, isTruncated: false, unreadable: 0 },
  );
  const [running, setRunning] = useState<{ job: Job; plan: Plan }>();
  const total = matches?.messages.length ?? 0;
  const start = (job: Job, verb: string, plan?: Partial<Plan>) => {
    setRunning({ job, plan: { verb, total, ...plan } });
    return "stay" as const;
  };
  const hasCause = target.filter.cause !== "";
  const scope = matches && (
    <>
      <div class="scope">
        <Facts
          items={[
            ["Queue", <Named key="queue" resource={target.queue} />],
            [
              "Cause",
              hasCause && matches.messages[0] && (
                <CauseOf key="cause" message={matches.messages[0]} isGroup />
              ),
            ],
            ["Filter", describe({ ...target.filter, cause: "" })],
            ["Messages", extent(target, matches)],
          ]}
        />
      </div>
      {matches.unreadable > 0 && (
        <Notice tone="warning">
          {plural(matches.unreadable, "message")} could not be decrypted and will be left unchanged.
        </Notice>
      )}
      {matches.isTruncated && (
        <Notice tone="warning">
          One action can handle only the first {count(total)} messages. The queue may contain more.
        </Notice>
      )}
    </>
  );
  return (
    <Dialog title={action.title} isWide={action.isWide && !running}>
      {running ? (
        <JobProgress {...running} />
      ) : matches ? (
        <action.Form queue={target.queue} messages={matches.messages} scope={scope} start={start} />
      ) : (
        <Collecting target={target} needsContent={action.needsContent ?? false} onDone={setMatches} />
      )}
    </Dialog>
  );
}
