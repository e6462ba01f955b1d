export interface Envelope {
  topicArn: string;
  subject: string | null;
  /** The published message, exactly as it was published. */
  message: string;
  attributes: [name: string, value: string][];
}

/** Recognizes the JSON document in which SNS wraps a notification. Only its strings are used. */
export function unwrapEnvelope(body: string): Envelope | null {
  if (!body.includes('"TopicArn"')) return null;
  try {
    const { Type, TopicArn, Subject, Message, MessageAttributes } = JSON.parse(body);
    if (Type !== "Notification" || typeof TopicArn !== "string" || typeof Message !== "string") return null;
    const attributes = Object.entries<{ Value?: unknown } | null>(MessageAttributes ?? {}).flatMap(
      ([name, attribute]): [string, string][] =>
        typeof attribute?.Value === "string" ? [[name, attribute.Value]] : [],
    );
    return {
      topicArn: TopicArn,
      subject: typeof Subject === "string" ? Subject : null,
      message: Message,
      attributes,
    };
  } catch {
    return null;
  }
}
