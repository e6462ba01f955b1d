"""Who may use a topic, and which queues take its messages."""

import pytest
from botocore import xform_name

from squorum_tests.nodes import keys
from squorum_tests.nodes.cluster import Cluster
from squorum_tests.nodes.securing import run_secure, secure
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS, ROOT, AccessKey, root_of
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.declared import declared_actions
from squorum_tests.sqs.identities import delete_user
from squorum_tests.sqs.policies import allow, deny, document
from squorum_tests.sqs.queue import code_of, create_queue, refused
from squorum_tests.sqs.topic import (
    RAW,
    SERVICE,
    Subscription,
    Topic,
    envelope_in,
    follow,
    queue_arn,
    queue_at,
    sns_at,
    typed,
)

OTHER = OTHER_ACCOUNTS[0]
DENIED = "AuthorizationError"


@pytest.mark.sns("3.8")
def test_every_action_asks_who_calls(node, sns, topic, user):
    made = topic.subscribe(queue_arn("q"))
    values = {
        "TopicArn": topic.arn,
        "ResourceArn": topic.arn,
        "SubscriptionArn": made.arn,
        "AWSAccountId": [OTHER],
        "ActionName": ["Publish"],
        "Tags": [],
        "TagKeys": [],
        "PublishBatchRequestEntries": [],
        "Attributes": {"a": "b"},
    }
    strangers = (user(), AccessKey(ROOT.id, "wrong"))
    # A token is all that a confirmation needs.
    actions = declared_actions("sns") - {"ConfirmSubscription"}
    assert len(actions) > 30
    nobody, forger = (client.of_service("sns", node.endpoint, key) for key in strangers)
    foreigner = client.of_service("sns", node.endpoint, root_of(OTHER))
    assert code_of(forger.list_topics) == "SignatureDoesNotMatch"
    for action in actions:
        shape = sns.meta.service_model.operation_model(action).input_shape
        given = {
            name: values.get(name, "x")
            for name in shape.members
            if name in (*shape.required_members, "TopicArn")
        }
        for stranger in (nobody, foreigner) if topic.arn in str(given) else (nobody,):
            with refused(DENIED, status=403):
                getattr(stranger, xform_name(action))(**given)
        assert (
            follow(
                f"{node.endpoint}/?Version=2010-03-31&Action={action}&SubscriptionArn={made.arn}"
            )[0]
            == 403
        )


def test_a_denial_spells_the_action_as_sns_does(node, topic, user):
    nobody = client.of_service("sns", node.endpoint, user())
    text = f"…perform: SNS:Publish on resource: {topic.arn} because no identity-based policy…"
    with refused(DENIED, text, status=403):
        nobody.publish(TopicArn=topic.arn, Message="m")


@pytest.mark.sns("5.2-3 12.3")
def test_a_queue_takes_what_its_policy_allows(node, topic, queue):
    topic.may_send_to(dead := queue())
    topic.subscribe(inbox := queue(), RedrivePolicy={"deadLetterTargetArn": dead.arn}, **RAW)
    topic.publish()
    assert (inbox.bodies(), dead.bodies()) == ([], ["m"])
    assert '"problem":"forbidden"' in node.admin_get(f"/topics/{ACCOUNT}/{topic.name}")[1]
    for principal, operator, key, value, is_taken in (
        (SERVICE, "ArnEquals", "SourceArn", topic.arn, True),
        (SERVICE, "ArnEquals", "SourceArn", topic.arn + "x", False),
        ("*", "ArnLike", "SourceArn", topic.arn[:-3] + "*", True),
        ({"AWS": "*"}, "StringEquals", "SourceArn", [topic.arn + "x", topic.arn], True),
        (SERVICE, "StringEquals", "SourceAccount", ACCOUNT, True),
        (SERVICE, "StringEquals", "SourceOwner", ACCOUNT, True),
        (SERVICE, "StringEquals", "SourceAccount", OTHER, False),
        # The publisher's rights and address count for nothing.
        ({"AWS": ACCOUNT}, "ArnEquals", "SourceArn", topic.arn, False),
        ("*", "IpAddress", "SourceIp", "127.0.0.0/8", False),
    ):
        condition = {operator: {f"aws:{key}": value}}
        inbox.set(
            Policy=document(allow("sqs:SendMessage", Principal=principal, Condition=condition))
        )
        topic.publish()
        assert (len(inbox.bodies()), len(dead.bodies())) == (is_taken, not is_taken), condition


@pytest.mark.sns("5.7 5.9")
def test_rights_of_a_user(node, sns, topic, user):
    by_tag = {"StringEquals": {"aws:ResourceTag/team": "a"}}
    by_endpoint = {"StringLike": {"sns:Protocol": "sqs", "sns:Endpoint": "*:mine"}}
    key = user(
        allow("sns:Publish", topic.arn, Condition=by_tag),
        allow("sns:Subscribe", Condition=by_endpoint),
    )
    topic.sns = client.of_service("sns", node.endpoint, key)
    assert code_of(topic.publish) == code_of(lambda: topic.subscribe(queue_arn("yours"))) == DENIED
    sns.tag_resource(ResourceArn=topic.arn, Tags=[{"Key": "team", "Value": "a"}])
    topic.publish_batch({})
    topic.subscribe(queue_arn("mine"))


def test_a_policy_means_the_user_who_had_the_name(node, iam, topic, user):
    def publishes(key):
        sns = client.of_service("sns", node.endpoint, key)
        return code_of(lambda: sns.publish(TopicArn=topic.arn, Message="m")) is None

    key = user(name=topic.name)
    topic.set(
        Policy=document(
            allow("sns:Publish", Principal={"AWS": f"arn:aws:iam::{ACCOUNT}:user/{topic.name}"})
        )
    )
    assert publishes(key)
    delete_user(iam, topic.name)
    anew = user(name=topic.name)
    topic.sns.add_permission(
        TopicArn=topic.arn, Label="l", AWSAccountId=[OTHER], ActionName=["Publish"]
    )
    assert not publishes(anew)


def test_the_root_replaces_a_policy_that_locks_everybody_out(topic):
    before = topic.attributes()["Policy"]
    topic.set(Policy=document(deny("sns:*", Principal="*")))
    assert code_of(topic.publish) == DENIED
    topic.set(Policy=before)
    topic.publish()


@pytest.mark.sns("5.10 7.6")
def test_another_account(node, sns, topic):
    sqs, theirs = (
        client.of_service(name, node.endpoint, root_of(OTHER)) for name in ("sqs", "sns")
    )
    topic.may_send_to(inbox := create_queue(sqs, topic.name))
    for authenticates, status in (("false", 200), ("true", 403)):
        made = topic.subscribe(inbox)
        theirs.confirm_subscription(
            TopicArn=topic.arn,
            Token=envelope_in(inbox)["Token"],
            AuthenticateOnUnsubscribe=authenticates,
        )
        topic.publish()
        fields = envelope_in(inbox)
        assert follow(fields["SigningCertURL"])[0] == 200
        assert (answer := follow(fields["UnsubscribeURL"]))[0] == status
    assert "This subscription may only be deleted by an authorized user." in answer[1]
    Subscription(theirs, made.arn).end()
    sns.add_permission(
        TopicArn=topic.arn, Label="l", AWSAccountId=[OTHER], ActionName=["Subscribe"]
    )
    theirs.subscribe(TopicArn=topic.arn, Protocol="sqs", Endpoint=inbox.arn, Attributes=RAW)
    topic.publish()
    assert inbox.bodies() == ["m"]


def test_a_prepared_cluster_delivers_and_tells_what_it_would_drop(own_node):
    topic, cluster = Topic(sns_at(own_node.endpoint), "t"), Cluster([own_node])
    topic.subscribe(inbox := queue_at(own_node.endpoint, "q"), **RAW)
    secure(cluster, "--prepare")
    topic.publish()
    assert inbox.bodies() == ["m"]
    assert "User: sns.amazonaws.com is not authorized" in run_secure(cluster, "--check").stdout


def test_what_is_published_is_sealed_and_not_audited(make_node, tmp_path):
    marker = "no-file-has-this"
    node = make_node(arguments=("--audit-log", str(tmp_path / "audit")))
    keys.use_master_keys(node, "one")
    node.start()
    keys.wait_until_sealed(node, "one")
    topic = Topic(sns_at(node.endpoint), "t")
    topic.subscribe(inbox := queue_at(node.endpoint, "q"))
    topic.subscribe(raw := queue_at(node.endpoint, "raw"), **RAW)
    topic.publish(marker, Subject=marker, MessageAttributes=typed(a=marker))
    assert node.stop() == 0
    assert keys.files_with(tmp_path, marker.encode()) == []
    assert keys.files_with(tmp_path, b"BEGIN CERTIFICATE") == [], (
        "the signing key's record is readable"
    )
    assert '"Subscribe"' in (tmp_path / "audit").read_text()
    node.start()
    fields = envelope_in(inbox)
    assert fields["Subject"] == raw.receive_one()["Body"] == marker
    assert follow(fields["SigningCertURL"])[0] == 200
