"""`squorum function run --topic`, which passes Lambda's SNS event to a handler."""

import json
import re
import sys

import pytest

from squorum_tests.nodes.node import binary
from squorum_tests.programs.lambda_runtimes import function_run, python
from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.client import ACCOUNT, REGION
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.policies import allow
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.topic import Topic, typed
from squorum_tests.sqs.web_subscriber import is_signed

HANDLER = python("handlers.by_notification")
STARTED = "starting the function"
QUEUE_ACTIONS = [
    *("sqs:GetQueueUrl", "sqs:GetQueueAttributes", "sqs:ReceiveMessage", "sqs:DeleteMessage"),
    *(
        "sqs:ChangeMessageVisibility",
        "sqs:CreateQueue",
        "sqs:SetQueueAttributes",
        "sqs:DeleteQueue",
    ),
]
TOPIC_ACTIONS = ["sns:Subscribe", "sns:Unsubscribe"]


@pytest.fixture
def subscribe(node, host):
    """Starts the command on a topic, and waits until it has subscribed."""

    def subscribe(name: str, *flags: str):
        runner = host(function_run(name, HANDLER, *flags, source="--topic"), node.endpoint)
        runner.wait_until(lambda: STARTED in runner.log)
        return runner

    return subscribe


def messages(runner) -> list[str]:
    return sorted(record["Sns"]["Message"] for record in runner.records)


def queue_names(topic) -> list[str]:
    return [it["Endpoint"].rpartition(":")[2] for it in topic.subscriptions()]


def exists(sqs, name: str) -> bool:
    return bool(sqs.list_queues(QueueNamePrefix=name).get("QueueUrls"))


def test_the_handler_receives_the_event_of_lambda(subscribe, topic):
    runner = subscribe(topic.name)
    sent = topic.publish('é"\n', Subject="s", MessageAttributes=typed(a=1, b=b"\0\1\2"))
    (line,) = runner.wait_for_invocations(1)
    assert line["messages"] == f"{sent['MessageId']} (receive 1)"
    (record,), (subscription,) = runner.records, topic.subscriptions()
    fields = record["Sns"]
    assert record == {
        "EventSource": "aws:sns",
        "EventVersion": "1.0",
        "EventSubscriptionArn": subscription["SubscriptionArn"],
        "Sns": {
            "Type": "Notification",
            "MessageId": sent["MessageId"],
            "TopicArn": topic.arn,
            "Subject": "s",
            "Message": 'é"\n',
            "SignatureVersion": "1",
            **{name: fields[name] for name in ("Timestamp", "Signature")},
            **{name: fields[name] for name in ("SigningCertUrl", "UnsubscribeUrl")},
            "MessageAttributes": {
                "a": {"Type": "Number", "Value": "1"},
                "b": {"Type": "Binary", "Value": "AAEC"},
            },
        },
    }
    signed = "Message MessageId Subject Timestamp TopicArn Type"
    assert is_signed(fields, signed, "sha1", "SigningCertUrl")
    assert runner.calls[0]["name"] == topic.name


def test_each_notification_is_one_invocation(subscribe, topic):
    runner = subscribe(topic.arn)
    topic.publish_batch(*[{}] * 5)
    runner.wait_until(lambda: len(runner.records) == 5)
    assert (len(runner.calls), messages(runner)) == (5, list("01234"))
    fields = runner.records[0]["Sns"]
    assert (fields["Subject"], fields["MessageAttributes"]) == (None, {})


def test_a_message_of_the_maximum_size_arrives(subscribe, topic):
    runner = subscribe(topic.name)
    topic.publish(message := '"' * 262_144)
    runner.wait_until(lambda: runner.calls)
    assert messages(runner) == [message]


def test_two_commands_filter_the_same_topic_independently(subscribe, topic):
    policy = ("--filter-policy", '{"kind": ["order"]}')
    by_attribute = subscribe(f"{ACCOUNT}/{REGION}/{topic.name}", *policy)
    by_body = subscribe(topic.name, *policy, "--filter-policy-scope", "MessageBody")
    topic.publish("neither")
    topic.publish("attribute", MessageAttributes=typed(kind="order"))
    topic.publish(body := json.dumps({"kind": "order"}))
    for runner, expected in ((by_attribute, "attribute"), (by_body, body)):
        runner.wait_for_invocations(1)
        assert runner.terminate() == 0
        assert messages(runner) == [expected]
        assert "WARN" not in runner.log


def test_the_next_run_continues_with_the_unprocessed_notifications(subscribe, topic, sqs):
    runner = subscribe(topic.name)
    (name,) = queue_names(topic)
    assert name.startswith("squorum-run-")
    topic.publish("always raise")
    assert runner.wait_for_invocations(1)[0]["outcome"] == "WARN invocation failed"
    assert runner.terminate() == 0
    assert re.search(rf"WARN kept .* kept=1 .*{name}", runner.log)
    assert topic.subscriptions() == []
    kept = Queue(sqs, sqs.get_queue_url(QueueName=name)["QueueUrl"])
    assert kept.attributes()["MessageRetentionPeriod"] == "1209600"

    subscribe(topic.name, "--function-name", "another")
    assert name not in queue_names(topic)
    assert "continuing with the notifications" in subscribe(topic.name).log
    assert (name in queue_names(topic), sum(kept.counters())) == (True, 1)


def test_copies_of_a_command_have_their_own_queues_and_remove_them(subscribe, topic, sqs):
    runners = [subscribe(topic.name) for _ in range(2)]
    names = queue_names(topic)
    for runner in runners:
        assert runner.terminate() == 0
    assert (topic.subscriptions(), [exists(sqs, it) for it in names]) == ([], [False, False])
    # The names of the deleted queues are not available yet.
    subscribe(topic.name)


@pytest.mark.parametrize(
    "deleted", ["topic", pytest.param("queue", marks=pytest.mark.long("waits for a long poll"))]
)
def test_the_command_exits_when_its_subscription_is_gone(subscribe, topic, sqs, sns, deleted):
    runner = subscribe(topic.name)
    (name,) = queue_names(topic)
    if deleted == "topic":
        sns.delete_topic(TopicArn=topic.arn)
        sns.create_topic(Name=topic.name)
    else:
        sqs.delete_queue(QueueUrl=sqs.get_queue_url(QueueName=name)["QueueUrl"])
    assert runner.exit_code() == 1
    assert f"the subscription to the topic {topic.name} has been deleted" in runner.log
    assert not exists(sqs, name)


def test_the_next_run_takes_over_what_a_killed_run_left(subscribe, topic):
    killed = subscribe(topic.name)
    (left,) = queue_names(topic)
    killed.process.kill()
    killed.exit_code()
    topic.publish("meanwhile")
    runner = subscribe(topic.name)
    assert queue_names(topic) == [left]
    runner.wait_for_invocations(1)
    assert messages(runner) == ["meanwhile"]


@pytest.mark.long("waits for three retries")
def test_a_failed_notification_is_retried_more_often_than_on_lambda(subscribe, topic):
    runner = subscribe(topic.name)
    failing, recovering = (topic.publish(it)["MessageId"] for it in ("always raise", "raise"))
    runner.wait_until(lambda: f"{failing} (receive 4)" in runner.log)
    assert f'succeeded messages="{recovering} (receive 2)"' in runner.log
    assert messages(runner).count("raise") == 2


@pytest.mark.parametrize(
    ("flags", "command", "message"),
    [
        (["--filter-policy", '{"kind": "order"}'], HANDLER, "(?i)filter.?policy"),
        ([], ["./missing"], "cannot start ./missing"),
    ],
    ids=["filter-policy", "no-program"],
)
def test_a_failed_start_leaves_nothing_behind(own_node, host, flags, command, message):
    sqs = client.sqs_of_users(own_node.endpoint)
    topic = Topic(client.of_service("sns", own_node.endpoint, access_keys.of_users()), "orders")
    runner = host(function_run("orders", command, *flags, source="--topic"), own_node.endpoint)
    assert runner.exit_code() != 0
    assert re.search(message, runner.log)
    assert (topic.subscriptions(), exists(sqs, "squorum-run-")) == ([], False)


def test_a_user_needs_only_the_documented_actions(serve, host):
    node = serve(closed=True)
    iam, sns, sqs = (
        client.of_service(it, node.endpoint, access_keys.ROOT) for it in ("iam", "sns", "sqs")
    )
    topic = Topic(sns, "orders")
    queues = f"arn:aws:sqs:{REGION}:{ACCOUNT}:squorum-run-*"
    user = new_user(iam, "ana", allow(QUEUE_ACTIONS, queues), allow(TOPIC_ACTIONS, topic.arn))
    command = function_run("orders", HANDLER, source="--topic")
    runner = host(command, node.endpoint, **user.environment)
    runner.wait_until(lambda: STARTED in runner.log)
    topic.publish()
    runner.wait_for_invocations(1)
    assert runner.terminate() == 0
    assert (topic.subscriptions(), exists(sqs, "squorum-run-")) == ([], False)


@pytest.mark.parametrize(
    ("flags", "message"),
    [
        ("", "--topic"),
        ("--topic missing", "topic missing does not exist"),
        ("--topic a.fifo", "FIFO"),
        ("--topic a --queue a", "cannot be used with"),
        ("--topic a --batch-size 5", "cannot be used with"),
        ("--topic a --batching-window 1", "cannot be used with"),
        ("--topic a --report-batch-item-failures", "cannot be used with"),
        ('--topic a --filter {"body":["a"]}', "cannot be used with"),
        ('--queue a --filter-policy {"kind":["a"]}', "--topic|cannot be used with"),
    ],
)
def test_invalid_arguments_are_reported_before_the_command_starts(node, host, flags, message):
    program = str(binary("squorum", "SQUORUM_BINARY"))
    command = [sys.executable, "-c", "print('sta' + 'rted')"]
    runner = host([program, "function", "run", *flags.split(), "--", *command], node.endpoint)
    assert runner.exit_code() != 0
    assert re.search(message, runner.log)
    assert "started" not in runner.log
