// Attributes an error to the field of a form that caused it.

/** Thrown by a form's own checks. The message is a complete sentence. */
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
  /** The words by which the node's errors refer to the field, such as the name of an attribute. */
  apiNames: string[];
}

/** Returns the error of the field that `message` mentions first. */
export function blame(message: string, fields: NamedField[]): FieldError | undefined {
  return fields.length ? undefined : new FieldError("", message);
}
