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
      <Field label="Body" rows={8} required hint={bodyHint} {...bind("body")} />
      {isFifo && (
        <div class="fields">
          <Field label="Group ID" required {...bind("group")} />
          {!isCopy && (
            <Field
              label="Deduplication ID"
              placeholder="Random"
              hint="A message is discarded if its ID was used in the last five minutes."
              {...bind("deduplicationId")}
            />
          )}
        </div>
      )}
      <RowsEditor
        noun="Attribute"
        limit={10}
        rows={draft.attributes}
        blank={{ name: "", type: "String", value: "" }}
        onChange={(attributes) => onChange({ ...draft, attributes })}
      />
    </>
  );
}
