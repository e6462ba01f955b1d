// Finds the resources before and after a queue, a topic or a function.
import { admin } from "../../api/admin";
import { toError } from "../../api/errors";
import type { QueueLinks, QueueSummary, SubscriptionDetails, TriggerDetails } from "../../api/types";
import { count, plural } from "../../lib/format";
import { arnOf, functionName, parseArn, type Resource } from "../../lib/resource";
import { functionHref, queueHref, topicHref } from "../../lib/routes";
import type { IconName } from "../../ui/Icon";
import type { Tone } from "../../ui/parts";
import { type Status, statusOfDelivery, statusOfSubscription } from "../functions/status";

/** Each branch costs a few requests, and a taller drawing would be harder to read than the page's table. */
const BRANCHES_MAX = 5;
const MISSING = "Queue does not exist";

export interface FlowNode {
  icon: IconName;
  name: string;
  detail: string;
  href?: string;
  /** Colors a resource that has a problem. */
  tone?: Tone;
  /** Whether only dead letters pass between this node and the one that is nearer to the subject. */
  isFailurePath?: boolean;
  /** The next nodes on the way from the subject. */
  branches?: FlowNode[];
}

export interface Flow {
  before: FlowNode[];
  subject: FlowNode;
  after: FlowNode[];
}

async function fewOf<T>(items: T[], toNode: (item: T) => FlowNode | Promise<FlowNode>): Promise<FlowNode[]> {
  const nodes = await Promise.all(items.slice(0, BRANCHES_MAX).map(toNode));
  const rest = items.length - nodes.length;
  return rest ? [...nodes, { icon: "more", name: `${count(rest)} more`, detail: "Not shown" }] : nodes;
}

const distinct = (arns: (string | null | undefined)[]) => [...new Set(arns.flatMap((arn) => arn ?? []))];

/** A neighbor that the user may not see is drawn without its details. */
const optional = <T>(request: Promise<T>) => request.catch(() => null);

function withStatus(node: FlowNode, { label, tone }: Status): FlowNode {
  return tone === "good" || node.detail === MISSING
    ? node
    : { ...node, tone, detail: `${node.detail} · ${label}` };
}

function topicNode(arn: string): FlowNode {
  const topic = parseArn(arn);
  return { icon: "topic", name: topic.name, detail: "Topic", href: topicHref(topic) };
}

/** Draws the topics that a queue subscribes to, with any problem of that subscription. */
function topicNodes(links: QueueLinks | null, signal: AbortSignal): Promise<FlowNode[]> {
  return fewOf(links?.subscriptions ?? [], async ({ arn, topic }) => {
    const details = await optional(admin.topic(parseArn(topic), signal));
    const subscription = details?.subscriptions.find((it) => it.arn === arn);
    return subscription ? withStatus(topicNode(topic), statusOfSubscription(subscription)) : topicNode(topic);
  });
}

function functionNode(arn: string): FlowNode {
  const name = functionName(arn);
  return { icon: "function", name, detail: "Function", href: functionHref(name) };
}

/** Draws a queue with its state. A queue whose state is unknown never looks healthy. */
async function withQueue(
  node: FlowNode,
  arn: string,
  signal: AbortSignal,
  draw: (queue: QueueSummary) => FlowNode | Promise<FlowNode>,
): Promise<FlowNode> {
  try {
    return await draw(await admin.queue(parseArn(arn), signal));
  } catch (cause) {
    const { status, isDenied } = toError(cause);
    if (status === 404) return { ...node, href: undefined, tone: "critical", detail: MISSING };
    return { ...node, tone: isDenied ? undefined : "warning", detail: "Queue · status unknown" };
  }
}

function queueNode(arn: string, signal: AbortSignal): Promise<FlowNode> {
  const queue = parseArn(arn);
  const node: FlowNode = { icon: "queue", name: queue.name, detail: "Queue", href: queueHref(queue) };
  return withQueue(node, arn, signal, ({ problems: [worst] = [] }) =>
    worst ? withStatus(node, { label: worst.title, tone: worst.severity }) : node,
  );
}

/** Only a peek could tell whose dead letters a shared queue holds, so they are charged to none of its sources. */
function deadLetterNode(arn: string, signal: AbortSignal): Promise<FlowNode> {
  const queue = parseArn(arn);
  const node: FlowNode = {
    icon: "inbox",
    name: queue.name,
    detail: "Dead-letter queue",
    href: queueHref(queue),
    isFailurePath: true,
  };
  return withQueue(node, arn, signal, async ({ visible }) => {
    if (!visible) return node;
    const links = await admin.links(queue, signal);
    const sources = links.dead_letter_sources.length + (links.dead_letter_subscriptions?.length ?? 0);
    const href = queueHref(queue, "causes");
    return sources > 1
      ? { ...node, href, detail: `Shared by ${count(sources)} sources` }
      : { ...node, href, detail: plural(visible, "dead letter"), tone: "warning" };
  });
}

function deadLetterNodes(arns: (string | null | undefined)[], signal: AbortSignal): Promise<FlowNode[]> {
  return fewOf(distinct(arns), (arn) => deadLetterNode(arn, signal));
}

async function consumersOf(links: QueueLinks, signal: AbortSignal): Promise<FlowNode[]> {
  const branches = await deadLetterNodes([links.dead_letter_queue], signal);
  if (links.mappings.length === 0)
    return branches.length ? [{ icon: "client", name: "Consumers", detail: "SQS clients", branches }] : [];
  return fewOf(links.mappings, (mapping) => ({
    ...withStatus(functionNode(mapping.function), statusOfDelivery(mapping.delivery)),
    branches,
  }));
}

export async function flowOfQueue(queue: Resource, signal: AbortSignal): Promise<Flow> {
  const links = await admin.links(queue, signal);
  const failingTopics = distinct((links.dead_letter_subscriptions ?? []).map(({ topic }) => topic));
  const [topics, sources, after] = await Promise.all([
    topicNodes(links, signal),
    fewOf([...links.dead_letter_sources, ...failingTopics], (arn) =>
      parseArn(arn).service === "sns" ? topicNode(arn) : queueNode(arn, signal),
    ),
    consumersOf(links, signal),
  ]);
  const subject: FlowNode = sources.length
    ? { icon: "inbox", name: queue.name, detail: "Dead-letter queue" }
    : { icon: "queue", name: queue.name, detail: "Queue" };
  return {
    before: [...topics, ...sources.map((node) => ({ ...node, isFailurePath: true }))],
    subject,
    after,
  };
}

async function subscriberNode(subscription: SubscriptionDetails, signal: AbortSignal): Promise<FlowNode> {
  const { protocol, endpoint = "", dead_letter_problem: problem } = subscription;
  const status = statusOfSubscription(subscription);
  const branches = (await deadLetterNodes([subscription.dead_letter_queue], signal)).map((node) =>
    problem ? withStatus(node, statusOfSubscription({ ...subscription, problem })) : node,
  );
  if (protocol === "lambda") return { ...withStatus(functionNode(endpoint), status), branches };
  if (protocol !== "sqs") {
    const name = endpoint.replace(/^https?:\/\//, "");
    return { ...withStatus({ icon: "globe", name, detail: "URL" }, status), branches };
  }
  const [node, links] = await Promise.all([
    queueNode(endpoint, signal),
    optional(admin.links(parseArn(endpoint), signal)),
  ]);
  const consumers = links ? await consumersOf(links, signal) : [];
  return { ...withStatus(node, status), branches: [...consumers, ...branches] };
}

export async function flowOfTopic(topic: Resource, signal: AbortSignal): Promise<Flow> {
  const { subscriptions } = await admin.topic(topic, signal);
  const isWell = (subscription: SubscriptionDetails) =>
    Number(statusOfSubscription(subscription).tone === "good");
  const worstFirst = subscriptions.toSorted((a, b) => isWell(a) - isWell(b));
  return {
    before: [],
    subject: { ...topicNode(arnOf("sns", topic)), href: undefined },
    after: await fewOf(worstFirst, (subscription) => subscriberNode(subscription, signal)),
  };
}

export async function flowOfFunction(
  name: string,
  triggers: TriggerDetails[],
  signal: AbortSignal,
): Promise<Flow> {
  const targets: (string | null | undefined)[] = [];
  const before = await fewOf(triggers, async ({ kind, id, source }) => {
    if (kind === "subscription") {
      const topic = await optional(admin.topic(parseArn(source), signal));
      targets.push(topic?.subscriptions.find(({ arn }) => arn === id)?.dead_letter_queue);
      return topicNode(source);
    }
    const [node, links] = await Promise.all([
      queueNode(source, signal),
      optional(admin.links(parseArn(source), signal)),
    ]);
    targets.push(links?.dead_letter_queue);
    return { ...node, branches: await topicNodes(links, signal) };
  });
  const after = await deadLetterNodes(targets.sort(), signal);
  return { before, subject: { icon: "function", name, detail: "Function" }, after };
}
