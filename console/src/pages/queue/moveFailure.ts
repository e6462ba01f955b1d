const EXPLANATIONS = new Map([
  [
    "CouldNotDetermineMessageSource",
    "A message has no source queue, because it was sent directly to this queue or its source was deleted. Start the redrive again and enter a destination.",
  ],
  [
    "AWS.SimpleQueueService.NonExistentQueue",
    "The destination queue no longer exists. Create it, or start the redrive again with another destination.",
  ],
  [
    "AccessDenied",
    "The user who started the redrive may not send to the source queue of a message. Obtain the permission `sqs:SendMessage` for that queue, or start the redrive again with another destination.",
  ],
]);

/** Explains the `FailureReason` of a move task, and names the next step. */
export function explainMoveFailure(reason = "unknown"): string {
  return (
    EXPLANATIONS.get(reason) ??
    `The reason is \`${reason}\`. Check the node's log, and start the redrive again.`
  );
}
