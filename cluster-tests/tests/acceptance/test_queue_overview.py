"""Which queue has a problem, since when, and who sends: `squorum queue` and metrics by queue."""

import json
import re
import time

import pytest

from squorum_tests.nodes.shell import Shell
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import create_queue
from squorum_tests.sqs.redrive import redrive_policy
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.one_protocol

# Consumers that keep up have received a message by then.
WAIT_MAX_SECONDS = 60


@pytest.fixture
def squorum(own_node, tmp_path):
    def run(*arguments: str) -> str:
        output, errors = Shell(tmp_path, own_node).outputs("queue", *arguments)
        assert errors == ""
        return output

    return run


def use(sqs, name: str, **attributes: str) -> str:
    """A queue whose consumer keeps up."""
    url = sqs.create_queue(QueueName=name, Attributes=attributes)["QueueUrl"]
    sqs.send_message(QueueUrl=url, MessageBody="x")
    (message,) = sqs.receive_message(QueueUrl=url)["Messages"]
    sqs.delete_message(QueueUrl=url, ReceiptHandle=message["ReceiptHandle"])
    return url


def test_the_one_queue_of_many_without_a_consumer_comes_first(sqs_of_own, squorum):
    for number in range(30):
        use(sqs_of_own, f"healthy-{number}")
    stuck = use(sqs_of_own, "stuck")
    for _ in range(3):
        sqs_of_own.send_message(QueueUrl=stuck, MessageBody="waits")
    # "no consumer" appears when the first message is a minute old. Wait until the last one is too.
    time.sleep(WAIT_MAX_SECONDS + 1)
    listed = wait_for(lambda: squorum("list", "--limit", "5"), until=lambda it: "no consumer" in it)

    cells = re.split(r"\s{2,}", listed.splitlines()[1].strip())
    assert cells[:6] == ["stuck", "no consumer", cells[2], "3", "0", "0"]
    assert cells[2].startswith("1m")
    assert cells[-1].startswith("127.0.0.1 1m")
    assert "Showing 5 of 31 queues. 1 has a problem." in listed
    assert "Next step: Check that the consumers are running." in listed

    shown = json.loads(squorum("show", "stuck", "-o", "json"))
    assert shown["problem"] == "no-consumer"
    assert shown["oldest_age_seconds"] >= WAIT_MAX_SECONDS
    assert shown["sent"]["last"]["address"] == "127.0.0.1"
    assert "127.0.0.1" in squorum("show", "stuck")

    sqs_of_own.receive_message(QueueUrl=stuck)
    assert json.loads(squorum("show", "stuck", "-o", "json"))["problem"] == "backlog"


@pytest.mark.core
def test_dead_letters_are_a_problem_of_both_queues(sqs_of_own, squorum):
    dead = create_queue(sqs_of_own, "dead")
    url = use(
        sqs_of_own, "poisoned", RedrivePolicy=redrive_policy(dead, "1"), VisibilityTimeout="0"
    )
    sqs_of_own.send_message(QueueUrl=url, MessageBody="poison")
    assert "Messages" in sqs_of_own.receive_message(QueueUrl=url)
    assert "Messages" not in sqs_of_own.receive_message(QueueUrl=url)

    listed = wait_for(
        lambda: json.loads(squorum("list", "-o", "json")), until=lambda it: it["problem_count"] == 2
    )
    problems = {queue["name"]: queue["problem"] for queue in listed["queues"]}
    assert problems == {"poisoned": "dead-letters", "dead": "holds-dead-letters"}
    assert listed["queues"][0]["dead_letters_last_hour"] == 1
    assert listed["queues"][0]["dead_letter_queue"] == "dead"
    assert listed["queues"][0]["problems"][0]["command"].endswith("/dead")

    dead.purge()
    [problem] = json.loads(squorum("show", "poisoned", "-o", "json"))["problems"]
    assert problem["cause"].endswith("That queue is now empty.")
    assert problem["command"] is None


@pytest.mark.core
def test_metrics_name_queues(own_node, sqs_of_own):
    url = use(sqs_of_own, "named")
    sqs_of_own.send_message(QueueUrl=url, MessageBody="12345")

    labels = '{account="000000000000",region="us-east-1",queue="named"'
    text = own_node.admin_get("/metrics")[1].splitlines()
    assert f"squorum_queue_messages_sent_total{labels}}} 2" in text
    assert f"squorum_queue_sent_bytes_total{labels}}} 6" in text
    assert f"squorum_queue_messages_received_total{labels}}} 1" in text
    assert f"squorum_queue_messages_deleted_total{labels}}} 1" in text
    assert f'squorum_queue_messages{labels},state="visible"}} 1' in text

    status, text = own_node.admin_get("/metrics?names=cloudwatch")
    assert status == 200
    (visible,) = re.findall(
        r"aws_sqs_approximate_number_of_messages_visible_average\{(.*)\} (\d+)", text
    )
    assert 'queue_name="named"' in visible[0]
    assert visible[1] == "1"
    assert re.search(r"aws_sqs_number_of_messages_sent_sum\{.*\} 2", text)
    assert own_node.admin_get("/metrics?names=graphite")[0] == 400


def test_older_scrapers_get_their_format(node):
    status, text = node.admin_get("/metrics", accept="text/plain;version=0.0.4")
    assert status == 200
    kinds = {line.split()[-1] for line in text.splitlines() if line.startswith("# TYPE ")}
    assert kinds <= {"counter", "gauge", "histogram"}
    assert "# TYPE squorum_output_lost_lines_total counter" in text
    assert "# EOF" not in text


def test_operators_hear_of_a_queue_in_another_region(own_node, sqs_of_own):
    sqs_of_own.create_queue(QueueName="near")
    elsewhere = client.sqs(own_node.endpoint, region="eu-west-1")
    for name in ("far", "near"):
        with pytest.raises(elsewhere.exceptions.QueueDoesNotExist):
            elsewhere.get_queue_url(QueueName=name)
    (line,) = own_node.wait_for_log("another region")
    assert 'queue="near"' in line
    assert 'requested_region="eu-west-1"' in line
    assert 'existing_regions="us-east-1"' in line
