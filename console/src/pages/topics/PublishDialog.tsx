import { useEffect, useRef, useState } from "preact/hooks";
import { admin } from "../../api/admin";
import { sns, textOf } from "../../api/aws";
import type { Query } from "../../api/sigv4";
import type { TopicMatches } from "../../api/types";
import { count, plural } from "../../lib/format";
import { arnOf, isFifo, type Resource } from "../../lib/resource";
import { Button } from "../../ui/Button";
import { ErrorNotice, FormDialog } from "../../ui/Dialog";
import { Field } from "../../ui/form";
import { ArnLink, Badge, Notice } from "../../ui/parts";
import { DraftFields } from "../messages/DraftFields";
import { attributesOf, type Draft, EMPTY_DRAFT, groupingOf, MAYBE_DUPLICATE } from "../messages/draft";

const MATCHES_SHOWN = 100;

interface Outcome {
  messageId?: string;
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

function Matches({ matches: { subscriptions } }: { matches: TopicMatches }) {
  const sorted = subscriptions.toSorted((a, b) => Number(b.matches) - Number(a.matches));
  return (
    <div>
      <p class="caption">
        The message matches {count(sorted.filter((row) => row.matches).length)} of{" "}
        {plural(sorted.length, "subscription")}.
      </p>
      <ul class="matches" aria-label="Matches">
        {sorted.slice(0, MATCHES_SHOWN).map(({ arn, endpoint, matches }) => (
          <li key={arn}>
            <ArnLink arn={endpoint} />
            <Badge tone={matches ? "good" : undefined}>{matches ? "matches" : "filtered out"}</Badge>
          </li>
        ))}
      </ul>
    </div>
  );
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
    const xml = await sns(topic, "Publish", {
      TopicArn: arnOf("sns", topic),
      Message: draft.body,
      Subject: subject || undefined,
      ...groupingOf(draft, isFifo(topic)),
      ...attributeParameters(draft),
    });
    setOutcome({ messageId: textOf(xml, "MessageId"), ...(await match()) });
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
      onSubmit={publish}
      extra={<Button onClick={() => match().then(setOutcome)}>Check matches only</Button>}
    >
      <DraftFields draft={draft} isFifo={isFifo(topic)} onChange={edit} />
      <Field label="Subject" placeholder="None" value={subject} onChange={setSubject} />
      <div ref={result} class="stack tight" role="status">
        {outcome?.messageId && draft.deduplicationId && <Notice tone="info">{MAYBE_DUPLICATE}</Notice>}
        {outcome?.messageId && !draft.deduplicationId && (
          <Notice tone="good">
            Published the message <span class="mono">{outcome.messageId}</span>.
          </Notice>
        )}
        {outcome?.matches && <Matches matches={outcome.matches} />}
        <ErrorNotice error={outcome?.error} />
      </div>
    </FormDialog>
  );
}
