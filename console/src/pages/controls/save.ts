import { admin } from "../../api/admin";
import { onQueue } from "../../api/aws";
import type { Need } from "../../api/permissions";
import { arnOf, type Resource } from "../../lib/resource";
import { type Controls, TAG_PREFIX } from "./controls";

export const toControl = (queue: Resource): Need => [arnOf("sqs", queue), "sqs:TagQueue"];
export const toResume = (queue: Resource): Need => [arnOf("sqs", queue), "sqs:UntagQueue"];

export async function loadControls(queue: Resource, signal?: AbortSignal): Promise<Controls> {
  return (await admin.queue(queue, signal)).controls ?? {};
}

/** Changes the tags of the given controls. An empty value removes the tag. */
export async function saveControls(queue: Resource, changes: Record<string, string>): Promise<void> {
  const tags = Object.entries(changes).map(([name, value]) => [TAG_PREFIX + name, value] as const);
  const set = tags.filter(([, value]) => value);
  const TagKeys = tags.flatMap(([key, value]) => (value ? [] : [key]));
  // New values are sent first, so that nothing changes if the node rejects one.
  if (set.length) await onQueue(queue, "TagQueue", { Tags: Object.fromEntries(set) });
  if (TagKeys.length) await onQueue(queue, "UntagQueue", { TagKeys });
}
