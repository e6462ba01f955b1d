import { admin } from "../../api/admin";
import { toError } from "../../api/errors";
import type { Message } from "../../api/types";
import { FieldError } from "../../lib/fieldError";
import { isFifo, parseArn, type Resource } from "../../lib/resource";

/** Returns the queue to which a copy of the message goes by default. */
export function sourceOf(message: Message | undefined, queue: Resource): Resource {
  const source = message?.Attributes.DeadLetterQueueSourceArn;
  return source ? parseArn(source) : queue;
}

/** Refuses a missing queue while the form can still be corrected. The action reports any other failure. */
export async function checkDestination(destination: Resource): Promise<void> {
  const status = await admin.queue(destination, undefined).then(
    () => 200,
    (cause) => toError(cause).status,
  );
  if (status === 400 || status === 404)
    throw new FieldError("Destination", `The queue ${destination.name} does not exist. Enter another one.`);
}

export async function checkRedrive(queue: Resource, destination: Resource): Promise<void> {
  await checkDestination(destination);
  if (isFifo(queue) !== isFifo(destination))
    throw new FieldError(
      "Destination",
      `Enter a ${isFifo(queue) ? "FIFO" : "standard"} queue, like this one.`,
    );
}
