import { Field } from "../../ui/form";
import { RowsEditor } from "../../ui/RowsEditor";
import type { Draft } from "./draft";

interface Props {
  draft: Draft;
  isFifo: boolean;
  /** A copy always gets a new deduplication ID, so the user cannot enter one. */
  isCopy?: boolean;
  bodyHint?: string;
  onChange: (draft: Draft) => void;
}

export function DraftFields({ draft, isFifo, isCopy, bodyHint, onChange }: Props) {
  const bind = (name: "body" | "group" | "deduplicationId") => ({
    value: draft[name],
    onChange: (value: string) => onChange({ ...draft, [name]: value }),
  });
  return (
    <>
      <Field
        label="Body"
        apiNames={["MessageBody", "message body", "Message must be shorter"]}
        rows={8}
        required
        hint={bodyHint}
        {...bind("body")}
      />
      {isFifo && (
        <div class="fields">
          <Field label="Group ID" apiNames={["MessageGroupId"]} required {...bind("group")} />
          {!isCopy && (
            <Field
              label="Deduplication ID"
              apiNames={["MessageDeduplicationId"]}
              placeholder="Automatic"
              hint="A message is discarded if its ID was used in the last five minutes. With content-based deduplication, the default is a hash of the body."
              {...bind("deduplicationId")}
            />
          )}
        </div>
      )}
      <RowsEditor
        noun="Attribute"
        apiNames={[
          "MessageAttributes",
          "Message (user) attribute",
          "message attribute",
          "Message attribute",
          "message (user) attribute",
          "Blob",
          "message attributes",
        ]}
        limit={10}
        rows={draft.attributes}
        blank={{ name: "", type: "String", value: "" }}
        onChange={(attributes) => onChange({ ...draft, attributes })}
      />
    </>
  );
}
