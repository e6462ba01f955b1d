"""Lambda's REST protocol as it appears on the wire, and the AWS CLI as a client of it."""

import json
import sys
import uuid
from dataclasses import replace

import pytest

from squorum_tests.programs import clients
from squorum_tests.sqs import access_keys
from squorum_tests.sqs.mapping import rest_call
from squorum_tests.sqs.signatures import Signer

COLLECTION = "/2015-03-31/event-source-mappings"
CLIS = {
    "version-1": [str(clients.INSTALLED / "awscli/bin/aws")],
    "version-2": [clients.SYSTEM_PYTHON, "/usr/bin/aws"],
}


@pytest.fixture
def call(api):
    """Sends the request of an action, after replacing the given parts of it."""
    signer = Signer(access_keys.of_account(None), service="lambda")

    def call(action, parameters, **parts):
        return signer.sign(replace(rest_call(api, action, **parameters), **parts)).send()

    return call


@pytest.mark.lambda_fact("1.1-6 1.10")
def test_statuses_and_bodies(call, queue, function):
    pair = {"EventSourceArn": queue().arn, "FunctionName": function.name}
    created = call("CreateEventSourceMapping", pair)
    assert (created.status, created.headers["content-type"]) == (202, "application/json")
    uuid.UUID(created.headers["x-amzn-requestid"])
    assert isinstance(created.json["LastModified"], float)
    assert None not in created.json.values()
    assert created.json.keys().isdisjoint({"Tags", "LastProcessingResult", "StartingPosition"})
    mapping = {"UUID": created.json["UUID"]}
    resource = {"Resource": created.json["EventSourceMappingArn"]}
    found = {**created.json, "State": "Enabled"}
    for action, parameters, status, body in (
        ("GetEventSourceMapping", mapping, 200, found),
        ("ListEventSourceMappings", pair, 200, {"EventSourceMappings": [found]}),
        ("TagResource", {**resource, "Tags": {"a": "1", "b": "2", "c": "3"}}, 204, None),
        ("UntagResource", {**resource, "TagKeys": ["a", "b", "missing"]}, 204, None),
        ("ListTags", resource, 200, {"Tags": {"c": "3"}}),
    ):
        answer = call(action, parameters)
        assert (answer.status, answer.json if answer.body else None) == (status, body), action
    assert call("UpdateEventSourceMapping", {**mapping, "BatchSize": 1}).status == 202
    assert call("DeleteEventSourceMapping", mapping).status == 202


@pytest.mark.lambda_fact("1.8")
def test_older_clients_add_a_slash(call, queue, function):
    pair = {"EventSourceArn": queue().arn, "FunctionName": function.name}
    created = call("CreateEventSourceMapping", pair, path=f"{COLLECTION}/")
    (found,) = call("ListEventSourceMappings", pair, path=f"{COLLECTION}/").json[
        "EventSourceMappings"
    ]
    assert found["UUID"] == created.json["UUID"]
    call("DeleteEventSourceMapping", {"UUID": found["UUID"]})


@pytest.mark.lambda_fact("4.1 4.4 4.16")
def test_the_shape_of_errors(call, queue):
    pair = {"EventSourceArn": queue().arn, "FunctionName": "unknown"}
    missing = call("GetEventSourceMapping", {"UUID": str(uuid.uuid4())})
    assert missing.headers["x-amzn-errortype"] == "ResourceNotFoundException"
    assert missing.json == {"Type": "User", "Message": "The resource you requested does not exist."}
    invalid = call("CreateEventSourceMapping", pair)
    assert invalid.headers["x-amzn-errortype"] == "InvalidParameterValueException"
    assert invalid.json == {"Type": "User", "message": "Function does not exist"}
    out_of_range = call("CreateEventSourceMapping", {**pair, "BatchSize": 0})
    assert out_of_range.headers["x-amzn-errortype"] == "ValidationException"
    assert list(out_of_range.json) == ["message"]


def test_malformed_requests_are_client_errors(api, call, queue, function):
    pair = {"EventSourceArn": queue().arn, "FunctionName": function.name}
    wrong_members = (
        {"BatchSize": "ten"},
        {"BatchSize": 2**64},
        {"Enabled": []},
        {"FunctionName": None},
        {"FunctionName": "f" * 257},
        {"EventSourceArn": "arn:"},
        {"FilterCriteria": {"Filters": [{"Pattern": "[" * 4000}]}},
        {"FilterCriteria": {"Filters": [None]}},
        {"Tags": {"": "value"}},
        {"Tags": {"key": "v" * 257}},
    )
    bodies = [b"", b"{", b"[]", b"null", b"\xff", b"[" * 100_000]
    bodies += [json.dumps(pair | wrong).encode() for wrong in wrong_members]
    answers = {body[-80:]: call("CreateEventSourceMapping", {}, body=body) for body in bodies}
    for query in ({"MaxItems": "many"}, {"MaxItems": 0}, {"Marker": "!"}):
        answers[str(query)] = call("ListEventSourceMappings", query)
    for path in (f"{COLLECTION}/%FF", f"{COLLECTION}/a/b", "/2017-03-31/tags/%"):
        answers[path] = call("ListEventSourceMappings", {}, path=path)
    answers["PATCH"] = call("ListEventSourceMappings", {}, method="PATCH")
    wrong = {
        case: (answer.status, answer.body)
        for case, answer in answers.items()
        if answer.status not in (400, 404) or "x-amzn-errortype" not in answer.headers
    }
    assert wrong == {}
    assert api.list_event_source_mappings(FunctionName=function.name)["EventSourceMappings"] == []


@pytest.mark.long("each command loads the whole CLI")
@pytest.mark.lambda_fact("1.8 1.11")
@pytest.mark.parametrize("version", CLIS)
def test_aws_cli(node, queue, function, tmp_path, version):
    def aws(*arguments):
        command = [*CLIS[version], "--endpoint-url", node.endpoint, "lambda", *arguments]
        printed = clients.run(command, node.endpoint, tmp_path, AWS_EC2_METADATA_DISABLED="true")
        return json.loads(printed)

    source = queue()
    created = aws(
        *("create-event-source-mapping", "--function-name", function.name),
        *("--event-source-arn", source.arn, "--batch-size", "5"),
        *("--function-response-types", "ReportBatchItemFailures"),
    )
    source.send("hello")
    assert function.wait_for_records(1)[0]["body"] == "hello"
    mapping = ("--uuid", created["UUID"])
    assert aws("update-event-source-mapping", *mapping, "--no-enabled")["State"] == "Disabling"
    found = aws("get-event-source-mapping", *mapping)
    assert (found["State"], found["BatchSize"]) == ("Disabled", 5)
    listed = aws("list-event-source-mappings", "--function-name", function.name)
    assert listed["EventSourceMappings"] == [found]
    assert aws("delete-event-source-mapping", *mapping)["State"] == "Deleting"


@pytest.mark.long("starts an interpreter that loads boto3")
@pytest.mark.lambda_fact("1.11")
def test_the_endpoint_can_come_from_the_environment(node, function, tmp_path):
    program = (
        "import boto3\n"
        f"print(boto3.client('lambda').get_function_configuration(FunctionName='{function.name}'))"
    )
    # The general endpoint is the function's, which cannot answer this call.
    printed = clients.run(
        [sys.executable, "-c", program],
        function.url,
        tmp_path,
        AWS_ENDPOINT_URL_LAMBDA=node.endpoint,
        AWS_EC2_METADATA_DISABLED="true",
    )
    assert function.arn in printed
