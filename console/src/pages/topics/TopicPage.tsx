import { admin } from "../../api/admin";
import { sns } from "../../api/aws";
import { type Outcome, OutcomeCharts, outcomeStats } from "../../charts/outcomes";
import { count, plural } from "../../lib/format";
import { navigate } from "../../lib/navigation";
import { usePoll } from "../../lib/poll";
import { arnOf, isFifo, type Resource } from "../../lib/resource";
import { Button, CopyButton } from "../../ui/Button";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Menu } from "../../ui/Menu";
import { Loaded, Panel } from "../../ui/Panel";
import { Badge, Empty, PageHeader, Stats } from "../../ui/parts";
import { notify } from "../../ui/Toasts";
import { FlowPanel } from "../flow/FlowPanel";
import { flowOfTopic } from "../flow/graph";
import { Problem } from "../problems/Problem";
import { causesIn } from "../problems/steps";
import { Named } from "../queue/destructive";
import { PublishDialog } from "./PublishDialog";
import { SubscribeDialog } from "./SubscribeDialog";
import { Subscriptions } from "./Subscriptions";

const PROBLEMS_SHOWN = 10;
const OUTCOMES: Outcome[] = ["published", "delivered", "filtered", "failed", "dead_letters", "dropped"];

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
    .flatMap(({ arn, dead_letter_queue, diagnosis }) =>
      diagnosis ? [{ ...diagnosis, resource: arn, dead_letter_queue }] : [],
    )
    .sort((a, b) => (b.dropped ?? 0) - (a.dropped ?? 0))
    .slice(0, PROBLEMS_SHOWN);
  const remove = () => openDialog(<DeleteTopicDialog topic={topic} subscriptions={subscriptions?.length} />);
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
            <Button kind="primary" icon="send" onClick={() => openDialog(<PublishDialog topic={topic} />)}>
              Publish message
            </Button>
            <Button icon="plus" onClick={() => openDialog(<SubscribeDialog topic={topic} />)}>
              Subscribe
            </Button>
            <Menu actions={[{ label: "Delete topic", icon: "trash", isDestructive: true, run: remove }]} />
          </>
        )}
      </PageHeader>
      {problems.length > 0 && (
        <Panel title="Problems">
          <ul>
            {problems.map((problem) => (
              <Problem
                key={problem.resource}
                problem={problem}
                steps={causesIn(problem.dead_letter_queue)}
                isOwnPage
              />
            ))}
          </ul>
        </Panel>
      )}
      {source.data?.last_minute && (
        <>
          <Stats items={outcomeStats(OUTCOMES, source.data.last_minute)} />
          <OutcomeCharts shown={OUTCOMES} load={(signal) => admin.topicHistory(topic, signal)} />
        </>
      )}
      {subscriptions && (
        <FlowPanel
          load={(signal) => flowOfTopic(topic, subscriptions, signal)}
          version={subscriptions.map(({ problem }) => problem ?? "none").join()}
        />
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
