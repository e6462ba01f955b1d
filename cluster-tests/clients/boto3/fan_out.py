"""`fan_out.py NAME RAW ENVELOPED` publishes to a topic NAME, which the queues RAW and ENVELOPED
subscribe to by their ARNs, and prints what it saw as one JSON object."""

import json
import os
import sys

import boto3


def main(name: str, raw: str, enveloped: str) -> None:
    sns = boto3.client("sns", endpoint_url=os.environ["AWS_ENDPOINT_URL"])
    topic = {"TopicArn": sns.create_topic(Name=name)["TopicArn"]}
    blue_only = {"RawMessageDelivery": "true", "FilterPolicy": '{"colour": ["blue"]}'}
    sns.subscribe(**topic, Protocol="sqs", Endpoint=raw, Attributes=blue_only)
    sns.subscribe(**topic, Protocol="sqs", Endpoint=enveloped)
    attributes = {"colour": {"DataType": "String", "StringValue": "blue"}}
    one = sns.publish(**topic, Message="grüße <&> +", MessageAttributes=attributes)
    entries = [{"Id": "a", "Message": "second"}, {"Id": "b", "Message": "third", "Subject": "\n"}]
    batch = sns.publish_batch(**topic, PublishBatchRequestEntries=entries)
    saw = {
        "ids": [one["MessageId"], batch["Successful"][0]["MessageId"]],
        "failed": batch["Failed"][0]["Id"],
        "confirmed": sns.get_topic_attributes(**topic)["Attributes"]["SubscriptionsConfirmed"],
    }
    sns.delete_topic(**topic)
    try:
        sns.publish(**topic, Message="late")
    except sns.exceptions.NotFoundException:
        saw["is_gone"] = True
    print(json.dumps(saw))


main(*sys.argv[1:])
