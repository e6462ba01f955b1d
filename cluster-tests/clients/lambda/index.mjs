// A Lambda handler that records each call, and fails the first delivery of the body "raise".
import { appendFileSync } from "node:fs";

export const handler = async (event, context) => {
  const call = {
    event,
    arn: context.invokedFunctionArn,
    remaining_ms: context.getRemainingTimeInMillis(),
  };
  appendFileSync(process.env.CALLS_FILE, JSON.stringify(call) + "\n");
  for (const record of event.Records) {
    if (record.body === "raise" && record.attributes.ApproximateReceiveCount === "1") {
      throw new Error("the handler failed");
    }
  }
};
