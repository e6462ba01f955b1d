"""A request that has no effect writes a small audit event, whatever its caller puts into it."""

import json
from dataclasses import replace
from urllib.parse import quote

import pytest
from botocore.serialize import create_serializer

from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT, AccessKey
from squorum_tests.sqs.declared import IAM_VALUES, admin_routes, declared_actions
from squorum_tests.sqs.every_action import as_form, json_call
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.policies import allow, document
from squorum_tests.sqs.signatures import Request, Signer
from squorum_tests.sqs.topic import Topic
from squorum_tests.waiting import wait_for

LINE_BYTES_MAX = 4096
# JSON needs two bytes for a quotation mark, and the log needs six for a line separator.
PADDING = '"\u2028' * 150
ENTRIES = 10
SCALARS = {"boolean": True, "integer": 1, "long": 1, "timestamp": 1, "blob": b"x"}
# IAM and STS check the form of every parameter before they authorize a request.
LARGE_IAM_VALUES = IAM_VALUES | {
    "PolicyDocument": '"' * 20_000,
    "Policy": '"' * 2_000,
    "Tags": [{"Key": f"k{number}", "Value": "v" * 256} for number in range(50)],
}


@pytest.fixture(scope="module")
def shared_nodes(start_closed_for_module):
    return [start_closed_for_module("--audit-log", "audit.json")]


@pytest.fixture
def host(node):
    return f"{node.place.host}:{node.port}"


@pytest.fixture
def logged(node, sqs, unique):
    """Sends requests, and returns the lines that they add to the log."""
    log = node.directory / "audit.json"

    def flush() -> bytes:
        marker = unique()
        sqs.list_queues(QueueNamePrefix=marker)
        wait_for(lambda: marker.encode() in (text := log.read_bytes()) and text.endswith(b"\n"))
        return log.read_bytes()

    def send(requests: list[Request]) -> list[bytes]:
        start = len(flush())
        for request in requests:
            request.send()
        return flush()[start:].splitlines(keepends=True)[:-1]

    return send


def padded(shape, depth: int = 0):
    """Returns a large value of a shape, with every optional member."""
    count = range(ENTRIES if depth < 2 else 1)
    match shape.type_name:
        case "structure":
            return {name: padded(it, depth + 1) for name, it in shape.members.items()}
        case "list":
            return [padded(shape.member, depth + 1) for _ in count]
        case "map":
            return {f"{number}{PADDING}": padded(shape.value, depth + 1) for number in count}
        case name:
            return SCALARS.get(name, PADDING)


def request_for(host: str, operation, parameters: dict) -> Request:
    protocol = operation.service_model.protocol
    made = create_serializer(protocol, False).serialize_to_request(parameters, operation)
    if protocol == "query":
        query = tuple((name, str(value)) for name, value in made["body"].items())
        return as_form(Request("POST", host, query=query))
    headers = {name.lower(): value for name, value in made["headers"].items()}
    query = tuple((name, str(value)) for name, value in dict(made["query_string"]).items())
    return Request(made["method"], host, made["url_path"], query, headers, made["body"] or b"")


def assert_small(lines: list[bytes]) -> None:
    events = [(json.loads(line)["eventName"][:60], len(line)) for line in lines]
    assert [(name, size) for name, size in events if size > LINE_BYTES_MAX] == []


@pytest.mark.parametrize("service", ["sqs", "sns", "iam", "sts", "lambda"])
def test_every_action(node, host, sns, queue, user, unique, logged, service):
    model = client.of_service(service, node.endpoint, ROOT).meta.service_model
    existing = {"QueueUrl": queue().url, "TopicArn": Topic(sns, unique()).arn}
    signer, requests = Signer(user(), service=service), []
    for action in sorted(declared_actions(service)):
        operation = model.operation_model(action)
        large = padded(operation.input_shape) if operation.input_shape else {}
        # With a valid resource, a request gets as far as authorization.
        valid = large | {name: it for name, it in existing.items() if name in large}
        if service in ("iam", "sts"):
            valid = {name: it for name, it in LARGE_IAM_VALUES.items() if name in large}
        for parameters in [large] if valid == large else [large, valid]:
            request = request_for(host, operation, parameters).having(user_agent='"' * 3000)
            requests += [request, signer.sign(request)]
    lines = logged(requests)
    assert len(lines) >= len(declared_actions(service))
    assert_small(lines)


def test_every_admin_route(node, user, logged):
    host, signer = f"{node.place.host}:{node.admin_port}", Signer(user(), service="squorum")
    headers = {"content-type": "application/json", "user-agent": '"' * 3000}
    body = json.dumps({"positions": ["p" * 1000] * 15}).encode()
    query = (("id", PADDING), ("body", PADDING))
    requests = []
    for method, route in sorted(admin_routes()):
        path = route.format(account=quote(PADDING), name=quote(PADDING), group=quote(PADDING))
        request = Request(method, host, path, query, headers, body)
        requests += [request, signer.sign(request)]
    lines = logged(requests)
    assert len(lines) >= len(admin_routes())
    assert_small(lines)


def test_a_truncated_denial_says_who_tried_what(host, iam, queue, unique, logged):
    target, name = queue(), unique()
    attributes = {"Policy": "p" * 60_000, "RedrivePolicy": "r" * 60_000}
    parameters = {"QueueUrl": target.url, "Attributes": attributes}
    request = json_call(host, "SetQueueAttributes", parameters)
    keys = [new_user(iam, name), AccessKey(ROOT.id, "wrong")]
    lines = logged([request, *(Signer(key).sign(request) for key in keys)])
    assert_small(lines)
    unsigned, denied, _ = map(json.loads, lines)
    assert denied["userIdentity"]["userName"] == name
    for event in (unsigned, denied):
        assert (event["errorCode"], event["squorum"]["truncated"]) == ("AccessDenied", True)
        assert event["requestParameters"]["queueUrl"] == target.url
        assert event["requestParameters"]["attributes"].keys() == attributes.keys()
        assert [it["ARN"] for it in event["resources"]] == [target.arn]


def test_an_authorized_change_is_complete_and_a_read_is_small(host, queue, logged):
    target = queue()
    statement = {**allow("sqs:SendMessage"), "Principal": {"AWS": client.ACCOUNT}}
    policy = document(*({**statement, "Sid": f"{'s' * 300}{it}"} for it in range(15)))
    here = {"QueueUrl": target.url}
    change = json_call(host, "SetQueueAttributes", {**here, "Attributes": {"Policy": policy}})
    read = json_call(host, "GetQueueAttributes", {**here, "AttributeNames": ["All"] * 5000})
    missing = replace(change, body=change.body.replace(target.name.encode(), b"missing"))
    changed, *others = logged([Signer(ROOT).sign(it) for it in (change, read, missing)])
    assert len(changed) > LINE_BYTES_MAX
    assert json.loads(changed)["requestParameters"]["attributes"] == {"Policy": policy}
    assert len(others) == 2
    assert_small(others)
