import { useEffect, useRef, useState } from "preact/hooks";
import { admin } from "../../api/admin";
import { sns, textOf } from "../../api/aws";
import { toError } from "../../api/errors";
import type { Query } from "../../api/sigv4";
import type { TopicMatches } from "../../api/types";
import { FieldError } from "../../lib/fieldError";
import { arnOf, isFifo, type Resource } from "../../lib/resource";
import { Button } from "../../ui/Button";
import { ErrorNotice, FormDialog } from "../../ui/Dialog";
import { Field } from "../../ui/form";
import { Notice } from "../../ui/parts";
import { DraftFields } from "../messages/DraftFields";
import { mayHaveBeenSent, sendNew } from "../messages/deduplication";
import { attributesOf, type Draft, EMPTY_DRAFT } from "../messages/draft";
import { Matches } from "./Matches";

const FIELD_ERRORS = new Map([
  [
    "Invalid parameter: Subject",
    new FieldError("Subject", "Use at most 100 characters, and no control characters."),
  ],
  [
    "Invalid parameter: Message too long",
    new FieldError("Body", "The message is larger than the topic allows."),
  ],
]);

interface Outcome {
  messageId?: string;
  caveat?: string;
  matches?: TopicMatches;
  error?: unknown;
}

function attributeParameters(draft: Draft): Query {
  const entries = Object.entries(attributesOf(draft)).flatMap(([name, attribute], index) => {
    const prefix = `MessageAttributes.entry.${index + 1}`;
    return [
      [`${prefix}.Name`, name],
      ...Object.entries(attribute).map(([key, value]) => [`${prefix}.Value.${key}`, value]),
    ];
  });
  return Object.fromEntries(entries);
}

export function PublishDialog({ topic }: { topic: Resource }) {
  const [draft, setDraft] = useState(EMPTY_DRAFT);
  const [subject, setSubject] = useState("");
  const [outcome, setOutcome] = useState<Outcome>();
  const result = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (outcome) result.current?.scrollIntoView({ block: "nearest" });
  }, [outcome]);
  const match = async (): Promise<Outcome> => {
    try {
      return { matches: await admin.match(topic, draft.body, attributesOf(draft)) };
    } catch (error) {
      return { error };
    }
  };
  const publish = async () => {
    setOutcome(undefined);
    const input = {
      TopicArn: arnOf("sns", topic),
      Message: draft.body,
      Subject: subject || undefined,
      MessageGroupId: draft.group || undefined,
      ...attributeParameters(draft),
    };
    const { reply, caveat } = await sendNew(topic, { ...draft, ...input }, (id) =>
      sns(topic, "Publish", { ...input, MessageDeduplicationId: id }),
    ).catch((cause) => Promise.reject(FIELD_ERRORS.get(toError(cause).message) ?? cause));
    setOutcome({ messageId: textOf(reply, "MessageId"), caveat, ...(await match()) });
    return "stay";
  };
  const edit = (next: Draft) => {
    setDraft(next);
    setOutcome(undefined);
  };
  return (
    <FormDialog
      title={`Publish to ${topic.name}`}
      submit="Publish"
      cancel="Close"
      isWide
      ifUncertain={mayHaveBeenSent(topic).replace("sent", "published")}
      onSubmit={publish}
      extra={<Button onClick={() => match().then(setOutcome)}>Check matches only</Button>}
    >
      <DraftFields draft={draft} isFifo={isFifo(topic)} onChange={edit} />
      <Field label="Subject" placeholder="None" value={subject} onChange={setSubject} />
      <div ref={result} class="stack tight" role="status">
        {outcome?.caveat && <Notice tone="info">{outcome.caveat}</Notice>}
        {outcome?.messageId && !outcome.caveat && (
          <Notice tone="good">
            Published the message <span class="mono">{outcome.messageId}</span>.
          </Notice>
        )}
        {outcome?.matches && <Matches subscriptions={outcome.matches.subscriptions} />}
        <ErrorNotice error={outcome?.error} />
      </div>
    </FormDialog>
  );
}
