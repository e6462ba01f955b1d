"""What Terraform's AWS provider does with an `aws_sns_topic` and an `aws_sns_topic_subscription`:
`topic.py NAME QUEUE_ARN`. The provider reads until it sees a change; here the first read must.
"""

import json
import os
import sys
from collections.abc import Callable

import boto3

sns = boto3.client("sns", endpoint_url=os.environ["AWS_ENDPOINT_URL"])


def apply(change: Callable, read: Callable, name: dict[str, str], wanted: dict[str, str]) -> None:
    """One call for each attribute. An empty text takes it away; policies are compared by meaning."""
    for key, value in wanted.items():
        change(**name, AttributeName=key, AttributeValue=value)
    found = read(**name)["Attributes"]
    for key, value in wanted.items():
        meaning = json.loads if value.startswith("{") else str
        assert meaning(found.get(key, "")) == meaning(value), f"{key} would be planned again"


def is_gone(read: Callable, name: dict[str, str]) -> bool:
    try:
        read(**name)
    except sns.exceptions.NotFoundException:
        return True
    return False


def main(name: str, queue: str) -> None:
    tags = [{"Key": "team", "Value": "a b"}]
    arn = sns.create_topic(Name=f"{name}.fifo", Attributes={"FifoTopic": "true"}, Tags=tags)[
        "TopicArn"
    ]
    topic = (sns.get_topic_attributes, {"TopicArn": arn})
    statement = {
        "Effect": "Allow",
        "Principal": {"Service": "s3.amazonaws.com"},
        "Action": "SNS:Publish",
        "Resource": arn,
    }
    apply(
        sns.set_topic_attributes,
        *topic,
        {
            "ContentBasedDeduplication": "true",
            "FifoThroughputScope": "MessageGroup",
            "DisplayName": "Orders",
            "KmsMasterKeyId": "alias/aws/sns",
            "SQSSuccessFeedbackSampleRate": "0",
            "Policy": json.dumps({"Version": "2012-10-17", "Statement": [statement]}),
        },
    )
    apply(sns.set_topic_attributes, *topic, {"DisplayName": "", "KmsMasterKeyId": ""})
    assert sns.list_tags_for_resource(ResourceArn=arn)["Tags"] == tags

    made = sns.subscribe(TopicArn=arn, Protocol="sqs", Endpoint=queue, ReturnSubscriptionArn=True)
    named = {"SubscriptionArn": made["SubscriptionArn"]}
    assert sns.get_subscription_attributes(**named)["Attributes"]["PendingConfirmation"] == "false"
    subscription = (sns.get_subscription_attributes, named)
    for wanted in (
        {"FilterPolicyScope": "MessageBody", "FilterPolicy": '{"a": {"b": [1]}}'},
        {"FilterPolicy": '{"a": [1]}', "FilterPolicyScope": "MessageAttributes"},
        {"RawMessageDelivery": "true", "RedrivePolicy": json.dumps({"deadLetterTargetArn": queue})},
        {"FilterPolicy": "", "RedrivePolicy": ""},
    ):
        apply(sns.set_subscription_attributes, *subscription, wanted)
    sns.unsubscribe(**named)
    assert is_gone(*subscription)
    sns.delete_topic(TopicArn=arn)
    assert is_gone(*topic)


main(*sys.argv[1:])
