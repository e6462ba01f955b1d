// Keeps dead letters from expiring on arrival. A standard message keeps its age in a dead-letter queue.
import { admin } from "../../api/admin";
import { onQueue } from "../../api/aws";
import { FieldError } from "../../lib/fieldError";
import { duration } from "../../lib/format";
import { isFifo, parseArn, type Resource } from "../../lib/resource";
import { loadAttributes } from "./AttributeEditor";
import { RETENTION } from "./attributes";

const [, SECONDS_MAX] = RETENTION.range;
const SOURCES_MAX = 20;

/** Returns null for a queue that is missing, or that the user may not read. */
async function retentionOf(queue: Resource): Promise<number | null> {
  const attributes = await loadAttributes(queue).catch(() => null);
  return attributes && Number(attributes[RETENTION.name]);
}

type Retention = [queue: Resource, seconds: number | null];

/** Describes the risk of a pairing, by the same rule as the command line. */
function riskOf([source, sourceSeconds]: Retention, [target, seconds]: Retention): string | null {
  if (
    !sourceSeconds ||
    !seconds ||
    seconds > sourceSeconds ||
    seconds >= SECONDS_MAX ||
    isFifo(source) ||
    isFifo(target)
  )
    return null;
  return `Dead letters could expire on arrival, because ${target.name} would keep messages for ${duration(seconds)} and ${source.name} for ${duration(sourceSeconds)}. Give ${target.name} a longer retention period than ${source.name}.`;
}

/** Extends the retention period of a new dead-letter queue if that is needed. Throws unless it `mayExtend`. */
export async function prepareTarget(source: Retention, target: Resource, mayExtend: boolean): Promise<void> {
  const risk = riskOf(source, [target, await retentionOf(target)]);
  if (!risk) return;
  if (!mayExtend) throw new FieldError("Dead-letter queue", risk);
  await onQueue(target, "SetQueueAttributes", { Attributes: { [RETENTION.name]: String(SECONDS_MAX) } });
}

/** Throws if a new retention period creates or increases the risk for the queue or for its sources. */
export async function checkRetention(queue: Resource, before: number, after: number): Promise<void> {
  if (after === before) return;
  const links = await admin.links(queue, undefined).catch(() => null);
  const neighbors = after > before ? [links?.dead_letter_queue ?? []].flat() : links?.dead_letter_sources;
  for (const neighbor of (neighbors ?? []).slice(0, SOURCES_MAX).map(parseArn)) {
    const other: Retention = [neighbor, await retentionOf(neighbor)];
    const risk = after > before ? riskOf([queue, after], other) : riskOf(other, [queue, after]);
    if (risk) throw new FieldError(RETENTION.label, risk);
  }
}
