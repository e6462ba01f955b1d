// A diagnosis in full: its cause, its start time and its next step.
import { now } from "../../api/clock";
import type { ResourceProblem } from "../../api/types";
import { capitalize, duration, nearTime } from "../../lib/format";
import { CopyButton } from "../../ui/Button";
import { Icon } from "../../ui/Icon";
import { ArnLink } from "../../ui/parts";
import { Prose, Text } from "../../ui/Text";
import { type Step, Steps } from "./steps";

interface Props {
  problem: ResourceProblem;
  steps: Step[];
  /** Set on the resource's own page, which needs no link to itself. */
  isOwnPage?: boolean;
}

export function Problem({ problem, steps, isOwnPage }: Props) {
  const { severity, since_ms: sinceMs, command } = problem;
  return (
    <li class={`problem ${severity}`}>
      <Icon name={severity} />
      <div>
        <div class="problem-title">
          <h3>
            {capitalize(problem.title)}
            <span class="unseen"> ({severity})</span>
          </h3>
          {!isOwnPage && <ArnLink arn={problem.resource} />}
          <time class="muted" dateTime={new Date(sinceMs).toISOString()}>
            since {nearTime(sinceMs, now())} ({duration((now() - sinceMs) / 1000)})
          </time>
        </div>
        <p>
          <Prose value={problem.cause} />
        </p>
        <p class="muted">
          <b>Next step:</b> <Prose value={problem.next_step} />
        </p>
        {command && (
          <div class="copyable">
            <code>
              <Text value={command} />
            </code>
            <CopyButton text={command} what="command" />
          </div>
        )}
      </div>
      <Steps steps={steps} />
    </li>
  );
}
