import { admin } from "../../api/admin";
import { onQueue } from "../../api/aws";
import type { Resource } from "../../lib/resource";
import { TAG_PREFIX } from "./controls";

/** Changes the tags of the given controls. An empty value removes the tag. */
export async function saveControls(queue: Resource, changes: Record<string, string>): Promise<void> {
  const tags = Object.entries(changes).map(([name, value]) => [TAG_PREFIX + name, value] as const);
  const set = tags.filter(([, value]) => value);
  const TagKeys = tags.flatMap(([key, value]) => (value ? [] : [key]));
  // New values are sent first, so that nothing changes if the node rejects one.
  if (set.length) await onQueue(queue, "TagQueue", { Tags: Object.fromEntries(set) });
  if (TagKeys.length) await onQueue(queue, "UntagQueue", { TagKeys });
  if (set.length === 0) return;
  // A version without delivery controls stores them like any other tag, and keeps delivering.
  const summary = await admin.queue(queue, undefined).catch(() => null);
  if (summary && !summary.controls)
    throw new Error(
      "The tag was saved, but the node does not report the control as active. Check that every node runs a version that has delivery controls, and try again.",
    );
}
