"""The requests that a function receives, in each format."""

import base64
import datetime

import pytest
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from squorum_tests.programs.function import ERROR, Function, receive_count
from squorum_tests.programs.web_endpoint import Response
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import SECRET, AccessKey
from squorum_tests.sqs.bulk import wait_until_empty
from squorum_tests.sqs.client import REGION
from squorum_tests.sqs.mapping import PARTIAL_RESPONSES, Mapping, lambda_at
from squorum_tests.sqs.queue import create_queue, md5
from squorum_tests.sqs.redrive import dead_letter, send_dead_letters

ATTRIBUTES = {
    "n": {"DataType": "Number.int", "StringValue": "6"},
    "s": {"DataType": "String", "StringValue": "text"},
    "b": {"DataType": "Binary", "BinaryValue": b"\x00\x01\x02"},
}
NO_LISTS = {"stringListValues": [], "binaryListValues": []}
STANDARD = {
    "ApproximateReceiveCount",
    "SentTimestamp",
    "SenderId",
    "ApproximateFirstReceiveTimestamp",
}


def call_once(node, function):
    """Returns the request by which a node of the test's own delivers one message."""
    sqs = client.sqs(node.endpoint)
    source = create_queue(sqs, function.name)
    Mapping(lambda_at(node.endpoint), source.arn, function.name)
    source.send("é")
    return function.route.wait_for(1)[0]


@pytest.mark.lambda_fact("5.1 5.4-5")
def test_a_record_of_a_fifo_queue(connect, fifo, function):
    connect(source := fifo(), function)
    body = '{"text": "é \\ \n 😀"}'
    sent = source.send(body, group="g", id="d", MessageAttributes=ATTRIBUTES)
    (record,) = function.wait_for_records(1)
    assert list(function.route.requests[0].json()) == ["Records"]
    expected = {
        "messageId": sent["MessageId"],
        "receiptHandle": record["receiptHandle"],
        "body": body,
        "attributes": {
            **{name: str(record["attributes"][name]) for name in STANDARD},
            "SequenceNumber": sent["SequenceNumber"],
            "MessageGroupId": "g",
            "MessageDeduplicationId": "d",
        },
        "messageAttributes": {
            "n": {"stringValue": "6", **NO_LISTS, "dataType": "Number.int"},
            "s": {"stringValue": "text", **NO_LISTS, "dataType": "String"},
            "b": {"binaryValue": "AAEC", **NO_LISTS, "dataType": "Binary"},
        },
        "md5OfMessageAttributes": sent["MD5OfMessageAttributes"],
        "md5OfBody": md5(body),
        "eventSource": "aws:sqs",
        "eventSourceARN": source.arn,
        "awsRegion": REGION,
    }
    assert list(record.items()) == list(expected.items())


@pytest.mark.lambda_fact("5.2 5.4-5")
@pytest.mark.parametrize(("window", "digest"), [(0, "absent"), (1, None)])
def test_a_record_without_message_attributes(connect, queue, function, window, digest):
    connect(source := queue(), function, BatchSize=1, MaximumBatchingWindowInSeconds=window)
    source.send()
    (record,) = function.wait_for_records(1)
    assert record["attributes"].keys() == STANDARD
    assert receive_count(record) == 1
    assert record["messageAttributes"] == {}
    assert record.get("md5OfMessageAttributes", "absent") == digest


@pytest.mark.lambda_fact("5.3")
def test_optional_system_attributes(connect, queue, function):
    source, dead = queue(), queue()
    trace = "Root=1-5759e988-bd862e3fe1be46a994272793"
    header = {"AWSTraceHeader": {"DataType": "String", "StringValue": trace}}
    send_dead_letters(source, dead)
    source.send(group="tenant", MessageSystemAttributes=header)
    dead_letter(source, dead)
    connect(dead, function)
    attributes = function.wait_for_records(1)[0]["attributes"]
    assert {name: attributes[name] for name in attributes.keys() - STANDARD} == {
        "AWSTraceHeader": trace,
        "DeadLetterQueueSourceArn": source.arn,
        "MessageGroupId": "tenant",
    }


@pytest.mark.lambda_fact("5.6")
def test_a_retry_changes_only_the_handle_and_the_count(connect, queue, function):
    function.answer(ERROR)
    connect(source := queue(), function, quick_retries=True)
    source.send()
    first, second = function.wait_for_records(2)
    assert second.pop("receiptHandle") != first.pop("receiptHandle")
    first["attributes"]["ApproximateReceiveCount"] = "2"
    assert second == first


@pytest.mark.lambda_fact("11.1-2 12.6")
def test_an_invocation_is_synchronous_and_goes_to_the_exact_url(connect, queue, take):
    function = take("invoke")
    connect(source := queue(), f"{function.name}:PROD")
    source.send()
    (request,) = function.route.wait_for(1)
    assert (request.method, function.endpoint.url + request.target) == ("POST", function.url)
    assert request.headers["Content-Type"] == "application/json"
    assert request.headers.get("X-Amz-Invocation-Type", "RequestResponse") == "RequestResponse"
    assert request.headers.get("X-Amz-Log-Type", "None") == "None"
    assert request.headers["Authorization"] is None


@pytest.mark.lambda_fact("11.4 12.1")
def test_signatures_match_those_of_botocore(node_with):
    arn = "arn%3Aaws%3Alambda%3Aeu-west-1%3A111122223333%3Afunction%3Aresize"
    path = f"/2015-03-31/functions/{arn}/invocations?Qualifier=%24LATEST"
    node = node_with(function := Function("signed", path, sigv4_region="eu-west-1"))
    key = AccessKey("ASIAOFTHENODE", SECRET, "token")
    node.environment |= key.environment
    node.start()
    request = call_once(node, function)
    # Iterating over the headers gives their names exactly as they were sent.
    spelled = {"Host", "Content-Type", "Content-Length", "User-Agent", "Authorization"}
    assert set(request.headers) >= {*spelled, "X-Amz-Date", "X-Amz-Security-Token"}
    parts = request.headers["Authorization"].removeprefix("AWS4-HMAC-SHA256 ").split(",")
    given = dict(part.strip().split("=") for part in parts)
    moment, signed = request.headers["X-Amz-Date"], given["SignedHeaders"].split(";")
    assert given["Credential"] == f"{key.id}/{moment[:8]}/eu-west-1/lambda/aws4_request"
    assert request.headers["X-Amz-Security-Token"] == key.token
    assert {"host", "x-amz-date", "x-amz-security-token"} <= set(signed)
    headers = {name: request.headers[name] for name in signed}
    same = AWSRequest("POST", function.endpoint.url + request.target, headers, request.body)
    same.context["timestamp"] = moment
    signer = SigV4Auth(Credentials(key.id, key.secret, key.token), "lambda", "eu-west-1")
    text = signer.string_to_sign(same, signer.canonical_request(same))
    assert (request.target, given["Signature"]) == (path, signer.signature(text, same))


def test_a_password_in_the_url_is_sent_as_basic_authentication(serve):
    with Function("guarded") as function:
        url = function.url.replace("//", "//ana:open%2Csesame@")
        node = serve("--function", f"guarded={url}")
        request = call_once(node, function)
    credentials = base64.b64encode(b"ana:open,sesame").decode()
    assert request.headers["Authorization"] == f"Basic {credentials}"
    assert request.headers["Host"] == function.endpoint.url.removeprefix("http://")
    assert "sesame" not in node.log_path.read_text()


@pytest.mark.lambda_fact("13.1-2")
def test_sqsd_sends_the_body_and_puts_the_rest_in_headers(connect, queue, take):
    connect(source := queue(), function := take("sqsd"))
    sent = source.send("é, not JSON", MessageAttributes=ATTRIBUTES)
    (request,) = function.route.wait_for(1)
    assert request.body.decode() == "é, not JSON"
    expected = {
        "Content-Type": "application/json",
        "X-Aws-Sqsd-Msgid": sent["MessageId"],
        "X-Aws-Sqsd-Queue": source.name,
        "X-Aws-Sqsd-Receive-Count": "1",
        "X-Aws-Sqsd-Attr-n": "6",
        "X-Aws-Sqsd-Attr-s": "text",
        "X-Aws-Sqsd-Attr-b": None,
    }
    assert {name: request.headers[name] for name in expected} == expected
    assert request.headers["User-Agent"].startswith("aws-sqsd/")
    received = datetime.datetime.fromisoformat(request.headers["X-Aws-Sqsd-First-Received-At"])
    assert abs(datetime.datetime.now(datetime.UTC) - received).total_seconds() < 300


def test_sqsd_ignores_batches_and_cannot_be_given_extra_headers(connect, queue, take):
    source, function = queue(), take("sqsd")
    function.answer(then=Response(200, "not a partial batch response"))
    unsafe = {"a": {"DataType": "String", "StringValue": "x\r\nX-Injected: yes"}}
    for body in "abc":
        source.send(body, MessageAttributes=unsafe)
    connect(source, function, BatchSize=10, **PARTIAL_RESPONSES)
    wait_until_empty(source)
    assert sorted(request.body for request in function.route.requests) == [b"a", b"b", b"c"]
    assert [request.headers["X-Injected"] for request in function.route.requests] == [None] * 3
