import { useState } from "preact/hooks";
import { sns, textOf } from "../../api/aws";
import type { SubscriptionDetails } from "../../api/types";
import { NONE } from "../../lib/format";
import { jsonTokens } from "../../lib/json";
import { ONCE, usePoll } from "../../lib/poll";
import type { Resource } from "../../lib/resource";
import { visible } from "../../lib/text";
import { Button } from "../../ui/Button";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { ArnLink, Badge, Count } from "../../ui/parts";
import { type Column, Pager, Table } from "../../ui/Table";
import { Text } from "../../ui/Text";
import { notify } from "../../ui/Toasts";
import { DeliveryNote, StatusBadge } from "../functions/delivery";
import { statusOfSubscription } from "../functions/status";
import { Named } from "../queue/destructive";

const PAGE_SIZE = 25;

interface Props {
  topic: Resource;
  subscription: SubscriptionDetails;
}

function FilterPolicy({ topic, subscription }: Props) {
  const { data, error } = usePoll(async () => {
    const xml = await sns(topic, "GetSubscriptionAttributes", { SubscriptionArn: subscription.arn });
    const entry = [...xml.querySelectorAll("entry")].find((entry) => textOf(entry, "key") === "FilterPolicy");
    const policy = entry ? textOf(entry, "value") : "";
    return (
      jsonTokens(policy)
        ?.map(({ kind, text }) =>
          kind === "plain" ? text.replace(/\n */, text.startsWith(",") ? " " : "") : text,
        )
        .join("") ?? policy
    );
  }, ONCE);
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

function UnsubscribeDialog({ topic, subscription }: Props) {
  const remove = async () => {
    await sns(topic, "Unsubscribe", { SubscriptionArn: subscription.arn });
    notify("Removed the subscription.");
  };
  return (
    <FormDialog
      title="Remove the subscription"
      submit="Unsubscribe"
      confirmName={topic.name}
      onSubmit={remove}
    >
      <p>
        <b>
          <Text value={subscription.endpoint} />
        </b>{" "}
        will no longer receive the messages of <Named resource={topic} />.
        {Boolean(subscription.delivery?.backlog) && " Messages in its backlog will not be delivered."}
      </p>
    </FormDialog>
  );
}

export function Subscriptions({
  topic,
  subscriptions,
}: {
  topic: Resource;
  subscriptions: SubscriptionDetails[];
}) {
  const [page, setPage] = useState(0);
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
    { title: "Status", cell: (row) => <StatusBadge status={statusOfSubscription(row)} /> },
    {
      title: "Filter",
      class: "wide",
      cell: (row) =>
        row.filter_scope ? (
          <FilterPolicy topic={topic} subscription={row} />
        ) : (
          <span class="zero">All messages</span>
        ),
    },
    {
      title: "Dead-letter queue",
      class: "widest",
      cell: (row) =>
        row.dead_letter_queue ? (
          <ArnLink arn={row.dead_letter_queue} tab="causes" />
        ) : (
          <span class="zero">{NONE}</span>
        ),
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
      cell: (row) => (
        <Button
          icon="trash"
          kind="quiet"
          label={`Unsubscribe ${visible(row.endpoint)}`}
          onClick={() => openDialog(<UnsubscribeDialog topic={topic} subscription={row} />)}
        />
      ),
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
