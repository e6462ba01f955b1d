import type { VNode } from "preact";
import type { Need } from "../../api/permissions";
import type { QueueSummary } from "../../api/types";
import { arnOf, type Resource } from "../../lib/resource";
import { Button } from "../../ui/Button";
import { openDialog } from "../../ui/Dialog";
import type { IconName } from "../../ui/Icon";
import { type Action, Menu } from "../../ui/Menu";
import { ControlsDialog } from "../controls/ControlsDialog";
import { PauseDialog, ResumeDialog } from "../controls/pause";
import { toControl, toResume } from "../controls/save";
import { SendDialog } from "../messages/SendDialog";
import { DeleteQueueDialog, PurgeDialog } from "./destructive";
import { RedriveDialog } from "./RedriveDialog";

function action(label: string, icon: IconName, dialog: VNode, needs: Need, isDestructive = false): Action {
  return { label, icon, needs, isDestructive, run: () => openDialog(dialog) };
}

/** The most likely action comes first, and the destructive ones are in a menu. */
export function QueueActions({ queue, summary }: { queue: Resource; summary?: QueueSummary }) {
  const arn = arnOf("sqs", queue);
  const send = action("Send message", "send", <SendDialog queue={queue} />, [arn, "sqs:SendMessage"]);
  const pause = action("Pause", "pause", <PauseDialog queue={queue} />, toControl(queue));
  const resume = action("Resume", "play", <ResumeDialog queue={queue} />, toResume(queue));
  const redrive = action("Redrive all", "redrive", <RedriveDialog queue={queue} />, [
    arn,
    "sqs:StartMessageMoveTask",
    "sqs:ReceiveMessage",
    "sqs:DeleteMessage",
    "sqs:GetQueueAttributes",
  ]);
  const isPaused = Boolean(summary?.controls?.paused);
  const usual = summary?.is_dead_letter_queue ? redrive : send;
  const buttons = isPaused ? [resume, usual] : usual === send ? [send, pause] : [redrive];
  const others = [send, ...(isPaused ? [] : [pause])].filter((it) => !buttons.includes(it));
  return (
    <>
      {buttons.map(({ label, icon, needs, run }, index) => (
        <Button key={label} icon={icon} needs={needs} kind={index ? undefined : "primary"} onClick={run}>
          {label}
        </Button>
      ))}
      <Menu
        actions={[
          ...others,
          action("Edit delivery controls", "sliders", <ControlsDialog queue={queue} />, toControl(queue)),
          action("Purge", "close", <PurgeDialog queue={queue} />, [arn, "sqs:PurgeQueue"], true),
          action(
            "Delete queue",
            "trash",
            <DeleteQueueDialog queue={queue} />,
            [arn, "sqs:DeleteQueue"],
            true,
          ),
        ]}
      />
    </>
  );
}
