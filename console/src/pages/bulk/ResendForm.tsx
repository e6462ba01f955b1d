import type { VNode } from "preact";
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import type { Message } from "../../api/types";
import { FieldError } from "../../lib/fieldError";
import { plural } from "../../lib/format";
import { arnOf, isFifo, resolveQueue } from "../../lib/resource";
import { restoreLineEndings } from "../../lib/text";
import { DialogForm } from "../../ui/Dialog";
import { useForm } from "../../ui/form";
import { notify } from "../../ui/Toasts";
import { DraftFields } from "../messages/DraftFields";
import { mayHaveBeenSent } from "../messages/deduplication";
import { type Draft, draftOf, EMPTY_DRAFT } from "../messages/draft";
import type { FormProps } from "./BulkDialog";
import { checkDestination, sourceOf } from "./destination";
import { JobProgress } from "./JobProgress";
import { BLANK, DeliveryFields, ReplacementFields } from "./ResendFields";
import { type Copy, resendJob, sendCopy } from "./resend";
import { findMissing, type Target } from "./target";

/** Tracks which messages remain to be resent, and checks that nobody has removed them. */
function useOriginals(target: Target, messages: Message[], signal: AbortSignal) {
  const sent = useMemo(() => new Set<Message>(), []);
  const [missing, setMissing] = useState(new Set<Message["Position"]>());
  const unsent = messages.filter((message) => !sent.has(message));
  const present = unsent.filter((message) => !missing.has(message.Position));
  const check = async () => {
    const found = await findMissing(target, present, signal).catch((cause) => {
      throw new Error(`Nothing was sent, because the originals could not be checked. ${cause.message}`);
    });
    if (found.size === 0) return;
    setMissing(missing.union(found));
    throw new Error(
      `Nothing was sent, because ${plural(found.size, "message is", "messages are")} no longer in the queue. ` +
        "A message that someone has redriven would be processed twice.",
    );
  };
  return { sent, hasOriginals: present.length > 0, left: present.length ? present : unsent, check };
}

async function checkDestinations(copies: Copy[]): Promise<void> {
  const queues = new Map(copies.map(({ destination }) => [arnOf("sqs", destination), destination]));
  for (const queue of queues.values()) await checkDestination(queue);
  if (copies.some(({ draft, destination }) => isFifo(destination) && !draft.group))
    throw new FieldError("Destination", "A FIFO queue accepts only messages that have a group ID.");
}

/** One message is edited directly. Several are edited by replacing text in their bodies. */
export function ResendForm({ target, messages, scope, signal }: FormProps) {
  const { queue } = target;
  const single = messages.length === 1 && messages[0]?.Body != null ? messages[0] : undefined;
  const [draft, setDraft] = useState(() => (single ? draftOf(single) : EMPTY_DRAFT));
  const form = useForm(BLANK);
  const [{ find, replacement, destination, isForced, ...values }] = form;
  const { sent, hasOriginals, left, check } = useOriginals(target, messages, signal);
  const deletesOriginals = values.deletesOriginals && hasOriginals;
  // The progress is shown by this component, so that the edit outlives the job.
  const [progress, setProgress] = useState<VNode>();
  useLayoutEffect(
    () => document.querySelector<HTMLElement>("dialog :is(textarea, input, button)")?.focus(),
    [progress],
  );
  const copyOf = (original: Message): Copy => {
    const unedited = draftOf(original);
    const edited: Draft = single
      ? { ...draft, body: restoreLineEndings(unedited.body, draft.body) }
      : { ...unedited, body: find ? unedited.body.split(find).join(replacement) : unedited.body };
    const to = destination.trim() ? resolveQueue(destination, queue) : sourceOf(original, queue);
    return { original, draft: edited, destination: to };
  };
  const only = single && copyOf(single);
  const submit = async () => {
    const copies = left.map(copyOf);
    await checkDestinations(copies);
    await check();
    signal.throwIfAborted();
    // The node's objections to a single message belong next to its fields.
    if (only) await sendCopy(only).then(() => sent.add(only.original));
    const job = resendJob(target, copies, { deletesOriginals, hasOriginals }, sent);
    const plan = { verb: "Resent", total: copies.length, deletesOriginals };
    if (signal.aborted) notify("Resent 1 message. The original was not deleted.");
    setProgress(<JobProgress job={job} plan={plan} onBack={() => setProgress(undefined)} />);
    return "stay";
  };
  const bodyHint =
    only?.draft.body === single?.Body
      ? "The body is unchanged, so it is resent byte for byte."
      : "The body has been edited.";
  return (
    progress ?? (
      <DialogForm
        submit={`Resend ${plural(left.length, left.length < messages.length ? "remaining message" : "message")}`}
        confirmName={deletesOriginals ? queue.name : undefined}
        isDisabled={!hasOriginals && !isForced}
        ifUncertain={only && mayHaveBeenSent(only.destination)}
        onSubmit={submit}
      >
        {scope}
        {only ? (
          <DraftFields
            draft={draft}
            isFifo={isFifo(only.destination)}
            isCopy
            bodyHint={bodyHint}
            onChange={setDraft}
          />
        ) : (
          <ReplacementFields messages={left} form={form} />
        )}
        <DeliveryFields queue={queue} messages={messages} hasOriginals={hasOriginals} form={form} />
      </DialogForm>
    )
  );
}
