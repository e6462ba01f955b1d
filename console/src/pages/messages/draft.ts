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

export function sendInput(draft: Draft) {
  const attributes = attributesOf(draft);
  return {
    MessageBody: draft.body,
    MessageAttributes: Object.keys(attributes).length ? attributes : undefined,
    MessageGroupId: draft.group || undefined,
  };
}
