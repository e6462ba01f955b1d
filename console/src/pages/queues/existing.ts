import { toError } from "../../api/errors";
import { FieldError } from "../../lib/fieldError";

/**
 * Throws if `lookup` finds the resource. `CreateQueue` and `CreateTopic` succeed for an existing resource, so
 * their responses cannot tell. A user who may not look the resource up can still create it.
 */
export async function refuseExisting(noun: string, name: string, lookup: Promise<unknown>): Promise<void> {
  try {
    await lookup;
  } catch (cause) {
    if (toError(cause).isOutage) throw cause;
    return;
  }
  throw new FieldError("Name", `The ${noun} ${name} already exists.`);
}
