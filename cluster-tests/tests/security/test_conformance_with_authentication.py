"""AWS behavior that only shows with authentication and encryption at rest."""

import pytest

from squorum_tests.sqs import client, redrive
from squorum_tests.sqs.policies import allow, deny, document
from squorum_tests.sqs.queue import code_of
from squorum_tests.sqs.topic import RAW, typed


def test_moved_encrypted_message_gets_a_new_id(fifo):
    source = fifo()
    source.send("secret", group="g", id="original", MessageAttributes=typed(a="b"))
    redrive.check_new_ids(source, fifo())


@pytest.mark.parametrize("attributes", [{}, RAW], ids=["envelope", "raw"])
def test_moved_encrypted_topic_copy_gets_a_new_id(topic, queue, attributes):
    topic.may_send_to(source := queue())
    topic.subscribe(source, **attributes)
    topic.publish("secret", MessageAttributes=typed(a="b"))
    redrive.check_new_ids(source, queue())


def test_statement_without_principal_grants_nothing(queue, user, used_by):
    made = queue()
    stranger, sender = used_by(made, user()), used_by(made, user(allow("sqs:*")))

    made.set(Policy=document(allow("sqs:SendMessage")))
    assert [code_of(it.send) for it in (stranger, sender)] == ["AccessDenied", None]
    made.set(Policy=document(deny("sqs:SendMessage")))
    assert [code_of(sender.send), code_of(sender.receive)] == ["AccessDenied", None]


def test_topic_policy_can_allow_listing_tags(node, topic, user):
    key = user()
    sns = client.of_service("sns", node.endpoint, key)
    arn = client.of_service("sts", node.endpoint, key).get_caller_identity()["Arn"]
    assert (
        code_of(lambda: sns.list_tags_for_resource(ResourceArn=topic.arn)) == "AuthorizationError"
    )
    topic.set(Policy=document(allow("sns:ListTagsForResource", topic.arn, Principal={"AWS": arn})))
    assert sns.list_tags_for_resource(ResourceArn=topic.arn)["Tags"] == []
