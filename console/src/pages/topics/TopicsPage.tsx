import { admin } from "../../api/admin";
import { sns, snsAttributes } from "../../api/aws";
import type { TopicSummary } from "../../api/types";
import { FieldError } from "../../lib/fieldError";
import { count, plural } from "../../lib/format";
import { navigate, replaceRoute } from "../../lib/navigation";
import { FAST_MS, isStale, SLOW_MS, usePoll } from "../../lib/poll";
import { arnOf, parseArn, scopeLabel } from "../../lib/resource";
import { href, type Params, topicHref } from "../../lib/routes";
import { Button } from "../../ui/Button";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Check, Field, SearchBox, useForm } from "../../ui/form";
import { Loaded, Stale } from "../../ui/Panel";
import { Badge, Count, Empty, PageHeader, Rate } from "../../ui/parts";
import { type Column, Pager, Table } from "../../ui/Table";
import { notify } from "../../ui/Toasts";
import { refuseExisting } from "../queues/existing";
import { toCreate, useScopeFields, withFifoSuffix } from "../queues/scope";

const PAGE_SIZE = 50;
const REQUESTS_MAX = 100;

function CreateTopicDialog() {
  const [values, bind] = useForm({ name: "", isFifo: false });
  const [readScope, scopeFields] = useScopeFields();
  const isFifo = values.isFifo || values.name.trim().endsWith(".fifo");
  const create = async () => {
    const topic = { ...readScope(), name: withFifoSuffix(values.name, isFifo) };
    if (topic.name.length > 256 || !/^[\w-]+(\.fifo)?$/.test(topic.name))
      throw new FieldError("Name", "Use up to 256 letters, digits, hyphens and underscores.");
    const lookup = sns(topic, "GetTopicAttributes", { TopicArn: arnOf("sns", topic) });
    await refuseExisting("topic", topic.name, lookup);
    await sns(topic, "CreateTopic", {
      Name: topic.name,
      ...snsAttributes({ FifoTopic: isFifo ? "true" : "" }),
    });
    notify(`The topic ${topic.name} is ready.`);
    navigate(topicHref(topic));
  };
  return (
    <FormDialog title="Create a topic" submit="Create topic" onSubmit={create}>
      <Field
        label="Name"
        required
        hint="Up to 256 letters, digits, hyphens and underscores."
        {...bind("name")}
      />
      <Check
        label="FIFO topic"
        hint="Keeps each group's messages in order. The suffix .fifo is added to the name."
        {...bind("isFifo")}
        value={isFifo}
      />
      <details>
        <summary>More settings</summary>
        {scopeFields}
      </details>
    </FormDialog>
  );
}

/** The node cannot search topics, so they are loaded together and filtered here. */
async function loadTopics(signal: AbortSignal) {
  const topics: TopicSummary[] = [];
  let after: string | null = null;
  let requests = 0;
  do {
    const page = await admin.topics(after, signal);
    topics.push(...page.topics);
    after = page.next ?? null;
  } while (after && ++requests < REQUESTS_MAX);
  return { topics, requests, isTruncated: after !== null };
}

const columnsOf = (isStale: boolean): Column<TopicSummary>[] => [
  {
    title: "Topic",
    class: "lead",
    cell: ({ arn }) => (
      <>
        <a class="name" href={topicHref(parseArn(arn))}>
          {parseArn(arn).name}
        </a>{" "}
        <small>{scopeLabel(parseArn(arn))}</small>
      </>
    ),
  },
  {
    title: "Status",
    cell: ({ failing_subscriptions: failing, dropped }) => {
      const problems = [dropped && `${count(dropped)} dropped`, failing && `${count(failing)} failing`];
      const text = problems.filter(Boolean).join(", ");
      return text ? (
        <Badge tone="critical">{text}</Badge>
      ) : (
        <span class="zero">{isStale ? "Unknown" : "OK"}</span>
      );
    },
  },
  { title: "Subscriptions", class: "number", cell: (topic) => <Count value={topic.subscriptions} /> },
  {
    title: "Published/s",
    class: "number wide",
    cell: ({ last_minute }) => <Rate lastMinute={last_minute?.published} />,
  },
  {
    title: "Delivered/s",
    class: "number wide",
    cell: ({ last_minute }) => <Rate lastMinute={last_minute?.delivered} />,
  },
  {
    title: "Filtered/s",
    class: "number widest",
    cell: ({ last_minute }) => <Rate lastMinute={last_minute?.filtered} />,
  },
  {
    title: "Failed/s",
    class: "number wide",
    cell: ({ last_minute }) => <Rate lastMinute={last_minute?.failed} />,
  },
];

const urgency = (topic: TopicSummary) => (topic.dropped ? 2 : Math.sign(topic.failing_subscriptions));

export function TopicsPage({ params }: { params: Params }) {
  const source = usePoll(loadTopics, (data) => Math.max(FAST_MS, SLOW_MS * (data?.requests ?? 0)));
  const search = (params.search ?? "").trim().toLowerCase();
  const page = Math.max(0, (Number.parseInt(params.page ?? "", 10) || 1) - 1);
  const matches = (source.data?.topics ?? [])
    .filter(({ arn }) => parseArn(arn).name.toLowerCase().includes(search))
    .sort((a, b) => urgency(b) - urgency(a));
  return (
    <>
      <PageHeader title="Topics" badges={<Stale source={source} />}>
        <Button
          kind="primary"
          icon="plus"
          needs={toCreate("sns", "CreateTopic")}
          onClick={() => openDialog(<CreateTopicDialog />)}
        >
          Create topic
        </Button>
      </PageHeader>
      <div class={isStale(source) ? "panel stale" : "panel"}>
        <div class="toolbar">
          <SearchBox
            label="Search topics"
            value={params.search ?? ""}
            onChange={(search) => replaceRoute(href("topics", { search }))}
          />
          {source.data && (
            <span class="muted end">
              {plural(matches.length, "topic")}
              {source.data.isTruncated && ` among the first ${count(source.data.topics.length)}`}
            </span>
          )}
        </div>
        <Loaded source={source}>
          {() =>
            matches.length ? (
              <Table
                label="Topics"
                columns={columnsOf(isStale(source))}
                rows={matches.slice(page * PAGE_SIZE, (page + 1) * PAGE_SIZE)}
                rowKey={(topic) => topic.arn}
              />
            ) : search ? (
              <Empty icon="search" title="No topic matches" />
            ) : (
              <Empty icon="topic" title="No topics yet">
                A topic copies each message to the queues, functions and URLs that subscribe to it.
              </Empty>
            )
          }
        </Loaded>
        <Pager
          page={page}
          size={PAGE_SIZE}
          total={matches.length}
          onPage={(next) => replaceRoute(href("topics", { search: params.search, page: String(next + 1) }))}
        />
      </div>
    </>
  );
}
