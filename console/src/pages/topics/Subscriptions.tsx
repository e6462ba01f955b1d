import { useState } from "preact/hooks";
import { sns } from "../../api/aws";
import { toError } from "../../api/errors";
import type { SubscriptionDetails, TopicDetails } from "../../api/types";
import { NONE, sentence } from "../../lib/format";
import { jsonTokens } from "../../lib/json";
import { ONCE, SLOW_MS, usePoll } from "../../lib/poll";
import { arnOf, parseArn } from "../../lib/resource";
import { visible } from "../../lib/text";
import { Button } from "../../ui/Button";
import { openDialog } from "../../ui/Dialog";
import { ArnLink, Badge, Count } from "../../ui/parts";
import { type Column, Pager, Table } from "../../ui/Table";
import { Text } from "../../ui/Text";
import { notify } from "../../ui/Toasts";
import { DeliveryNote, StatusBadge } from "../functions/delivery";
import { statusOfSubscription } from "../functions/status";
import { EditDialog, editNeeds } from "./EditDialog";
import { UnsubscribeDialog } from "./removal";
import { loadAttributes } from "./requests";

const PAGE_SIZE = 25;

interface Props {
  subscription: SubscriptionDetails;
}

function oneLine(json: string): string {
  const texts = jsonTokens(json)?.map(({ kind, text }) =>
    kind === "plain" ? text.replace(/\n */, text.startsWith(",") ? " " : "") : text,
  );
  return texts?.join("") ?? json;
}

/** The policy is loaded again when the topic's revision changes. An older node reports no revision. */
function FilterPolicy({ subscription, revision }: Props & { revision?: number }) {
  const load = async () => oneLine((await loadAttributes(subscription.arn)).FilterPolicy ?? "");
  const { data, error } = usePoll(load, revision ? ONCE : SLOW_MS, String(revision));
  return (
    <>
      {data && (
        <code>
          <Text value={data} />
        </code>
      )}
      <small class="below">
        on the {subscription.filter_scope === "MessageBody" ? "body" : "attributes"}
        {error && (error.isDenied ? " (you may not read the policy)" : " (the policy could not be loaded)")}
      </small>
    </>
  );
}

function Status({ subscription, isStale }: Props & { isStale: boolean }) {
  const status = statusOfSubscription(subscription);
  return isStale && status.tone === "good" ? <Badge>unknown</Badge> : <StatusBadge status={status} />;
}

function DeadLetterQueue({ subscription }: Props) {
  const { dead_letter_queue: arn, dead_letter_problem: problem } = subscription;
  if (!arn) return <span class="zero">{NONE}</span>;
  return (
    <>
      <ArnLink arn={arn} tab="causes" />{" "}
      {problem && <StatusBadge status={statusOfSubscription({ ...subscription, problem })} />}
    </>
  );
}

async function requestConfirmation(arn: string): Promise<string> {
  const { TopicArn, Protocol, Endpoint } = await loadAttributes(arn);
  await sns(parseArn(arn), "Subscribe", { TopicArn, Protocol, Endpoint });
  return "Requested another confirmation from the endpoint.";
}

function Actions({ subscription }: Props) {
  const { arn, endpoint, problem } = subscription;
  const topic = parseArn(arn);
  return (
    <div class="actions">
      {problem === "unconfirmed" && (
        <Button
          icon="refresh"
          kind="quiet"
          label={`Ask ${visible(endpoint)} to confirm`}
          needs={[arnOf("sns", topic), "sns:GetSubscriptionAttributes", "sns:Subscribe"]}
          onClick={() =>
            requestConfirmation(arn).then(notify, (cause) => notify(sentence(toError(cause).message)))
          }
        />
      )}
      <Button
        icon="edit"
        kind="quiet"
        label={`Edit the subscription of ${visible(endpoint)}`}
        needs={editNeeds(topic)}
        onClick={() => openDialog(<EditDialog subscription={subscription} />)}
      />
      <Button
        icon="trash"
        kind="quiet"
        label={`Unsubscribe ${visible(endpoint)}`}
        needs={[arnOf("sns", topic), "sns:Unsubscribe"]}
        onClick={() => openDialog(<UnsubscribeDialog subscription={subscription} />)}
      />
    </div>
  );
}

export function Subscriptions({ topic, isStale }: { topic: TopicDetails; isStale: boolean }) {
  const { subscriptions, revision } = topic;
  const [chosenPage, setPage] = useState(0);
  const page = Math.min(chosenPage, Math.ceil(subscriptions.length / PAGE_SIZE) - 1);
  const columns: Column<SubscriptionDetails>[] = [
    {
      title: "Endpoint",
      class: "third",
      cell: (row) => (
        <>
          <ArnLink arn={row.endpoint} /> {row.raw && <Badge>raw</Badge>}
          {row.delivery && <DeliveryNote delivery={row.delivery} />}
        </>
      ),
    },
    { title: "Status", cell: (row) => <Status subscription={row} isStale={isStale} /> },
    {
      title: "Filter",
      class: "wide",
      cell: (row) =>
        row.filter_scope ? (
          <FilterPolicy subscription={row} revision={revision} />
        ) : (
          <span class="zero">All messages</span>
        ),
    },
    {
      title: "Dead-letter queue",
      class: "widest",
      cell: (row) => <DeadLetterQueue subscription={row} />,
    },
    {
      title: "Backlog",
      class: "number wide",
      cell: (row) =>
        row.delivery ? <Count value={row.delivery.backlog} /> : <span class="zero">{NONE}</span>,
    },
    {
      title: "Actions",
      class: "select",
      isTitleHidden: true,
      cell: (row) => <Actions subscription={row} />,
    },
  ];
  return (
    <>
      <Table
        label="Subscriptions"
        columns={columns}
        rows={subscriptions.slice(page * PAGE_SIZE, (page + 1) * PAGE_SIZE)}
        rowKey={(row) => row.arn}
      />
      <Pager page={page} size={PAGE_SIZE} total={subscriptions.length} onPage={setPage} />
    </>
  );
}
