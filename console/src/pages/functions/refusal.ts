/** Rewords those of Lambda's reasons for not resuming a mapping that do not say what to do. */
export function explainRefusal(message: string, queue: string): string {
  if (message.includes("NonExistentQueue"))
    return `The queue ${queue} does not exist. Create it again, and then resume the mapping.`;
  if (message === "Function does not exist")
    return "This node does not define the function. Start every node with its --function setting.";
  const timeout = /less than Function timeout: (\d+)/.exec(message)?.[1];
  if (!timeout) return message;
  return `The visibility timeout of ${queue} is shorter than the function's timeout. Raise it to at least ${timeout} seconds in the queue's settings.`;
}
