// Remembers which messages this tab has exported, so that deleting them after an export spares the others.
import type { Message } from "../../api/types";
import { download, exportJson } from "../../lib/export";
import type { Resource } from "../../lib/resource";

const REMEMBERED_MAX = 500_000;
const positions = new Set<Message["Position"]>();

export function exportMessages(queue: Resource, messages: Message[], part = 1): void {
  download(`${queue.name}-messages${part > 1 ? `-${part}` : ""}.json`, exportJson({ Messages: messages }));
  if (positions.size > REMEMBERED_MAX) positions.clear();
  for (const message of messages) positions.add(message.Position);
}

/** Returns the messages that have been exported and the others, or null unless there are both. */
export function splitByExport(messages: Message[]): { exported: Message[]; others: Message[] } | null {
  const exported = messages.filter((message) => positions.has(message.Position));
  const others = messages.filter((message) => !positions.has(message.Position));
  return exported.length && others.length ? { exported, others } : null;
}
