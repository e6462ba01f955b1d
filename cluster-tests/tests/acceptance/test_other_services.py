"""`AWS_ENDPOINT_URL` sends the calls of every AWS service to the SQS port."""

from functools import cache

import botocore.session
import pytest
from botocore import UNSIGNED
from botocore.config import Config
from botocore.exceptions import ClientError

from squorum_tests.sqs import access_keys, client

OBJECT = {"Bucket": "photos", "Key": "2024/cat.jpg"}
METRIC = {"Namespace": "shop", "MetricData": [{"MetricName": "orders", "Value": 1}]}
EVENT = {"Entries": [{"Source": "shop", "DetailType": "order", "Detail": "{}"}]}
# The client, its protocol if it has several, the name in the error, the operation and its input.
CALLS = [
    ("s3", None, "S3", "list_buckets", {}),
    ("s3", None, "S3", "list_objects_v2", {"Bucket": "photos"}),
    ("s3", None, "S3", "get_object", OBJECT),
    ("s3", None, "S3", "put_object", {**OBJECT, "Body": b"Action=ListQueues"}),
    # This is larger than any request that Squorum's own services accept.
    ("s3", None, "S3", "put_object", {**OBJECT, "Body": bytes(8 << 20)}),
    ("s3", None, "S3", "create_multipart_upload", OBJECT),
    # The path is that of a queue URL.
    ("s3", None, "S3", "get_object", {"Bucket": "queue", "Key": "jobs"}),
    ("cloudwatch", "query", "CloudWatch", "put_metric_data", METRIC),
    ("cloudwatch", "json", "CloudWatch", "put_metric_data", METRIC),
    ("cloudwatch", "smithy-rpc-v2-cbor", "CloudWatch", "put_metric_data", METRIC),
    # SNS has an action of the same name.
    ("cloudwatch", "query", "CloudWatch", "list_tags_for_resource", {"ResourceARN": "arn:a"}),
    ("events", None, "EventBridge", "put_events", EVENT),
    ("dynamodb", None, "DynamoDB", "list_tables", {}),
    ("secretsmanager", None, "Secrets Manager", "get_secret_value", {"SecretId": "a"}),
    ("cloudformation", None, "CloudFormation", "list_stacks", {}),
    ("ec2", None, "EC2", "describe_regions", {}),
    ("route53", None, "Route", "list_hosted_zones", {}),
]


@cache
def session(protocol: str | None) -> botocore.session.Session:
    """Returns a session whose CloudWatch clients use this protocol, as those of other SDKs do."""
    made = botocore.session.get_session()
    if protocol:
        made.get_service_data("cloudwatch")["metadata"]["protocols"] = [protocol]
    return made


@pytest.fixture(params=["any key", "root key", "key of AWS"])
def connect(request, node, closed_node):
    """Makes clients. With authentication, the other services' clients often keep their AWS key."""
    target, key = {
        "any key": (node, access_keys.of_users()),
        "root key": (closed_node, access_keys.ROOT),
        "key of AWS": (closed_node, access_keys.AccessKey("AKIAI44QH8DHBEXAMPLE", "unknown")),
    }[request.param]

    def make(service: str, protocol: str | None = None):
        return session(protocol).create_client(
            service,
            client.REGION,
            endpoint_url=target.endpoint,
            aws_access_key_id=key.id,
            aws_secret_access_key=key.secret,
        )

    return make


def failure(call, **arguments) -> dict:
    """Returns the response of a call that fails at its first attempt."""
    with pytest.raises(ClientError) as caught:
        call(**arguments)
    assert caught.value.response["ResponseMetadata"]["RetryAttempts"] == 0
    return caught.value.response


def test_the_error_is_in_the_protocol_of_the_service(connect):
    unexplained = {}
    for index, (service, protocol, name, operation, arguments) in enumerate(CALLS):
        api = connect(service, protocol)
        assert protocol in (None, api.meta.service_model.resolved_protocol)
        error = failure(getattr(api, operation), **arguments)["Error"]
        message = (error.get("Message") or "").lower()
        words = ("Squorum does not provide", name, "AWS_ENDPOINT_URL_SQS")
        # An SDK uses the status as the code if it cannot parse the response.
        has_code = (error.get("Code") or "").isalpha()
        if not (has_code and all(word.lower() in message for word in words)):
            unexplained[index, service, protocol, operation] = error
    assert unexplained == {}


def test_head_object_does_not_report_a_missing_object(connect):
    """The response has no body, and applications read the status 404 as an absent object."""
    response = failure(connect("s3").head_object, **OBJECT)
    assert response["ResponseMetadata"]["HTTPStatusCode"] != 404


def test_an_unsigned_call_is_recognized_by_its_target(node):
    api = client.make(node.endpoint, Config(signature_version=UNSIGNED), service="dynamodb")
    assert "does not provide" in failure(api.list_tables)["Error"]["Message"]
