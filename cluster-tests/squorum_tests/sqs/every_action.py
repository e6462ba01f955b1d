"""A call of every action of SQS, and the forms that its request can have."""

import functools
from collections.abc import Callable
from dataclasses import dataclass, replace
from urllib.parse import urlsplit

from botocore.loaders import Loader
from botocore.model import ServiceModel
from botocore.serialize import create_serializer

from squorum_tests.sqs import query_model
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.queue import Queue, create_queue
from squorum_tests.sqs.redrive import redrive_policy
from squorum_tests.sqs.signatures import Request, Signer, encoded

FORM = "application/x-www-form-urlencoded; charset=utf-8"


def calls(sqs, name: str) -> dict[str, dict]:
    """The parameters of every action, about queues that are made for it; the last one deletes."""
    queue, arn = with_dead_letters(sqs, f"{name}-0")
    _, other_arn = with_dead_letters(sqs, f"{name}-1")
    slowly = {"DestinationArn": queue.arn, "MaxNumberOfMessagesPerSecond": 1}
    handle = sqs.start_message_move_task(SourceArn=arn, **slowly)["TaskHandle"]
    queue.send()
    receipt = queue.receive_one()["ReceiptHandle"]
    here = {"QueueUrl": queue.url}
    entry = {"Id": "1", "ReceiptHandle": receipt}
    permission = {"AWSAccountIds": [OTHER_ACCOUNTS[1]], "Actions": ["SendMessage"]}
    return {
        "AddPermission": {**here, "Label": "x", **permission},
        "RemovePermission": {**here, "Label": "x"},
        "ChangeMessageVisibility": {**here, "ReceiptHandle": receipt, "VisibilityTimeout": 30},
        "ChangeMessageVisibilityBatch": {**here, "Entries": [{**entry, "VisibilityTimeout": 30}]},
        "CreateQueue": {"QueueName": f"{name}-new"},
        "DeleteMessage": {**here, "ReceiptHandle": receipt},
        "DeleteMessageBatch": {**here, "Entries": [entry]},
        "GetQueueAttributes": {**here, "AttributeNames": ["All"]},
        "GetQueueUrl": {"QueueName": queue.name, "QueueOwnerAWSAccountId": ACCOUNT},
        "ListDeadLetterSourceQueues": here,
        "ListMessageMoveTasks": {"SourceArn": arn},
        "ListQueueTags": here,
        "ListQueues": {},
        "SendMessage": {**here, "MessageBody": "x"},
        "SendMessageBatch": {**here, "Entries": [{"Id": "1", "MessageBody": "x"}]},
        "ReceiveMessage": here,
        "PurgeQueue": here,
        "SetQueueAttributes": {**here, "Attributes": {"DelaySeconds": "0"}},
        "CancelMessageMoveTask": {"TaskHandle": handle},
        "StartMessageMoveTask": {"SourceArn": other_arn},
        "TagQueue": {**here, "Tags": {"a": "b"}},
        "UntagQueue": {**here, "TagKeys": ["a"]},
        "DeleteQueue": here,
    }


def with_dead_letters(sqs, name: str) -> tuple[Queue, str]:
    """A queue, and the ARN of that of its dead letters, which has some."""
    dead = create_queue(sqs, f"{name}-dead")
    # Enough to keep a slow task busy.
    for _ in range(10):
        dead.send_batch([{"Id": str(number), "MessageBody": "x"} for number in range(10)])
    return create_queue(sqs, name, RedrivePolicy=redrive_policy(dead)), dead.arn


def json_call(host: str, action: str, parameters: dict) -> Request:
    operation = json_model().operation_model(action)
    made = create_serializer("json").serialize_to_request(parameters, operation)
    headers = {name.lower(): value for name, value in made["headers"].items()}
    return Request("POST", host, headers=headers, body=made["body"])


def get_call(host: str, action: str, parameters: dict) -> Request:
    return query_call(host, query_model_of_sqs().operation_model(action), parameters)


def form_call(host: str, action: str, parameters: dict) -> Request:
    return as_form(get_call(host, action, parameters))


def query_call(host: str, operation, parameters: dict) -> Request:
    """Of any service that speaks the Query protocol. Parameters may be missing."""
    serializer = create_serializer("query", include_validation=False)
    made = serializer.serialize_to_request(parameters, operation)["body"]
    query = tuple((name, str(value)) for name, value in made.items())
    return Request("GET", host, query=query)


def as_form(request: Request) -> Request:
    """With the parameters in the body."""
    form = encoded(request.query).encode()
    headers = {"content-type": FORM}
    return replace(request, method="POST", query=(), headers=headers, body=form)


@functools.cache
def json_model() -> ServiceModel:
    return ServiceModel(Loader().load_service_model("sqs", "service-2"), "sqs")


@functools.cache
def query_model_of_sqs() -> ServiceModel:
    return ServiceModel(query_model.model(), "sqs")


@dataclass(frozen=True)
class Form:
    build: Callable[[str, str, dict], Request]
    sign: Callable[[Signer, Request], Request] = Signer.sign
    # Which then names the queue.
    is_on_the_path: bool = False

    def request(self, host: str, action: str, parameters: dict) -> Request:
        """Not signed yet."""
        if not self.is_on_the_path or "QueueUrl" not in parameters:
            return self.build(host, action, parameters)
        rest = {name: value for name, value in parameters.items() if name != "QueueUrl"}
        path = urlsplit(parameters["QueueUrl"]).path
        return replace(self.build(host, action, rest), path=path)


FORMS = {
    "json": Form(json_call),
    "query": Form(form_call),
    "query on the path": Form(form_call, is_on_the_path=True),
    "get": Form(get_call, is_on_the_path=True),
    "presigned": Form(get_call, Signer.presign, is_on_the_path=True),
}
