import { useMemo, useState } from "preact/hooks";
import type { Message } from "../../api/types";
import { unwrapEnvelope } from "../../lib/envelope";
import { bytes, dateTime } from "../../lib/format";
import { CopyButton } from "../../ui/Button";
import { Code } from "../../ui/Code";
import { Segments } from "../../ui/form";
import { ArnLink, Badge, type Fact, Facts } from "../../ui/parts";
import { Text } from "../../ui/Text";
import { CauseOf } from "../causes/Cause";

type View = "formatted" | "envelope" | "raw";

const LABELS: Record<string, string> = {
  SenderId: "Sender",
  MessageGroupId: "Group",
  MessageDeduplicationId: "Deduplication ID",
  SequenceNumber: "Sequence number",
  AWSTraceHeader: "Trace header",
};

function systemFacts(message: Message): Fact[] {
  const {
    SentTimestamp,
    ApproximateFirstReceiveTimestamp,
    ApproximateReceiveCount,
    DeadLetterQueueSourceArn,
    ...others
  } = message.Attributes;
  const time = (ms?: string | number | null) => Number(ms) > 0 && dateTime(Number(ms));
  return [
    [
      "Message ID",
      <span key="id" class="mono">
        {message.MessageId}
      </span>,
    ],
    ["Sent", time(SentTimestamp)],
    ["First received", time(ApproximateFirstReceiveTimestamp)],
    ["Receives", ApproximateReceiveCount ?? "0"],
    ["Visible at", time(message.VisibleAt)],
    ["Failed", time(message.Cause?.FailedAt)],
    ["Source queue", DeadLetterQueueSourceArn && <ArnLink key="source" arn={DeadLetterQueueSourceArn} />],
    ...Object.entries(others).map(([name, value]): Fact => [LABELS[name] ?? name, value]),
  ];
}

export function MessageDetails({ message }: { message: Message }) {
  const [view, setView] = useState<View>("formatted");
  const body = message.Body ?? message.BodyBase64 ?? "";
  const envelope = useMemo(() => unwrapEnvelope(body), [body]);
  const size = useMemo(
    () => (message.Body == null ? atob(body).length : new Blob([body]).size),
    [body, message.Body],
  );
  const shown = view === "formatted" && envelope ? envelope.message : body;
  const views: [View, string][] = envelope
    ? [
        ["formatted", "Message"],
        ["envelope", "SNS envelope"],
        ["raw", "Raw"],
      ]
    : [
        ["formatted", "Formatted"],
        ["raw", "Raw"],
      ];
  const attributes = Object.entries(message.MessageAttributes ?? {}).map(
    ([name, attribute]): Fact => [
      name,
      <>
        <Text value={attribute.StringValue ?? attribute.BinaryValue ?? ""} />{" "}
        <small>
          <Text value={attribute.DataType} />
        </small>
      </>,
    ],
  );
  return (
    <div class="message-details">
      {message.Cause && (
        <section class="message-cause" aria-label="Cause">
          <CauseOf message={message} />
        </section>
      )}
      <div class="stack tight">
        <div class="actions">
          <Segments label="Body view" options={views} value={view} onChange={setView} />
          {message.Body == null && <Badge>binary, shown as base64</Badge>}
          <small class="end">{bytes(size)}</small>
          <CopyButton text={shown} what="body" />
        </div>
        <Code text={shown} label="Message body" isRaw={view === "raw"} />
      </div>
      <div class="stack tight">
        <Facts items={systemFacts(message)} />
        {attributes.length > 0 && (
          <>
            <p class="caption">Message attributes</p>
            <Facts items={attributes} />
          </>
        )}
        {envelope && (
          <>
            <p class="caption">SNS notification</p>
            <Facts
              items={[
                ["Topic", <ArnLink key="topic" arn={envelope.topicArn} />],
                ["Subject", envelope.subject],
                ...envelope.attributes,
              ]}
            />
          </>
        )}
      </div>
    </div>
  );
}
