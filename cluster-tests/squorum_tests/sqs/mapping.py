"""Event source mappings, managed through Lambda's API."""

import contextlib
import json
from collections.abc import Iterator
from functools import partial
from typing import Any
from urllib.parse import urlsplit

import pytest
from botocore.exceptions import ClientError
from botocore.serialize import create_serializer

from squorum_tests.nodes.node import Node
from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import wait_until_empty
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.signatures import Request
from squorum_tests.waiting import wait_for

PARTIAL_RESPONSES = {"FunctionResponseTypes": ["ReportBatchItemFailures"]}
STATUSES = {
    "AccessDeniedException": 403,
    "ResourceNotFoundException": 404,
    "ResourceConflictException": 409,
}


lambda_at = partial(client.unchecked, "lambda")


class Mapping:
    """Creates the mapping. Responses are returned without boto3's metadata."""

    def __init__(self, api: Any, queue_arn: str, function_name: str, **settings: Any) -> None:
        self.api = api
        self.created = members(
            api.create_event_source_mapping(
                EventSourceArn=queue_arn, FunctionName=function_name, **settings
            )
        )
        self.uuid: str = self.created["UUID"]
        self.arn: str = self.created["EventSourceMappingArn"]

    def get(self) -> dict[str, Any]:
        return members(self.api.get_event_source_mapping(UUID=self.uuid))

    def update(self, **settings: Any) -> dict[str, Any]:
        return members(self.api.update_event_source_mapping(UUID=self.uuid, **settings))

    def delete(self) -> dict[str, Any]:
        return members(self.api.delete_event_source_mapping(UUID=self.uuid))

    def tags(self) -> dict[str, str]:
        return self.api.list_tags(Resource=self.arn)["Tags"]


def assert_delivers(queue: Queue) -> None:
    """Checks that a mapping consumes the queue."""
    queue.send()
    wait_until_empty(queue)


def assert_stopped(node: Node, queue: Queue, reason: str) -> str:
    """Checks that the queue's mapping becomes idle and reads nothing. Returns the whole reason."""

    def idle_reason() -> str:
        functions = json.loads(node.admin_get("/functions", 30)[1])["functions"]
        triggers = (it for function in functions for it in function["triggers"])
        (trigger,) = (it for it in triggers if it["source"] == queue.arn)
        return trigger["delivery"].get("idle_reason") or ""

    wait_for(lambda: reason in idle_reason())
    before = queue.counters()
    queue.send()
    found = idle_reason()
    assert queue.counters() == (before[0] + 1, 0, 0)
    return found


def members(response: dict[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in response.items() if name != "ResponseMetadata"}


def filters(*patterns: dict[str, Any] | str) -> dict[str, Any]:
    """Returns the FilterCriteria argument. A string is sent as it is."""
    texts = [it if isinstance(it, str) else json.dumps(it) for it in patterns]
    return {"FilterCriteria": {"Filters": [{"Pattern": text} for text in texts]}}


def rest_call(api: Any, action: str, **parameters: Any) -> Request:
    """Returns the unsigned request that the client would send."""
    operation = api.meta.service_model.operation_model(action)
    built = create_serializer("rest-json", False).serialize_to_request(parameters, operation)
    query = tuple(
        (name, str(value))
        for name, values in built["query_string"].items()
        for value in (values if isinstance(values, list) else [values])
    )
    host = urlsplit(api.meta.endpoint_url).netloc
    return Request(built["method"], host, built["url_path"], query, {}, built["body"])


@contextlib.contextmanager
def rejected(message: str = "…", code: str = "InvalidParameterValueException") -> Iterator[None]:
    """Expects the block to fail with this error. A message that starts with "…" is a substring."""
    with pytest.raises(ClientError) as caught:
        yield
    response = caught.value.response
    error = response["Error"]
    assert error["Code"] == code, error
    assert response["ResponseMetadata"]["HTTPStatusCode"] == STATUSES.get(code, 400), error
    if message.startswith("…"):
        assert message[1:] in error["Message"]
    else:
        assert error["Message"] == message
