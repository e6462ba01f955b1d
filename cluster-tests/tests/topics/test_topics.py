"""Topics, their attributes, tags and policies."""

import json

import pytest

from squorum_tests.sqs import access_keys
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS
from squorum_tests.sqs.client import ACCOUNT, REGION
from squorum_tests.sqs.policies import allow, document
from squorum_tests.sqs.queue import refused
from squorum_tests.sqs.topic import DEFAULT_RETRIES, RAW, Topic, invalid, queue_arn, sns_at, tags

DELIVERY = {
    "defaultHealthyRetryPolicy": DEFAULT_RETRIES,
    "disableSubscriptionOverrides": False,
    "defaultRequestPolicy": {"headerContentType": "text/plain; charset=UTF-8"},
}


@pytest.mark.sns("1.1 1.3 4.1 4.17-21 4.32 5.1")
def test_a_new_topic(node, topic):
    assert topic.arn == f"arn:aws:sns:{REGION}:{ACCOUNT}:{topic.name}"
    Topic(sns_at(node.endpoint, region="eu-west-1"), topic.name, DisplayName="another")
    shown = topic.attributes()
    assert json.loads(shown.pop("EffectiveDeliveryPolicy")) == {"http": DELIVERY}
    actions = "GetTopicAttributes SetTopicAttributes AddPermission RemovePermission DeleteTopic"
    actions += " Subscribe ListSubscriptionsByTopic Publish"
    statement = {
        "Sid": "__default_statement_ID",
        "Effect": "Allow",
        "Principal": {"AWS": "*"},
        "Action": [f"SNS:{name}" for name in actions.split()],
        "Resource": topic.arn,
        "Condition": {"StringEquals": {"AWS:SourceOwner": ACCOUNT}},
    }
    policy = {"Version": "2008-10-17", "Id": "__default_policy_ID", "Statement": [statement]}
    assert shown == {
        "TopicArn": topic.arn,
        "Owner": ACCOUNT,
        "DisplayName": "",
        "Policy": json.dumps(policy, separators=(",", ":")),
        **{f"Subscriptions{state}": "0" for state in ("Confirmed", "Pending", "Deleted")},
    }


@pytest.mark.sns("4.2-3")
def test_names(sns):
    Topic(sns, "a" * 251 + ".fifo").subscribe(queue_arn("q"))
    for name in ("", "a" * 257, "a.fifo", *(f"a{sign}" for sign in ":;!@%^| é")):
        with invalid("Topic Name"):
            sns.create_topic(Name=name)
    with invalid("Topic Name"):
        Topic(sns, "a", FifoTopic="true")


@pytest.mark.sns("3.6 4.4-6")
def test_arns_that_lead_nowhere(topic):
    calls = (
        topic.attributes,
        topic.publish,
        topic.subscriptions,
        lambda: topic.publish_batch({}),
        lambda: topic.set(DisplayName="a"),
        lambda: topic.subscribe(queue_arn("q")),
    )
    arn = topic.arn
    for call in calls:
        for topic.arn, refusal in (
            (arn + "x", refused("NotFound", "Topic does not exist", 404)),
            (arn.replace(REGION, "eu-west-1"), invalid("TopicArn")),
            ("", invalid("TopicArn Reason: An ARN must have at least 6 elements, not 1")),
            ("a:b:c", invalid("TopicArn Reason: An ARN must have at least 6 elements, not 3")),
        ):
            with refusal:
                call()
    with refused("ResourceNotFound", status=404):
        topic.sns.list_tags_for_resource(ResourceArn=arn + "x")


@pytest.mark.sns("4.7")
def test_a_topic_that_is_made_again_is_new(sns, fifo_topic, queue):
    old, new = queue(), queue()
    sns.tag_resource(ResourceArn=fifo_topic.arn, Tags=tags(a="1"))
    fifo_topic.subscribe(old, **RAW)
    fifo_topic.publish("first", "g", "same")
    fifo_topic.delete()
    fifo_topic.delete()
    Topic(sns, fifo_topic.name).subscribe(new, **RAW)
    fifo_topic.publish("second", "g", "same")
    assert (old.bodies(), new.bodies()) == (["first"], ["second"])
    assert sns.list_tags_for_resource(ResourceArn=fifo_topic.arn)["Tags"] == []


@pytest.mark.sns("2.5 4.9-11")
def test_create_again(sns, unique):
    name, given = unique(), {"DisplayName": "a"}
    arn = sns.create_topic(Name=name, Attributes=given, Tags=tags(a="1", b="2"))["TopicArn"]
    for same in (
        {},
        {"Attributes": given},
        {"Attributes": {"FifoTopic": "false"}},
        {"Tags": tags(a="1")},
    ):
        assert sns.create_topic(Name=name, **same)["TopicArn"] == arn
    for other in ({"DisplayName": "b"}, {"SignatureVersion": "1"}):
        with invalid("Attributes Reason: Topic already exists with different attributes"):
            Topic(sns, name, **other)
    for other in (tags(a="2"), tags(c="3")):
        with invalid("Tags Reason: Topic already exists with different tags"):
            sns.create_topic(Name=name, Tags=other)


@pytest.mark.sns("1.16 3.3 4.12")
def test_tags(sns, topic):
    sns.tag_resource(ResourceArn=topic.arn, Tags=tags(a="1", b="2", c=""))
    sns.tag_resource(ResourceArn=topic.arn, Tags=tags(a="<&>"))
    sns.untag_resource(ResourceArn=topic.arn, TagKeys=["b", "x"])
    for given, refusal in (
        (tags(d="1") * 2, invalid("Duplicated keys are not allowed.")),
        (tags(**{f"k{n}": "" for n in range(49)}), refused("TagLimitExceeded")),
        (tags(**{"k" * 129: ""}), refused("ValidationError")),
        (tags(k="v" * 257), refused("ValidationError")),
    ):
        with refusal:
            sns.tag_resource(ResourceArn=topic.arn, Tags=given)
    assert sns.list_tags_for_resource(ResourceArn=topic.arn)["Tags"] == tags(a="<&>", c="")


@pytest.mark.sns("1.5 1.11 4.13")
def test_pages(node, sns):
    mine = sns_at(node.endpoint, region="pages-1")
    topic, *_ = [Topic(mine, f"t{n}") for n in range(101)]
    for n in range(101):
        topic.subscribe(queue_arn(f"q{n}"))
    for action, member, more in (
        ("list_topics", "Topics", {}),
        ("list_subscriptions", "Subscriptions", {}),
        ("list_subscriptions_by_topic", "Subscriptions", {"TopicArn": topic.arn}),
    ):
        first, last = (page[member] for page in mine.get_paginator(action).paginate(**more))
        assert (len(first), len(last), last[0] in first) == (100, 1, False)
    for token in ("?", mine.list_topics()["NextToken"]):
        with invalid("NextToken"):
            sns.list_topics(NextToken=token)
    with invalid("MaximumMessageSize: the topic has more than 100 subscriptions"):
        topic.set(MaximumMessageSize=262_145)
    topic.delete()
    assert mine.list_subscriptions()["Subscriptions"] == []


@pytest.mark.sns("1.4 4.14 4.23-31")
def test_attributes(topic, fifo_topic):
    given = {
        "DisplayName": "grüße",
        "SignatureVersion": "2",
        "MaximumMessageSize": "1024",
        "TracingConfig": "Active",
        "KmsMasterKeyId": "alias/aws/sns",
        "SQSSuccessFeedbackSampleRate": "100",
        "HTTPFailureFeedbackRoleArn": "arn:aws:iam::000000000000:role/r",
    }
    before = topic.attributes()
    topic.set(**given)
    assert topic.attributes() == before | given
    topic.set(**dict.fromkeys(given, ""))
    assert topic.attributes() == before
    for name in ("Nope", "FifoTopic", "Owner"):
        with invalid("AttributeName"):
            fifo_topic.set(**{name: "true"})
    wrong = {
        "SignatureVersion": 3,
        "MaximumMessageSize": 1023,
        "SQSSuccessFeedbackSampleRate": 101,
        "ContentBasedDeduplication": True,
        "FifoThroughputScope": "Topic",
        "ArchivePolicy": {"MessageRetentionPeriod": "1"},
        "Policy": "",
    }
    for name, value in wrong.items():
        with invalid("…"):
            topic.set(**{name: value})
    assert fifo_topic.attributes().items() >= {
        ("FifoTopic", "true"),
        ("ContentBasedDeduplication", "false"),
    }


@pytest.mark.sns("4.15 4.22 12.14")
def test_the_delivery_policy_is_kept(topic):
    topic.set(
        DeliveryPolicy={"http": {"defaultHealthyRetryPolicy": DEFAULT_RETRIES | {"numRetries": 9}}}
    )
    http = {"defaultThrottlePolicy": {"maxReceivesPerSecond": 5}}
    topic.set(DeliveryPolicy={"http": http})
    shown = topic.attributes()
    assert json.loads(shown["DeliveryPolicy"]) == {
        "http": http | {"disableSubscriptionOverrides": False}
    }
    assert json.loads(shown["EffectiveDeliveryPolicy"]) == {"http": DELIVERY | http}
    topic.set(DeliveryPolicy="")
    assert "DeliveryPolicy" not in topic.attributes()


@pytest.mark.sns("12.15 12.17-20 12.22")
def test_delivery_policies_that_are_refused(topic):
    retries = "defaultHealthyRetryPolicy"
    for name, value, text in (
        (
            retries,
            DEFAULT_RETRIES | {"numRetries": 101},
            ".numRetries must be less than or equal to 100",
        ),
        (retries, {"minDelayTarget": 1}, ".numRetries must be specified"),
        (
            retries,
            {"numRetries": "1"},
            ".numRetries type mismatch, expecting integer, received a string",
        ),
        (
            retries,
            {"backoffFunction": "x"},
            ".backoffFunction]: the value [x] is not a valid backoff",
        ),
        (
            "defaultThrottlePolicy",
            {"maxReceivesPerSecond": 0},
            ".maxReceivesPerSecond must be >= 1",
        ),
        (
            "defaultRequestPolicy",
            {"headerContentType": "text/csv"},
            ": Content-Type set at the Topic",
        ),
    ):
        with refused("InvalidParameter", f"…http.{name}{text}…"):
            topic.set(DeliveryPolicy={"http": {name: value}})
    with invalid("DeliveryPolicy: Unexpected JSON member: x"):
        topic.set(DeliveryPolicy={"x": 1})


@pytest.mark.sns("1.17 4.16")
@pytest.mark.skipif(
    access_keys.is_secured, reason="a cluster with authentication rejects the policy"
)
def test_the_data_protection_policy_is_kept(sns, topic):
    sns.put_data_protection_policy(ResourceArn=topic.arn, DataProtectionPolicy='{"Name": "p"}')
    with invalid("DataProtectionPolicy…"):
        sns.put_data_protection_policy(
            ResourceArn=topic.arn, DataProtectionPolicy=json.dumps("x" * 30_719)
        )
    assert (
        sns.get_data_protection_policy(ResourceArn=topic.arn)["DataProtectionPolicy"]
        == '{"Name": "p"}'
    )
    assert "DataProtectionPolicy" not in topic.attributes()


@pytest.mark.sns("1.14 5.5-6 5.8-9")
def test_permissions(sns, topic):
    def add(label, accounts, *actions):
        sns.add_permission(
            TopicArn=topic.arn, Label=label, AWSAccountId=accounts, ActionName=actions
        )

    roots = [f"arn:aws:iam::{account}:root" for account in OTHER_ACCOUNTS]
    one = allow("SNS:Publish", topic.arn, Sid="one", Principal={"AWS": roots[0]})
    two = allow(["SNS:Publish", "SNS:Subscribe"], topic.arn, Sid="two", Principal={"AWS": roots})
    add("one", OTHER_ACCOUNTS[:1], "Publish")
    add("two", OTHER_ACCOUNTS, "Publish", "Subscribe")
    with invalid("Statement already exists"):
        add("one", OTHER_ACCOUNTS, "Publish")
    with invalid("Policy statement action out of service scope!"):
        add("three", OTHER_ACCOUNTS, "CreateTopic")
    for too_much in ([one] * 101, [one | {"Sid": "s" * 30_720}]):
        with invalid("Policy…"):
            topic.set(Policy=document(*too_much))
    sns.remove_permission(TopicArn=topic.arn, Label="__default_statement_ID")
    assert json.loads(topic.attributes()["Policy"])["Statement"] == [one, two]
