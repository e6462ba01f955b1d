// A diagnosis, with a button for its next step.
import { now } from "../../api/clock";
import type { Diagnosis } from "../../api/types";
import { capitalize, clock, dateTime, duration } from "../../lib/format";
import { isFifo, parseArn } from "../../lib/resource";
import { href, queueHref, topicHref } from "../../lib/routes";
import { Button, CopyButton } from "../../ui/Button";
import { openDialog } from "../../ui/Dialog";
import { Icon } from "../../ui/Icon";
import { ArnLink } from "../../ui/parts";
import { Prose, Text } from "../../ui/Text";
import { RedriveDialog } from "../queue/RedriveDialog";

interface Props {
  diagnosis: Diagnosis;
  /** The ARN of the queue or subscription. */
  resource: string;
  /** Set on the resource's own page, which has room for the command and needs no link to itself. */
  isOwnPage?: boolean;
}

function NextStep({ diagnosis, resource, isOwnPage }: Props) {
  const queue = parseArn(resource);
  const link = (target: string, label: string) => (
    <a class="button" href={target}>
      {label}
      <Icon name="right" />
    </a>
  );
  if (queue.service === "sns") return isOwnPage ? null : link(topicHref(queue), "View the subscription");
  const { problem, group_id: group, message_id: id } = diagnosis;
  if ((group || id) && problem !== "hung-consumer") {
    return (
      <>
        {group && isFifo(queue) && link(queueHref(queue, "messages", { group }), "View the group")}
        {id && link(queueHref(queue, "messages", { id }), "View the message")}
      </>
    );
  }
  // There is no command if the dead letters have already been redriven.
  if (problem === "dead-letters" && !diagnosis.command) return null;
  switch (problem) {
    case "dead-letters":
    case "holds-dead-letters":
      return (
        <>
          {problem === "holds-dead-letters" && link(queueHref(queue, "messages"), "View the messages")}
          <Button
            icon="redrive"
            onClick={() => openDialog(<RedriveDialog queue={queue} isSource={problem === "dead-letters"} />)}
          >
            Redrive the dead letters
          </Button>
        </>
      );
    case "dead-letter-queue-missing":
    case "dead-letter-queue-denied":
      return link(queueHref(queue, "settings"), "Edit the redrive policy");
    case "failing-function":
      return link(href("functions", { search: queue.name }), "View the function");
    case "hung-consumer":
      return link(queueHref(queue, "messages", { state: "in-flight" }), "View the messages in flight");
    default:
      return link(queueHref(queue, "messages"), "View the messages");
  }
}

export function Problem(props: Props) {
  const { diagnosis, resource, isOwnPage } = props;
  const ageSeconds = (now() - diagnosis.since_ms) / 1000;
  const since = ageSeconds < 12 * 3600 ? clock(diagnosis.since_ms) : dateTime(diagnosis.since_ms);
  return (
    <li class={`problem ${diagnosis.severity}`}>
      <Icon name={diagnosis.severity} />
      <div>
        <div class="problem-title">
          <h3>
            {capitalize(diagnosis.title)}
            <span class="unseen"> ({diagnosis.severity})</span>
          </h3>
          {!isOwnPage && <ArnLink arn={resource} />}
          <time class="muted" dateTime={new Date(diagnosis.since_ms).toISOString()}>
            since {since} ({duration(ageSeconds)})
          </time>
        </div>
        <p>
          <Prose value={diagnosis.cause} />
        </p>
        <p class="muted">
          <b>Next step:</b> <Prose value={diagnosis.next_step} />
        </p>
        {isOwnPage && diagnosis.command && (
          <div class="copyable">
            <code>
              <Text value={diagnosis.command} />
            </code>
            <CopyButton text={diagnosis.command} what="command" />
          </div>
        )}
      </div>
      <div class="actions">
        <NextStep {...props} />
      </div>
    </li>
  );
}
