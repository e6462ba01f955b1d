import type { VNode } from "preact";
import { onQueue } from "../../api/aws";
import type { QueueSummary } from "../../api/types";
import { bytes, dateTime, duration } from "../../lib/format";
import { ONCE, usePoll } from "../../lib/poll";
import { arnOf, isFifo, type Resource } from "../../lib/resource";
import { Button } from "../../ui/Button";
import { Code } from "../../ui/Code";
import { openDialog } from "../../ui/Dialog";
import { Loaded, Panel } from "../../ui/Panel";
import { ArnLink, Facts } from "../../ui/parts";
import { ControlsPanel } from "../controls/ControlsPanel";
import { type Attributes, parseRedrivePolicy } from "./attributes";
import { AttributesDialog, DocumentDialog, type Props, RedrivePolicyDialog } from "./dialogs";
import { TagsPanel } from "./TagsPanel";

const DOCUMENTS = [
  {
    name: "Policy",
    label: "Access policy",
    absent: "The queue has no policy, so only identity policies grant access to it.",
  },
  {
    name: "RedriveAllowPolicy",
    label: "Redrive allow policy",
    absent: "Any queue may use this queue as its dead-letter queue.",
  },
];

function editButton(what: string, dialog: VNode) {
  return (
    <Button icon="edit" label={`Edit the ${what.toLowerCase()}`} onClick={() => openDialog(dialog)}>
      Edit
    </Button>
  );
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

export function SettingsTab({ queue, summary }: { queue: Resource; summary?: QueueSummary }) {
  const load = () =>
    onQueue<{ Attributes: Attributes }>(queue, "GetQueueAttributes", { AttributeNames: ["All"] });
  const source = usePoll(async () => ({ queue, attributes: (await load()).Attributes }), ONCE);
  const props = source.data;
  return (
    <div class="split">
      <div class="stack">
        <Panel
          title="Attributes"
          source={source}
          actions={props && editButton("attributes", <AttributesDialog {...props} />)}
        >
          <Loaded source={source}>{(data) => <AttributeFacts {...data} />}</Loaded>
        </Panel>
        <TagsPanel queue={queue} />
      </div>
      {props && (
        <div class="stack">
          {summary && <ControlsPanel queue={summary} />}
          <Panel
            title="Redrive policy"
            actions={editButton("redrive policy", <RedrivePolicyDialog {...props} />)}
          >
            <RedriveFacts {...props} />
          </Panel>
          {DOCUMENTS.map(({ name, label, absent }) => (
            <Panel
              key={name}
              title={label}
              actions={editButton(label, <DocumentDialog {...props} name={name} label={label} />)}
            >
              <div class="panel-body">
                {props.attributes[name] ? (
                  <Code label={`${label} document`} text={props.attributes[name]} />
                ) : (
                  <p class="muted">{absent}</p>
                )}
              </div>
            </Panel>
          ))}
        </div>
      )}
    </div>
  );
}
