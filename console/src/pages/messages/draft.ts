// A message that is about to be sent or published.
import type { Message, MessageAttribute } from "../../api/types";
import { type Row, uniqueRows } from "../../ui/RowsEditor";

export type AttributeRow = Row & { type: string };
export interface Draft {
  body: string;
  attributes: AttributeRow[];
  group: string;
  deduplicationId: string;
}

export const EMPTY_DRAFT: Draft = { body: "", attributes: [], group: "", deduplicationId: "" };

/** The response to a send does not reveal whether the message was discarded as a duplicate. */
export const MAYBE_DUPLICATE =
  "The request was accepted, but the message was discarded if its deduplication ID had been used in the last five minutes.";

export function draftOf(message: Message): Draft {
  const attributes = Object.entries(message.MessageAttributes ?? {}).map(([name, attribute]) => ({
    name,
    type: attribute.DataType,
    value: attribute.StringValue ?? attribute.BinaryValue ?? "",
  }));
  // The original deduplication ID is dropped, because it would make a FIFO queue discard the copy.
  return {
    body: message.Body ?? "",
    attributes,
    group: message.Attributes.MessageGroupId ?? "",
    deduplicationId: "",
  };
}

export function attributesOf(draft: Draft): Record<string, MessageAttribute> {
  return Object.fromEntries(
    uniqueRows(draft.attributes).map(({ name, type, value }) => [
      name,
      { DataType: type, [type.startsWith("Binary") ? "BinaryValue" : "StringValue"]: value },
    ]),
  );
}

/** `crypto.randomUUID` is missing on plain HTTP. */
function randomId(): string {
  return Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) =>
    byte.toString(16).padStart(2, "0"),
  ).join("");
}

/** Returns the parameters that `SendMessage` and `Publish` have in common. */
export function groupingOf(draft: Draft, isFifo: boolean) {
  return {
    MessageGroupId: draft.group || undefined,
    MessageDeduplicationId: isFifo ? draft.deduplicationId || randomId() : undefined,
  };
}

export function sendInput(draft: Draft, isFifo: boolean) {
  const attributes = attributesOf(draft);
  return {
    MessageBody: draft.body,
    MessageAttributes: Object.keys(attributes).length ? attributes : undefined,
    ...groupingOf(draft, isFifo),
  };
}
