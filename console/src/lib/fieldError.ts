// Rewords an error for a form, and attributes it to the field that caused it.
import { capitalize, sentence } from "./format";

/** The message is a complete sentence. A form's own checks throw this. */
export class FieldError extends Error {
  constructor(
    readonly label: string,
    message: string,
  ) {
    super(message);
  }
}

export interface NamedField {
  label: string;
  value: string;
  /** The words by which the node's errors refer to the field, such as the name of an attribute. */
  apiNames: string[];
}

const DENIAL = /^User: \S+ is not authorized to perform: (\S+) on resource: (\S+)/;
/** SQS writes the action in lower case. */
const VERBS = [
  ["sqs:SendMessage", "send messages to"],
  ["sqs:ReceiveMessage", "read the messages of"],
  ["sqs:SetQueueAttributes", "change the settings of"],
  ["sns:Publish", "publish to"],
  ["lambda:InvokeFunction", "invoke"],
];
/** AWS's errors repeat the value and the parameter before they give the reason. */
const PREAMBLE =
  /^(Value .* for parameter \S+ is invalid|Invalid (value for the )?parameter.*?)\.? Reason: /s;

function position(text: string, word: string): number {
  return text.search(new RegExp(`(?<![\\w-])${RegExp.escape(word)}(?![\\w-])`));
}

/** Returns the field that the text mentions first. At the same place, a longer name wins. */
function mentioned(text: string, fields: NamedField[]): NamedField | undefined {
  const found = fields.flatMap((field) =>
    field.apiNames.map((name) => ({ field, name, at: position(text, name) })).filter(({ at }) => at >= 0),
  );
  return found.sort((a, b) => a.at - b.at || b.name.length - a.name.length)[0]?.field;
}

/** Returns the node's message in the words of the form. The label is empty if no field is to blame. */
export function blame(message: string, fields: NamedField[]): FieldError {
  const [, action, arn] = DENIAL.exec(message) ?? [];
  if (action && arn) {
    const name = arn.split(":").at(-1);
    const field = fields.find(({ value }) => [arn, name].includes(value.trim()));
    const [permission = action, verb] =
      VERBS.find(([it]) => it?.toLowerCase() === action.toLowerCase()) ?? [];
    const deed = verb ? `${verb} ${name}` : "do this";
    const text = `You are not allowed to ${deed}. Ask an administrator for \`${permission}\`.`;
    return new FieldError(field?.label ?? "", text);
  }
  const reason = message.replace(PREAMBLE, "").replace(/\.+$/, ".");
  // The value in the preamble is the user's text, which may contain the name of another field.
  const field = mentioned(message.replace(/^Value .* for parameter/s, ""), fields);
  if (!field) return new FieldError("", sentence(message));
  const labels = new Map(fields.flatMap(({ label, apiNames }) => apiNames.map((name) => [name, label])));
  // Ordinary words remain, but identifiers such as `VisibilityTimeout` become labels.
  const text = reason
    .replace(/^The tag squorum:control:\S+ must/, "This must")
    .replace(/\b[A-Z][a-z]+[A-Z]\w*/g, (name) => labels.get(name) ?? name);
  return new FieldError(field.label, sentence(capitalize(text)));
}
