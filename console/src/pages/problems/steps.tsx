// The buttons that lead from a problem to its next step.
import type { VNode } from "preact";
import { type Need, useRefusal } from "../../api/permissions";
import type { ResourceProblem } from "../../api/types";
import { isFifo, parseArn } from "../../lib/resource";
import { href, queueHref, scheduleGroupHref, topicHref } from "../../lib/routes";
import { Button } from "../../ui/Button";
import { openDialog } from "../../ui/Dialog";
import { Icon, type IconName } from "../../ui/Icon";
import { notify } from "../../ui/Toasts";
import { ControlsDialog } from "../controls/ControlsDialog";
import { ResumeDialog } from "../controls/pause";
import { toControl, toResume } from "../controls/save";

export type Step = { label: string; needs?: Need } & ({ href: string } | { dialog: VNode; icon: IconName });

const PEEK = "squorum:PeekMessages";

export function causesIn(deadLetterQueue?: string | null): Step[] {
  if (!deadLetterQueue) return [];
  const href = queueHref(parseArn(deadLetterQueue), "causes");
  return [{ label: "View the causes", href, needs: [deadLetterQueue, PEEK] }];
}

/** Returns the steps for a problem, with the most likely one first. */
export function stepsOf(problem: ResourceProblem): Step[] {
  const resource = parseArn(problem.resource);
  if (resource.service === "sns") return [{ label: "View the topic", href: topicHref(resource) }];
  const { kind } = problem;
  if (resource.service === "scheduler") {
    const outcome = kind === "waiting-schedules" ? "" : "failing";
    return [{ label: "View the schedules", href: scheduleGroupHref(resource, { outcome }) }];
  }
  const messages = (label: string, params = {}): Step => ({
    label,
    href: queueHref(resource, "messages", params),
    needs: [problem.resource, PEEK],
  });
  switch (kind) {
    case "dead-letters":
      // There is no command if the dead letters have already been redriven.
      return problem.command ? causesIn(problem.dead_letter_queue) : [];
    case "holds-dead-letters":
      return causesIn(problem.resource);
    case "dead-letter-queue-missing":
    case "dead-letter-queue-denied":
    case "dead-letter-loop":
      return [{ label: "Edit the redrive policy", href: queueHref(resource, "settings") }];
    case "inactive-controls":
      return [{ label: "View the tags", href: queueHref(resource, "settings") }];
    case "paused":
      return [
        {
          label: "Resume",
          icon: "play",
          needs: toResume(resource),
          dialog: <ResumeDialog queue={resource} />,
        },
      ];
    case "limited":
    case "queue-full":
      return [
        {
          label: "Edit the limits",
          icon: "sliders",
          needs: toControl(resource),
          dialog: <ControlsDialog queue={resource} />,
        },
      ];
    case "expiry-risk":
      return [{ label: "View the settings", href: queueHref(resource, "settings") }];
    case "failing-function":
      return [{ label: "View the function", href: href("functions", { search: resource.name }) }];
    case "hung-consumer":
      return [messages("View the messages in flight", { state: "in-flight" })];
  }
  const { group_id: group, message_id: id } = problem;
  const steps = [
    ...(id ? [messages("View the message", { id })] : []),
    ...(group && isFifo(resource) ? [messages("View the group", { group })] : []),
  ];
  return steps.length ? steps : [messages("View the messages")];
}

function StepButton({ step }: { step: Step }) {
  const refusal = useRefusal("href" in step ? step.needs : undefined);
  if ("dialog" in step)
    return (
      <Button icon={step.icon} needs={step.needs} onClick={() => openDialog(step.dialog)}>
        {step.label}
      </Button>
    );
  const refuse = (event: Event) => {
    if (!refusal) return;
    event.preventDefault();
    notify(refusal);
  };
  return (
    <a
      class="button"
      href={step.href}
      title={refusal}
      aria-disabled={refusal ? true : undefined}
      onClick={refuse}
    >
      {step.label}
      <Icon name="right" />
    </a>
  );
}

export function Steps({ steps }: { steps: Step[] }) {
  return (
    <div class="actions">
      {steps.map((step) => (
        <StepButton key={step.label} step={step} />
      ))}
    </div>
  );
}
