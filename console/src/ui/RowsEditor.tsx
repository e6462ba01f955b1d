import { FieldError } from "../lib/fieldError";
import { restoreLineEndings } from "../lib/text";
import { Button } from "./Button";
import { fieldAttributes } from "./fields";

export interface Row {
  name: string;
  value: string;
  type?: string;
  /** Keeps the textarea, and thus the focus, after the user has removed the last line break. */
  isMultiline?: boolean;
}

/** Returns the rows that are not blank. Throws if a name is missing or occurs twice. */
export function uniqueRows<T extends Row>(rows: T[], label = "Attributes"): T[] {
  const filled = rows.filter((row) => row.name || row.value);
  const repeated = filled.find((row, index) => filled.findIndex((other) => other.name === row.name) < index);
  if (filled.some((row) => !row.name)) throw new FieldError(label, "Each value needs a name.");
  if (repeated) throw new FieldError(label, `The name "${repeated.name}" is used more than once.`);
  return filled;
}

interface Props<T> {
  noun: string;
  limit: number;
  /** The words by which the node's errors refer to the rows. */
  apiNames?: string[];
  rows: T[];
  blank: T;
  onChange: (rows: T[]) => void;
}

/** Edits tags or message attributes. A value that the user does not touch is preserved exactly. */
export function RowsEditor<T extends Row>({ noun, limit, apiNames, rows, blank, onChange }: Props<T>) {
  const bind = (row: T, index: number, part: "name" | "type" | "value") => ({
    "aria-label": `${noun} ${index + 1} ${part}`,
    value: row[part],
    onInput: (event: { currentTarget: { value: string } }) =>
      onChange(rows.with(index, { ...row, [part]: event.currentTarget.value })),
  });
  return (
    <fieldset class="rows" {...fieldAttributes(`${noun}s`, apiNames)}>
      <legend>{noun}s</legend>
      {rows.map((row, index) => (
        <div key={index}>
          <input type="text" placeholder="Name" spellcheck={false} {...bind(row, index, "name")} />
          {row.type && (
            <select {...bind(row, index, "type")}>
              {[...new Set(["String", "Number", "Binary", row.type])].map((type) => (
                <option key={type}>{type}</option>
              ))}
            </select>
          )}
          {row.isMultiline || /[\r\n]/.test(row.value) ? (
            <textarea
              rows={3}
              spellcheck={false}
              {...bind(row, index, "value")}
              onInput={(event) => {
                const value = restoreLineEndings(row.value, event.currentTarget.value);
                onChange(rows.with(index, { ...row, value, isMultiline: true }));
              }}
            />
          ) : (
            <input
              type="text"
              placeholder={row.type?.startsWith("Binary") ? "Base64" : "Value"}
              spellcheck={false}
              {...bind(row, index, "value")}
            />
          )}
          <Button
            icon="close"
            kind="quiet"
            label={`Remove ${noun.toLowerCase()} ${index + 1}`}
            onClick={() => onChange(rows.toSpliced(index, 1))}
          />
        </div>
      ))}
      <Button icon="plus" disabled={rows.length >= limit} onClick={() => onChange([...rows, blank])}>
        Add {noun.toLowerCase()}
      </Button>
    </fieldset>
  );
}
