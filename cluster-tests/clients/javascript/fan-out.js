// `node fan-out.js NAME RAW ENVELOPED` publishes to a topic NAME, which the queues RAW and ENVELOPED
// subscribe to by their ARNs, and prints what it saw as one JSON object.

import { NotFoundException, SNS } from "@aws-sdk/client-sns";

const [Name, raw, enveloped] = process.argv.slice(2);
const sns = new SNS();
const { TopicArn } = await sns.createTopic({ Name });
const blueOnly = { RawMessageDelivery: "true", FilterPolicy: '{"colour": ["blue"]}' };
await sns.subscribe({ TopicArn, Protocol: "sqs", Endpoint: raw, Attributes: blueOnly });
await sns.subscribe({ TopicArn, Protocol: "sqs", Endpoint: enveloped });
const MessageAttributes = { colour: { DataType: "String", StringValue: "blue" } };
const one = await sns.publish({ TopicArn, Message: "grüße <&> +", MessageAttributes });
const batch = await sns.publishBatch({
  TopicArn,
  PublishBatchRequestEntries: [
    { Id: "a", Message: "second" },
    { Id: "b", Message: "third", Subject: "\n" },
  ],
});
const { Attributes } = await sns.getTopicAttributes({ TopicArn });
await sns.deleteTopic({ TopicArn });
const late = await sns.publish({ TopicArn, Message: "late" }).catch((error) => error);
const saw = {
  ids: [one.MessageId, batch.Successful[0].MessageId],
  failed: batch.Failed[0].Id,
  confirmed: Attributes.SubscriptionsConfirmed,
  is_gone: late instanceof NotFoundException,
};
console.log(JSON.stringify(saw));
