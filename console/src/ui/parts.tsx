// Small presentational elements that every page uses.
import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import { count, NONE, perSecond } from "../lib/format";
import { functionName, parseArn, scopeLabel } from "../lib/resource";
import { functionHref, type QueueTab, queueHref, scheduleGroupHref, topicHref } from "../lib/routes";
import { Icon, type IconName } from "./Icon";
import { Text } from "./Text";

export type Tone = "good" | "info" | "warning" | "critical";
type Children = { children?: ComponentChildren };

export function Badge({ tone, children }: { tone?: Tone } & Children) {
  return <span class={`badge ${tone ?? ""}`}>{children}</span>;
}

export function Notice({ id, tone, children }: { id?: string; tone: Tone } & Children) {
  return (
    <div id={id} class={`notice ${tone}`} role={tone === "critical" ? "alert" : undefined}>
      <Icon name={tone} />
      <div>{children}</div>
    </div>
  );
}

export function Empty({ icon = "inbox", title, children }: { icon?: IconName; title: string } & Children) {
  return (
    <div class="empty">
      <Icon name={icon} />
      <p class="empty-title">{title}</p>
      {children && <div>{children}</div>}
    </div>
  );
}

export function Count({ value }: { value: number }) {
  return <span class={value ? undefined : "zero"}>{count(value)}</span>;
}

export function Rate({ lastMinute }: { lastMinute?: number }) {
  return <span class={lastMinute ? undefined : "zero"}>{perSecond(lastMinute)}</span>;
}

export type Stat = [label: string, value: string, unit?: string, tone?: Tone];

export function Stats({ items }: { items: Stat[] }) {
  return (
    <dl class="stats">
      {items.map(([label, value, unit, tone]) => (
        <div key={label} class={tone}>
          <dt>{label}</dt>
          <dd>
            {value}
            {unit && value !== NONE && <small>{unit}</small>}
          </dd>
        </div>
      ))}
    </dl>
  );
}

export type Fact = [label: string, value: ComponentChildren];

/** Shows labelled values. Those that are missing or false are left out. */
export function Facts({ items }: { items: Fact[] }) {
  return (
    <dl class="facts">
      {items
        .filter(([, value]) => value != null && value !== false)
        .map(([label, value]) => (
          <div key={label}>
            <dt>
              <Text value={label} />
            </dt>
            <dd>{typeof value === "string" ? <Text value={value} /> : value}</dd>
          </div>
        ))}
    </dl>
  );
}

interface HeaderProps extends Children {
  title: string;
  parent?: [label: string, href: string];
  badges?: ComponentChildren;
  detail?: ComponentChildren;
}

export function PageHeader({ title, parent, badges, detail, children }: HeaderProps) {
  useEffect(() => {
    document.title = `${title} · Squorum`;
  }, [title]);
  return (
    <div class="page-header">
      <div>
        <div class="page-title">
          {parent && (
            <>
              <a href={parent[1]}>{parent[0]}</a>
              <Icon name="right" />
            </>
          )}
          <h1 tabIndex={-1}>
            <Text value={title} />
          </h1>
          {badges}
        </div>
        {detail && <div class="page-detail">{detail}</div>}
      </div>
      <div class="actions">{children}</div>
    </div>
  );
}

/** Links to the queue, topic, function or schedule group that an ARN names. Anything else is shown as text. */
export function ArnLink({ arn, tab }: { arn: string; tab?: QueueTab }) {
  const resource = parseArn(arn);
  if (/^arn:aws[a-z-]*:scheduler:[\w:-]+:schedule-group\/[\w.-]+$/.test(arn))
    return (
      <a class="resource" title={arn} href={scheduleGroupHref(resource)}>
        <Icon name="schedule" />
        <span>
          {resource.name.split("/")[1]} <small>{scopeLabel(resource)}</small>
        </span>
      </a>
    );
  if (!/^arn:aws[a-z-]*:(sqs|sns|lambda):[\w:.$-]+$/.test(arn)) return <Text value={arn} />;
  if (resource.service === "lambda") {
    const name = arn.split(":").slice(6);
    return (
      <a class="resource" title={arn} href={functionHref(functionName(arn))}>
        <Icon name="function" />
        <span>{name.join(":")}</span>
      </a>
    );
  }
  const isQueue = resource.service === "sqs";
  const scope = scopeLabel(resource);
  return (
    <a class="resource" title={arn} href={isQueue ? queueHref(resource, tab) : topicHref(resource)}>
      <Icon name={isQueue ? "queue" : "topic"} />
      <span>
        {resource.name}
        {scope && <small> {scope}</small>}
      </span>
    </a>
  );
}
