// `node outage.js QUEUE_URL...` consumes the queues with sqs-consumer until it gets SIGTERM. The handler
// fails while the file that OUTAGE names exists, and sqs-consumer then returns the message at once.

import { appendFileSync, existsSync } from "node:fs";
import { Consumer } from "sqs-consumer";

async function handleMessage(message) {
  if (existsSync(process.env.OUTAGE)) throw new Error("the database is down");
  appendFileSync(process.env.STORED, `${message.Body}\n`);
  return message;
}

for (const queueUrl of process.argv.slice(2)) {
  const consumer = Consumer.create({
    queueUrl,
    batchSize: 10,
    terminateVisibilityTimeout: true,
    handleMessage,
  });
  consumer.on("error", (error) => console.error(error));
  consumer.start();
}
process.on("SIGTERM", () => process.exit(0));
console.log("ready");
