"""SNS behavior recorded in `behavioral/sns` of github.com/aws/aws-emulator-evaluation-suite, and
valid messages that must not be dropped."""

import json

import pytest

from squorum_tests.sqs import client
from squorum_tests.sqs.policies import allow, document
from squorum_tests.sqs.queue import md5, refused
from squorum_tests.sqs.topic import RAW, Topic, envelope_in, invalid, queue_arn

DEEP = 20_000
RETRIES = {"numRetries": 5, "minDelayTarget": 1, "maxDelayTarget": 10}


def number(text: str) -> dict:
    return {"n": {"DataType": "Number", "StringValue": text}}


@pytest.mark.parametrize(
    "member",
    [
        r'"t":"\ud83d"',
        r'"\udc00":1',
        '"t":1e999',
        '"t":' + "9" * 400,
        '"t":' + "[" * DEEP + "]" * DEEP,
        '"t":' + '{"a":' * DEEP + "1" + "}" * DEEP,
    ],
    ids=["surrogate", "key", "exponent", "digits", "arrays", "objects"],
)
def test_body_filter_reads_all_valid_json(topic, queue, member):
    filtered = {"FilterPolicy": {"k": ["v"]}, "FilterPolicyScope": "MessageBody"}
    topic.subscribe(inbox := queue(), **filtered, **RAW)
    bodies = [f'{{{member},"k":"{value}"}}' for value in ("v", "other")]
    for body in bodies:
        topic.publish(body)
    assert inbox.all_bodies(wait=0) == bodies[:1]


def test_filters_match_the_unusual_values_themselves(topic, queue):
    policy = {"s": [{"prefix": "cut "}], "n": [{"numeric": [">", 1]}], "a": ["v"]}
    topic.subscribe(by_body := queue(), FilterPolicy=policy, FilterPolicyScope="MessageBody", **RAW)
    topic.subscribe(by_attribute := queue(), FilterPolicy={"a": ["v"]}, **RAW)
    body = r'{"s":"cut \ud83d","n":1e999,"a":' + "[" * 200 + '"v"' + "]" * 200 + "}"
    array = {"DataType": "String.Array", "StringValue": r'["\ud83d",1e999,"v"]'}
    topic.publish(body, MessageAttributes={"a": array})
    assert by_body.bodies() == by_attribute.bodies() == [body]


def test_queue_size_limit_does_not_apply_to_topics(topic, queue):
    topic.subscribe(raw := queue(MaximumMessageSize=1024), **RAW)
    topic.subscribe(enveloped := queue(MaximumMessageSize=1024))
    topic.publish(body := "x" * 4096)
    assert raw.bodies() == [body]
    assert envelope_in(enveloped)["Message"] == body


@pytest.mark.parametrize("body", ["\uffff\ufffe", '"' * (1 << 20)], ids=["noncharacters", "2 MiB"])
def test_every_message_fits_an_envelope(topic, queue, body):
    topic.set(MaximumMessageSize=1 << 20)
    topic.subscribe(inbox := queue())
    topic.publish(body)
    assert envelope_in(inbox)["Message"] == body


@pytest.mark.parametrize(
    ("texts", "expected"),
    [
        ('{"default":"d","sqs":7}', "7"),
        ('{"default":"d","sqs":""}', ""),
        ('{"default":"d","sqs":null}', "d"),
        ('{"default":"d","sqs":{"a":1}}', "d"),
        ('{"default":true}', "true"),
        ('{"default":null}', "null"),
        (r'{"default":"d","email":"\ud83d"}', "d"),
    ],
)
def test_message_structure_sends_scalars_as_text(topic, queue, texts, expected):
    topic.subscribe(raw := queue(), **RAW)
    topic.subscribe(enveloped := queue())
    topic.publish(texts, MessageStructure="json")
    message = raw.receive_one()
    assert (message["Body"], message["MD5OfBody"]) == (expected, md5(expected))
    assert envelope_in(enveloped)["Message"] == expected


def test_only_raw_delivery_normalizes_numbers(topic, queue):
    topic.subscribe(raw := queue(), **RAW)
    topic.subscribe(enveloped := queue())
    topic.publish(MessageAttributes=number("+1.50e3"))
    assert envelope_in(enveloped)["MessageAttributes"]["n"]["Value"] == "+1.50e3"
    message, plain = raw.receive_one(), raw.send(MessageAttributes=number("1500"))
    assert message["MessageAttributes"] == number("1500")
    assert message["MD5OfMessageAttributes"] == plain["MD5OfMessageAttributes"]


def test_limits_of_numbers(topic):
    for text in ("1" * 38, "9e125", "1e-128"):
        topic.publish(MessageAttributes=number(text))
    scale = "scale must be 10^-128 and 10^126"
    precision = "must have less than 38 precision digits"
    for text, rule in {"1" * 39: precision, "1E+126": scale, "1e-129": scale}.items():
        with refused(
            "ParameterValueInvalid", f"Message attribute 'n' number value [{text}] {rule}."
        ):
            topic.publish(MessageAttributes=number(text))


@pytest.mark.sns("6.27 12.13")
def test_delivery_policy_of_a_subscription(topic):
    given = {"DeliveryPolicy": {"healthyRetryPolicy": RETRIES}}
    subscription = topic.subscribe(queue_arn("absent"), **given)
    assert topic.subscribe(queue_arn("absent"), **given).arn == subscription.arn
    subscription.set(**RAW)
    unset = ("numMaxDelayRetries", "numNoDelayRetries", "numMinDelayRetries", "backoffFunction")
    stored = subscription.attributes()["DeliveryPolicy"]
    assert json.loads(stored) == {
        "healthyRetryPolicy": RETRIES | dict.fromkeys(unset),
        **dict.fromkeys(("sicklyRetryPolicy", "throttlePolicy", "requestPolicy")),
        "guaranteed": False,
    }
    subscription.set(DeliveryPolicy=stored)
    assert subscription.attributes()["DeliveryPolicy"] == stored
    with invalid("DeliveryPolicy: healthyRetryPolicy.numRetries must be specified"):
        subscription.set(DeliveryPolicy={"healthyRetryPolicy": {**RETRIES, "numRetries": None}})
    subscription.set(DeliveryPolicy="")
    assert "DeliveryPolicy" not in subscription.attributes()


def test_null_members_of_a_topic_delivery_policy_are_removed(topic):
    retries = {**RETRIES, "backoffFunction": None}
    http = {"defaultHealthyRetryPolicy": retries, "defaultThrottlePolicy": None}
    topic.set(DeliveryPolicy={"http": {**http, "disableSubscriptionOverrides": None}})
    assert json.loads(topic.attributes()["DeliveryPolicy"]) == {
        "http": {"defaultHealthyRetryPolicy": RETRIES, "disableSubscriptionOverrides": False}
    }


def test_topic_policy_is_normalized(sns, topic):
    written = allow("sns:ListTagsForResource", Principal={"AWS": [client.ACCOUNT]})
    topic.set(Policy={"Statement": written})
    returned = topic.attributes()["Policy"]
    principal = {"AWS": [f"arn:aws:iam::{client.ACCOUNT}:root"]}
    assert json.loads(returned) == {"Statement": [{**written, "Principal": principal}]}
    assert Topic(sns, topic.name, Policy=returned).arn == topic.arn
    topic.set(Policy=document(allow("sns:Publish")))


@pytest.mark.parametrize(
    ("name", "value", "reason"),
    [
        ("DisplayName", "d" * 101, "DisplayName"),
        ("Policy", "{not json", "Policy Error: null"),
        ("SignatureVersion", "3", "SignatureVersion: Invalid value '[3]'. Must be 1 or 2."),
        ("TracingConfig", "Sampled", "Invalid tracing config value: Sampled"),
        ("FifoThroughputScope", "Topic", "AttributeName"),
        ("SQSSuccessFeedbackRoleArn", "x", "SQSSuccessFeedbackRoleArn: x is not a valid role to…"),
        ("MaximumMessageSize", "1023", "MaximumMessageSize: 1023 is not an integer between…"),
        (
            "SQSSuccessFeedbackSampleRate",
            "101",
            "SQSSuccessFeedbackSampleRate: 101 value provided…",
        ),
    ],
)
def test_invalid_topic_attributes(topic, name, value, reason):
    with invalid(reason):
        topic.set(**{name: value})


def test_fifo_throughput_scope_cannot_be_reverted(fifo_topic):
    fifo_topic.set(FifoThroughputScope="MessageGroup")
    with invalid("Invalid FifoThroughputScope: Partition"):
        fifo_topic.set(FifoThroughputScope="Partition")
    with invalid("Modifying FifoThroughputScope from MessageGroup to Topic is not supported"):
        fifo_topic.set(FifoThroughputScope="Topic")


def test_other_recorded_errors(sns, topic):
    with invalid("A provided account ID is not valid"):
        sns.add_permission(
            TopicArn=topic.arn, Label="l", AWSAccountId=["x"], ActionName=["Publish"]
        )
    with invalid("RedrivePolicy: deadLetterTargetArn must be a SQS queue"):
        topic.subscribe(queue_arn("absent")).set(RedrivePolicy={"deadLetterTargetArn": topic.arn})
    with invalid("The MessageGroupId parameter can only include alphanumeric and punctuation…"):
        topic.publish(group="g" * 129)


def test_errors_name_squorum_for_what_only_aws_supports(sns, topic, fifo_topic):
    subscription = fifo_topic.subscribe(queue_arn("absent"))
    for call in (
        lambda: sns.subscribe(TopicArn=topic.arn, Protocol="email", Endpoint="ana@a.test"),
        lambda: sns.publish(PhoneNumber="+15555550100", Message="m"),
        lambda: sns.create_platform_application(Name="a", Platform="GCM", Attributes={"a": "b"}),
        lambda: fifo_topic.set(ArchivePolicy={"MessageRetentionPeriod": 1}),
        lambda: subscription.set(ReplayPolicy={"PointType": "Timestamp"}),
    ):
        with refused("InvalidParameter", "…Squorum does not support…"):
            call()
    with refused("InvalidAction", "Squorum does not support the operation SetSMSAttributes"):
        sns.set_sms_attributes(attributes={"DefaultSMSType": "Promotional"})


def test_attribute_names_may_contain_any_letter(topic, queue):
    topic.subscribe(raw := queue(), FilterPolicy={"café": [1]}, **RAW)
    topic.subscribe(enveloped := queue())
    attributes = dict.fromkeys(("café", "cafz", "名"), number("1")["n"])
    topic.publish(MessageAttributes=attributes)
    assert envelope_in(enveloped)["MessageAttributes"].keys() == attributes.keys()
    message, plain = raw.receive_one(), raw.send(MessageAttributes=attributes)
    assert message["MessageAttributes"] == attributes
    assert message["MD5OfMessageAttributes"] == plain["MD5OfMessageAttributes"]


@pytest.mark.parametrize("subject", ["a\tb", "  padded  "])
def test_subject_keeps_tabs_and_spaces(topic, queue, subject):
    topic.subscribe(inbox := queue())
    topic.publish(Subject=subject)
    assert envelope_in(inbox)["Subject"] == subject


@pytest.mark.parametrize("subject", ["   ", "a\rb", "a\x01b", "a\x7fb"])
def test_invalid_subjects(topic, subject):
    with invalid("Subject"):
        topic.publish(Subject=subject)


def test_publish_takes_one_target(topic):
    with invalid(
        "TopicArn Reason: Both TopicArn and TargetArn specified. Use only one or the other."
    ):
        topic.publish(TargetArn=topic.arn)


def test_unknown_attributes_are_named(sns, topic, unique):
    with invalid("Attributes Reason: Unknown attribute Nope"):
        topic.subscribe(queue_arn("absent"), Nope="true")
    with invalid("Attributes Reason: Unknown attribute Nope"):
        Topic(sns, unique(), Nope="true")


def test_reserved_and_long_tag_keys(sns, topic):
    def tag(key: str) -> None:
        tags = [{"Key": key, "Value": "v"}, {"Key": "valid", "Value": "v"}]
        sns.tag_resource(ResourceArn=topic.arn, Tags=tags)

    with invalid("Tags Reason: Caller is an end user and not allowed to mutate system tags"):
        tag("aws:owner")
    with refused("ValidationError", "…Member must have length less than or equal to 128"):
        tag("k" * 129)
    assert sns.list_tags_for_resource(ResourceArn=topic.arn)["Tags"] == []


def test_invalid_confirmation_token(sns, topic):
    with invalid("Token"):
        sns.confirm_subscription(TopicArn=topic.arn, Token="a" * 64)
