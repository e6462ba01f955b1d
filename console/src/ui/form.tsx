import { useEffect, useId, useRef, useState } from "preact/hooks";
import { fieldAttributes } from "./fields";
import { Icon } from "./Icon";

interface Bound<T> {
  value: T;
  onChange: (value: T) => void;
}

/** Returns the values of a form, and a function that connects a control to one of them. */
export function useForm<T extends object>(initial: T) {
  const [values, setValues] = useState(initial);
  const bind = <K extends keyof T>(name: K): Bound<T[K]> => ({
    value: values[name],
    onChange: (value) => setValues((previous) => ({ ...previous, [name]: value })),
  });
  return [values, bind, setValues] as const;
}

interface FieldProps extends Bound<string> {
  label: string;
  hint?: string;
  /** The words by which the node's errors refer to the field, such as the name of an attribute. */
  apiNames?: string[];
  placeholder?: string;
  required?: boolean;
  isSecret?: boolean;
  autocomplete?: string;
  /** Makes the field an integer in this range. */
  range?: readonly [number, number];
  /** Makes the field a textarea. */
  rows?: number;
  /** Makes the field a menu. */
  options?: [value: string, label: string][];
  suggestions?: string[];
}

export function Field({
  label,
  hint,
  value,
  onChange,
  rows,
  options,
  range,
  suggestions,
  ...rest
}: FieldProps) {
  const id = useId();
  const shared = {
    id,
    value,
    required: rest.required,
    "aria-describedby": hint && `${id}-hint`,
    onInput: (event: { currentTarget: { value: string } }) => onChange(event.currentTarget.value),
  };
  const typed = {
    ...shared,
    placeholder: rest.placeholder,
    spellcheck: false,
    autocapitalize: "off" as const,
    autocomplete: rest.autocomplete ?? "off",
  };
  let control = <input {...typed} type="text" list={suggestions ? `${id}-list` : ""} />;
  if (!suggestions) control = <input {...typed} type="text" />;
  if (rest.isSecret) control = <input {...typed} type="password" />;
  if (range) control = <input {...typed} type="number" min={range[0]} max={range[1]} />;
  if (rows) control = <textarea {...typed} rows={rows} />;
  if (options)
    control = (
      <select {...shared}>
        {options.map(([key, text]) => (
          <option key={key} value={key}>
            {text}
          </option>
        ))}
      </select>
    );
  return (
    <div class="field" {...fieldAttributes(label, rest.apiNames)}>
      <label for={id}>{label}</label>
      {control}
      {suggestions && (
        <datalist id={`${id}-list`}>
          {suggestions.map((text) => (
            <option key={text} value={text} />
          ))}
        </datalist>
      )}
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}

export function Check({ label, hint, value, onChange }: { label: string; hint?: string } & Bound<boolean>) {
  const id = useId();
  return (
    <div class="check">
      <input
        id={id}
        type="checkbox"
        checked={value}
        aria-describedby={hint && `${id}-hint`}
        onChange={(event) => onChange(event.currentTarget.checked)}
      />
      <div>
        <label for={id}>{label}</label>
        {hint && <small id={`${id}-hint`}>{hint}</small>}
      </div>
    </div>
  );
}

export function Segments<T extends string>({
  label,
  options,
  value,
  onChange,
}: { label: string; options: [value: T, label: string, detail?: string][] } & Bound<T>) {
  return (
    <fieldset class="segments" aria-label={label}>
      {options.map(([key, text, detail]) => (
        <button key={key} type="button" aria-pressed={key === value} onClick={() => onChange(key)}>
          {text}
          {detail && <small> {detail}</small>}
        </button>
      ))}
    </fieldset>
  );
}

/** Returns the properties of an input that reports its text after a short pause in typing. */
function useTyping({ value, onChange }: Bound<string>) {
  const [text, setText] = useState(value);
  const reported = useRef(value);
  const report = useRef(onChange);
  report.current = onChange;
  useEffect(() => {
    if (value !== reported.current) setText(value);
    reported.current = value;
  }, [value]);
  useEffect(() => {
    if (text === reported.current) return;
    const timer = setTimeout(() => {
      reported.current = text;
      report.current(text);
    }, 150);
    return () => clearTimeout(timer);
  }, [text]);
  const onInput = (event: { currentTarget: { value: string } }) => setText(event.currentTarget.value);
  return { value: text, onInput, spellcheck: false };
}

/** The main search of a page. The `/` key focuses it. */
export function SearchBox({ label, ...bound }: { label: string } & Bound<string>) {
  return (
    <div class="search">
      <Icon name="search" />
      <input
        type="search"
        aria-label={label}
        placeholder={label}
        aria-keyshortcuts="/"
        {...useTyping(bound)}
      />
      <kbd>/</kbd>
    </div>
  );
}

export function TagFilter(bound: Bound<string>) {
  return (
    <div class="search tag-filter">
      <Icon name="tag" />
      <input
        type="text"
        aria-label="Filter by tag"
        placeholder="Tag, such as team=shop"
        autocapitalize="off"
        {...useTyping(bound)}
      />
    </div>
  );
}
