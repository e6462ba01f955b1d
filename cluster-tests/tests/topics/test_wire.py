"""SNS byte by byte, and what it answers for SMS and mobile push."""

import re

import pytest

from squorum_tests.sqs.client import ACCOUNT, REGION
from squorum_tests.sqs.queue import refused
from squorum_tests.sqs.raw_http import RawConnection
from squorum_tests.sqs.topic import invalid, queue_arn

NAMESPACE = 'xmlns="http://sns.amazonaws.com/doc/2010-03-31/"'


@pytest.fixture
def call(node):
    with RawConnection(node.port) as connection:
        yield lambda action, path="/", **fields: connection.query(
            path, {"Action": action, "Version": "2010-03-31", **fields}
        )


def elements(answer) -> str:
    """Their names, without the root and the metadata."""
    return " ".join(re.findall(r"<(\w+/?)>", answer.body.decode())[:-2])


@pytest.mark.sns("2.1-2 2.8")
def test_a_success(call, topic):
    answer = call("CreateTopic", f"/?Name={topic.name}")
    assert (answer.status, answer.headers["content-type"]) == (200, "text/xml")
    assert answer.body.decode() == (
        f"<CreateTopicResponse {NAMESPACE}>\n  <CreateTopicResult>\n"
        f"    <TopicArn>{topic.arn}</TopicArn>\n  </CreateTopicResult>\n  <ResponseMetadata>\n"
        f"    <RequestId>{answer.headers['x-amzn-requestid']}</RequestId>\n"
        "  </ResponseMetadata>\n</CreateTopicResponse>\n"
    )


@pytest.mark.sns("2.12")
def test_an_error(call):
    answer = call("Publish", Message="m", PhoneNumber='"<')
    assert answer.body.decode() == (
        f"<ErrorResponse {NAMESPACE}>\n  <Error>\n    <Type>Sender</Type>\n"
        "    <Code>InvalidParameter</Code>\n    <Message>Invalid parameter: PhoneNumber Reason: "
        "&quot;&lt; is not valid to publish to</Message>\n  </Error>\n"
        f"  <RequestId>{answer.headers['x-amzn-requestid']}</RequestId>\n</ErrorResponse>\n"
    )


@pytest.mark.sns("1.2 1.15 2.4 2.7 2.9-11")
def test_elements_and_their_order(call, topic, fifo_topic):
    ids = {"MessageGroupId": "g", "MessageDeduplicationId": "d"}
    assert (
        elements(call("Publish", TopicArn=fifo_topic.arn, Message="m", **ids))
        == "PublishResult SequenceNumber MessageId"
    )
    names = {"1.Id": "a", "1.Message": "m", "2.Id": "b", "2.Message": "m", "2.Subject": ""}
    entries = {f"PublishBatchRequestEntries.member.{name}": it for name, it in names.items()}
    assert (
        elements(call("PublishBatch", TopicArn=topic.arn, **entries))
        == "PublishBatchResult Failed member Code SenderFault Id Message Successful member MessageId Id"
    )
    topic.subscribe(queue_arn("q"))
    assert elements(call("ListSubscriptionsByTopic", TopicArn=topic.arn)).endswith(
        "Subscriptions member Owner Protocol Endpoint SubscriptionArn TopicArn"
    )
    assert elements(call("ListTagsForResource", ResourceArn=topic.arn)).endswith("Result Tags/")
    assert (
        elements(call("UntagResource", ResourceArn=topic.arn, **{"TagKeys.member.1": "k"}))
        == "UntagResourceResult/"
    )
    assert elements(call("DeleteTopic", TopicArn=topic.arn)) == ""


@pytest.mark.sns("1.30 2.13")
@pytest.mark.parametrize(
    ("action", "message"),
    [
        ("Nope", "Could not find operation Nope for version 2010-03-31"),
        ("OptInPhoneNumber", "Squorum does not support the operation OptInPhoneNumber"),
    ],
)
def test_an_unknown_action(call, action, message):
    answer = call(action)
    assert answer.status == 400
    assert b'xmlns="http://webservices.amazon.com/AWSFault/2005-15-09"' in answer.body
    assert message.encode() in answer.body


@pytest.mark.sns("2.14-15 3.1")
def test_a_missing_member(sns):
    text = (
        "1 validation error detected: Value null at 'attributes' failed to satisfy constraint: "
        "Member must not be null"
    )
    with refused("ValidationError", text):
        sns.create_platform_application(Name="a", Platform="ADM")
    with invalid("SubscriptionArn Reason: no value for required parameter"):
        sns.unsubscribe()


@pytest.mark.sns("1.18-22 1.24")
def test_sms_and_mobile_push(sns):
    assert sns.list_platform_applications()["PlatformApplications"] == []
    assert sns.list_phone_numbers_opted_out()["phoneNumbers"] == []
    assert sns.get_sms_attributes()["attributes"] == {"MonthlySpendLimit": "1"}
    assert sns.check_if_phone_number_is_opted_out(phoneNumber="+15550100")["isOptedOut"] is False
    arn = f"arn:aws:sns:{REGION}:{ACCOUNT}:endpoint/APNS/a/b"
    with refused("NotFound", "PlatformApplication does not exist", 404):
        sns.get_platform_application_attributes(PlatformApplicationArn=arn)
    with refused("NotFound", "Endpoint does not exist", 404):
        sns.get_endpoint_attributes(EndpointArn=arn)
    with invalid("Platform Reason: Squorum does not support mobile push"):
        sns.create_platform_application(Name="a", Platform="APNS", Attributes={"a": "b"})
    with invalid("PhoneNumber Reason: Squorum does not support SMS"):
        sns.publish(PhoneNumber="+15550100", Message="m")
    with invalid("TargetArn Reason: No endpoint found for the target arn specified"):
        sns.publish(TargetArn=arn, Message="m")
