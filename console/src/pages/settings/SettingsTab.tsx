import type { QueueSummary } from "../../api/types";
import { bytes, dateTime, duration } from "../../lib/format";
import { type Polled, SLOW_MS, usePoll } from "../../lib/poll";
import { arnOf, isFifo, type Resource } from "../../lib/resource";
import { Code } from "../../ui/Code";
import { Loaded, Panel } from "../../ui/Panel";
import { ArnLink, Facts } from "../../ui/parts";
import { ControlsPanel } from "../controls/ControlsPanel";
import { EditButton, loadAttributes } from "./AttributeEditor";
import { type Attributes, parseAllowPolicy, parseRedrivePolicy } from "./attributes";
import { AllowPolicyForm, AttributesForm, PolicyForm, RedrivePolicyForm } from "./forms";
import { TagsPanel } from "./TagsPanel";

interface Props {
  queue: Resource;
  attributes: Attributes;
}

function AttributeFacts({ queue, attributes }: Props) {
  const seconds = (name: string) => duration(Number(attributes[name]));

  return (
    <Facts
      items={[
        ["Visibility timeout", seconds("VisibilityTimeout")],
        ["Retention period", seconds("MessageRetentionPeriod")],
        ["Delivery delay", seconds("DelaySeconds")],
        ["Receive wait time", seconds("ReceiveMessageWaitTimeSeconds")],
        ["Maximum message size", bytes(Number(attributes.MaximumMessageSize))],
        [
          "Content-based deduplication",
          isFifo(queue) && (attributes.ContentBasedDeduplication === "true" ? "On" : "Off"),
        ],
        ["Deduplication scope", attributes.DeduplicationScope],
        ["Throughput limit", attributes.FifoThroughputLimit],
        ["KMS key", attributes.KmsMasterKeyId],

        ["Created", dateTime(Number(attributes.CreatedTimestamp) * 1000)],
        ["Last changed", dateTime(Number(attributes.LastModifiedTimestamp) * 1000)],
      ]}
    />
  );
}

function RedriveFacts({ queue, attributes }: Props) {
  const { target, receives } = parseRedrivePolicy(attributes.RedrivePolicy);
  if (!target)
    return (
      <p class="panel-body muted">
        The queue has no dead-letter queue, so a failing message is retried until it expires.
      </p>
    );
  return (
    <Facts
      items={[
        ["Dead-letter queue", <ArnLink key="target" arn={arnOf("sqs", { ...queue, name: target })} />],
        ["Maximum receives", receives],
      ]}
    />
  );
}

function AccessPolicy({ attributes }: Props) {
  return (
    <div class="panel-body">
      {attributes.Policy ? (
        <Code label="Access policy document" text={attributes.Policy} />
      ) : (
        <p class="muted">The queue has no policy, so only identity policies grant access to it.</p>
      )}
    </div>
  );
}

function AllowedSources({ attributes }: Props) {
  const { permission, sources } = parseAllowPolicy(attributes.RedriveAllowPolicy);
  const who =
    { allowAll: "Any queue", denyAll: "No queue" }[permission] ?? `Only ${sources.replaceAll("\n", ", ")}`;
  return <p class="panel-body muted">{who} may use this queue as a dead-letter queue.</p>;
}

const POLICIES = [
  { title: "Redrive policy", View: RedriveFacts, Form: RedrivePolicyForm },
  { title: "Access policy", View: AccessPolicy, Form: PolicyForm, isWide: true },
  { title: "Redrive allow policy", View: AllowedSources, Form: AllowPolicyForm },
];

export function SettingsTab({ queue, summary }: { queue: Resource; summary: Polled<QueueSummary> }) {
  // The node audits each of these requests.
  const source = usePoll(() => loadAttributes(queue), SLOW_MS);
  const attributes = source.data;
  return (
    <div class="split">
      <div class="stack">
        <Panel
          title="Attributes"
          source={source}
          actions={attributes && <EditButton queue={queue} what="attributes" Form={AttributesForm} />}
        >
          <Loaded source={source}>{(data) => <AttributeFacts queue={queue} attributes={data} />}</Loaded>
        </Panel>
        <TagsPanel queue={queue} />
      </div>
      <div class="stack">
        {summary.data && <ControlsPanel queue={summary.data} source={summary} />}
        {attributes &&
          POLICIES.map(({ title, View, ...editor }) => (
            <Panel
              key={title}
              title={title}
              source={source}
              actions={<EditButton queue={queue} what={title.toLowerCase()} {...editor} />}
            >
              <View queue={queue} attributes={attributes} />
            </Panel>
          ))}
      </div>
    </div>
  );
}
