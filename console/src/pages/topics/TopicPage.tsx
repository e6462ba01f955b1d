import { admin } from "../../api/admin";
import { sns } from "../../api/aws";
import { count, plural } from "../../lib/format";
import { navigate } from "../../lib/navigation";
import { usePoll } from "../../lib/poll";
import { arnOf, isFifo, type Resource } from "../../lib/resource";
import { Button, CopyButton } from "../../ui/Button";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Loaded, Panel } from "../../ui/Panel";
import { Badge, Empty, PageHeader } from "../../ui/parts";
import { notify } from "../../ui/Toasts";
import { Problem } from "../problems/Problem";
import { Named } from "../queue/destructive";
import { PublishDialog } from "./PublishDialog";
import { SubscribeDialog } from "./SubscribeDialog";
import { Subscriptions } from "./Subscriptions";

const PROBLEMS_SHOWN = 10;

function DeleteTopicDialog({ topic, subscriptions }: { topic: Resource; subscriptions?: number }) {
  const remove = async () => {
    await sns(topic, "DeleteTopic", { TopicArn: arnOf("sns", topic) });
    notify(`Deleted ${topic.name}.`);
    navigate("#/topics");
  };
  return (
    <FormDialog title="Delete the topic" submit="Delete topic" confirmName={topic.name} onSubmit={remove}>
      <p>
        This permanently deletes <Named resource={topic} /> and its{" "}
        {subscriptions === undefined ? "subscriptions" : plural(subscriptions, "subscription")}. The
        subscribed queues and their messages remain.
      </p>
    </FormDialog>
  );
}

export function TopicPage({ topic }: { topic: Resource }) {
  const source = usePoll((signal) => admin.topic(topic, signal));
  const arn = arnOf("sns", topic);
  const subscriptions = source.data?.subscriptions;
  const problems = (subscriptions ?? [])
    .flatMap(({ arn, diagnosis }) => (diagnosis ? [{ arn, diagnosis }] : []))
    .sort((a, b) => (b.diagnosis.dropped ?? 0) - (a.diagnosis.dropped ?? 0))
    .slice(0, PROBLEMS_SHOWN);
  return (
    <>
      <PageHeader
        title={topic.name}
        parent={["Topics", "#/topics"]}
        badges={isFifo(topic) && <Badge>FIFO</Badge>}
        detail={
          <div class="copyable">
            <span class="mono">{arn}</span>
            <CopyButton text={arn} what="ARN" />
          </div>
        }
      >
        {source.error?.status !== 404 && (
          <>
            <Button
              kind="danger"
              onClick={() =>
                openDialog(<DeleteTopicDialog topic={topic} subscriptions={subscriptions?.length} />)
              }
            >
              Delete topic
            </Button>
            <Button icon="plus" onClick={() => openDialog(<SubscribeDialog topic={topic} />)}>
              Subscribe
            </Button>
            <Button kind="primary" icon="send" onClick={() => openDialog(<PublishDialog topic={topic} />)}>
              Publish message
            </Button>
          </>
        )}
      </PageHeader>
      {problems.length > 0 && (
        <Panel title="Problems">
          <ul>
            {problems.map(({ arn, diagnosis }) => (
              <Problem key={arn} resource={arn} diagnosis={diagnosis} isOwnPage />
            ))}
          </ul>
        </Panel>
      )}
      <Panel
        title="Subscriptions"
        note={subscriptions?.length ? count(subscriptions.length) : undefined}
        source={source}
      >
        <Loaded source={source}>
          {(data) =>
            data.subscriptions.length ? (
              <Subscriptions topic={topic} subscriptions={data.subscriptions} />
            ) : (
              <Empty icon="topic" title="No subscriptions">
                Messages are discarded until a queue, function or URL subscribes.
              </Empty>
            )
          }
        </Loaded>
      </Panel>
    </>
  );
}
