import { admin } from "../../api/admin";
import type { TopicDetails } from "../../api/types";
import { type Outcome, OutcomeCharts, outcomeStats } from "../../charts/outcomes";
import { count } from "../../lib/format";
import { isStale, type Polled, usePoll } from "../../lib/poll";
import { arnOf, isFifo, parseArn, type Resource } from "../../lib/resource";
import { Button, CopyButton } from "../../ui/Button";
import { openDialog } from "../../ui/Dialog";
import { type Action, Menu } from "../../ui/Menu";
import { Loaded, Panel, Stale } from "../../ui/Panel";
import { Badge, Empty, PageHeader, Stats } from "../../ui/parts";
import { FlowPanel } from "../flow/FlowPanel";
import { flowOfTopic } from "../flow/graph";
import { Problem } from "../problems/Problem";
import { causesIn, type Step } from "../problems/steps";
import { EditDialog, editNeeds } from "./EditDialog";
import { PublishDialog } from "./PublishDialog";
import { DeleteTopicDialog } from "./removal";
import { SubscribeDialog } from "./SubscribeDialog";
import { Subscriptions } from "./Subscriptions";

const PROBLEMS_SHOWN = 10;
const OUTCOMES: Outcome[] = ["published", "delivered", "filtered", "failed", "dead_letters", "dropped"];

function Problems({ source }: { source: Polled<TopicDetails> }) {
  const worst = (source.data?.subscriptions ?? [])
    .flatMap((subscription) => (subscription.diagnosis ? [{ subscription, ...subscription.diagnosis }] : []))
    .sort((a, b) => (b.dropped ?? 0) - (a.dropped ?? 0))
    .slice(0, PROBLEMS_SHOWN);
  if (worst.length === 0) return null;
  return (
    <Panel title="Problems" source={source}>
      <ul>
        {worst.map(({ subscription, ...diagnosis }) => {
          const { arn, endpoint, dead_letter_queue: target, dead_letter_problem: problem } = subscription;
          const edit: Step = {
            label:
              target || subscription.problem === "forbidden"
                ? "Edit the subscription"
                : "Add a dead-letter queue",
            icon: "edit",
            needs: editNeeds(parseArn(arn)),
            dialog: <EditDialog subscription={subscription} />,
          };
          const steps = [...causesIn(problem ? null : target), edit];
          return <Problem key={arn} problem={{ ...diagnosis, resource: endpoint }} steps={steps} />;
        })}
      </ul>
    </Panel>
  );
}

export function TopicPage({ topic }: { topic: Resource }) {
  const source = usePoll((signal) => admin.topic(topic, signal));
  const arn = arnOf("sns", topic);
  const subscriptions = source.data?.subscriptions;
  const remove: Action = {
    label: "Delete topic",
    icon: "trash",
    isDestructive: true,
    needs: [arn, "sns:DeleteTopic"],
    run: () => openDialog(<DeleteTopicDialog topic={topic} />),
  };
  return (
    <>
      <PageHeader
        title={topic.name}
        parent={["Topics", "#/topics"]}
        badges={
          <>
            {isFifo(topic) && <Badge>FIFO</Badge>}
            <Stale source={source} />
          </>
        }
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
              kind="primary"
              icon="send"
              needs={[arn, "sns:Publish"]}
              onClick={() => openDialog(<PublishDialog topic={topic} />)}
            >
              Publish message
            </Button>
            <Button
              icon="plus"
              needs={[arn, "sns:Subscribe"]}
              onClick={() => openDialog(<SubscribeDialog topic={topic} />)}
            >
              Subscribe
            </Button>
            <Menu actions={[remove]} />
          </>
        )}
      </PageHeader>
      <Problems source={source} />
      {source.data?.last_minute && (
        <>
          <div class={isStale(source) ? "stale" : undefined}>
            <Stats items={outcomeStats(OUTCOMES, source.data.last_minute)} />
          </div>
          <OutcomeCharts shown={OUTCOMES} load={(signal) => admin.topicHistory(topic, signal)} />
        </>
      )}
      {subscriptions && (
        <FlowPanel
          load={(signal) => flowOfTopic(topic, signal)}
          version={[
            source.data?.revision,
            ...subscriptions.flatMap((it) => [it.problem, it.dead_letter_problem]),
          ].join()}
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
              <Subscriptions topic={data} isStale={isStale(source)} />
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
