import type { MessageAction } from "../../api/admin";
import type { Need } from "../../api/permissions";
import { arnOf, type Resource } from "../../lib/resource";

const PERMISSIONS: Record<MessageAction, string[]> = {
  delete: ["sqs:DeleteMessage"],
  release: ["sqs:ChangeMessageVisibility"],
  redrive: ["sqs:StartMessageMoveTask", "sqs:ReceiveMessage", "sqs:DeleteMessage", "sqs:GetQueueAttributes"],
};

/** Returns what an action needs in addition to the permission to list the messages. */
export function needsOf(queue: Resource, action: MessageAction): Need {
  return [arnOf("sqs", queue), ...PERMISSIONS[action]];
}
