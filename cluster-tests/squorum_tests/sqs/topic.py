"""A topic as a test sees it: boto3's calls without the repetition."""

import json
import urllib.error
import urllib.request
from contextlib import AbstractContextManager
from typing import Any

from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.policies import allow, document
from squorum_tests.sqs.queue import Queue, create_queue, refused

RAW = {"RawMessageDelivery": "true"}
SERVICE = {"Service": "sns.amazonaws.com"}
DEFAULT_RETRIES = {
    "minDelayTarget": 20,
    "maxDelayTarget": 20,
    "numRetries": 3,
    "numMaxDelayRetries": 0,
    "numNoDelayRetries": 0,
    "numMinDelayRetries": 0,
    "backoffFunction": "linear",
}


def sns_at(endpoint: str, account: str | None = None, region: str = client.REGION) -> Any:
    """A client that neither checks what it sends nor tries again."""
    return client.unchecked("sns", endpoint, access_keys.of_account(account), region)


class Topic:
    """Is made unless it is there. Its name says whether it is a FIFO topic."""

    def __init__(self, sns: Any, name: str, **attributes: object):
        self.sns, self.name = sns, name
        if name.endswith(".fifo"):
            attributes["FifoTopic"] = "true"
        self.arn: str = sns.create_topic(Name=name, Attributes=texts(attributes))["TopicArn"]

    def attributes(self) -> dict[str, str]:
        return self.sns.get_topic_attributes(TopicArn=self.arn)["Attributes"]

    def set(self, **attributes: object) -> None:
        for name, value in texts(attributes).items():
            self.sns.set_topic_attributes(
                TopicArn=self.arn, AttributeName=name, AttributeValue=value
            )

    def subscribe(self, queue: Queue | str, **attributes: object) -> "Subscription":
        answer = self.sns.subscribe(
            TopicArn=self.arn,
            Protocol="sqs",
            Endpoint=queue if isinstance(queue, str) else queue.arn,
            Attributes=texts(attributes),
            ReturnSubscriptionArn=True,
        )
        return Subscription(self.sns, answer["SubscriptionArn"])

    def subscriptions(self) -> list[dict]:
        return self.sns.list_subscriptions_by_topic(TopicArn=self.arn)["Subscriptions"]

    def publish(
        self, message: str = "m", group: str | None = None, id: str | None = None, **more: object
    ) -> dict:
        """`group` and `id` are MessageGroupId and MessageDeduplicationId."""
        ids = {"MessageGroupId": group, "MessageDeduplicationId": id}
        more |= {name: value for name, value in ids.items() if value is not None}
        return self.sns.publish(TopicArn=self.arn, Message=message, **more)

    def publish_batch(self, *entries: dict) -> dict:
        """Entries have their position as id and as message, unless they say otherwise."""
        whole = [{"Id": str(n), "Message": str(n), **entry} for n, entry in enumerate(entries)]
        return self.sns.publish_batch(TopicArn=self.arn, PublishBatchRequestEntries=whole)

    def may_send_to(self, queue: Queue) -> None:
        only_this = {"ArnEquals": {"aws:SourceArn": self.arn}}
        queue.set(
            Policy=document(
                allow("sqs:SendMessage", queue.arn, Principal=SERVICE, Condition=only_this)
            )
        )

    def delete(self) -> None:
        self.sns.delete_topic(TopicArn=self.arn)


class Subscription:
    def __init__(self, sns: Any, arn: str):
        self.sns, self.arn = sns, arn

    def attributes(self) -> dict[str, str]:
        return self.sns.get_subscription_attributes(SubscriptionArn=self.arn)["Attributes"]

    def set(self, **attributes: object) -> None:
        for name, value in texts(attributes).items():
            self.sns.set_subscription_attributes(
                SubscriptionArn=self.arn, AttributeName=name, AttributeValue=value
            )

    def end(self) -> None:
        self.sns.unsubscribe(SubscriptionArn=self.arn)


def texts(attributes: dict[str, object]) -> dict[str, str]:
    return {name: it if isinstance(it, str) else json.dumps(it) for name, it in attributes.items()}


def typed(**values: object) -> dict[str, dict]:
    """Message attributes of the types that their values have."""
    kinds = {str: "String", int: "Number", float: "Number", list: "String.Array"}
    return {
        name: {"DataType": "Binary", "BinaryValue": value}
        if isinstance(value, bytes)
        else {"DataType": kinds[type(value)], **texts({"StringValue": value})}
        for name, value in values.items()
    }


def tags(**pairs: str) -> list[dict[str, str]]:
    """Tags in the form that SNS, IAM and Scheduler take."""
    return [{"Key": key, "Value": value} for key, value in pairs.items()]


def queue_at(endpoint: str, name: str) -> Queue:
    """Is made unless it is there. Its name says whether it is a FIFO queue."""
    return create_queue(client.sqs_of_users(endpoint), name)


def queue_arn(name: str, account: str = client.ACCOUNT, region: str = client.REGION) -> str:
    return f"arn:aws:sqs:{region}:{account}:{name}"


def envelope_in(queue: Queue) -> dict:
    return json.loads(queue.receive_one()["Body"])


def invalid(reason: str) -> AbstractContextManager:
    return refused("InvalidParameter", f"Invalid parameter: {reason}")


def follow(link: str) -> tuple[int, str]:
    """As a browser does, without a signature."""
    try:
        with urllib.request.urlopen(link, timeout=30) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
