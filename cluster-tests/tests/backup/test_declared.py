"""A restore replaces what a resources file has declared, and the messages that result from it."""

import pytest

from squorum_tests.backup.contents import connect, new_queue, queue_of
from squorum_tests.nodes.stored import queue_names
from squorum_tests.programs.web_endpoint import Response, WebEndpoint
from squorum_tests.sqs.schedule import FUTURE, Group, scheduler_at, take_one
from squorum_tests.sqs.topic import Topic, follow, queue_arn
from squorum_tests.variants import long_variant
from squorum_tests.waiting import wait_for

SCHEDULES = """
[queues.jobs]
[queues.copies]
[schedule-groups.billing]

[[topics.events.subscriptions]]
queue = "copies"

[schedules.heartbeat]
expression = "rate(1 hour)"
queue = "jobs"

[schedules."billing/invoices"]
expression = "rate(1 hour)"
topic = "events"
"""


@pytest.fixture
def declaring(start_node, repository, tmp_path):
    """Takes a backup, and returns a function that gives a node a resources file."""
    source = start_node()
    new_queue(source, "jobs").send("restored")
    Group(scheduler_at(source.endpoint)).create("heartbeat", queue_arn("jobs"), FUTURE)
    repository.create(source)

    def declare(text, *arguments):
        (file := tmp_path / "resources.toml").write_text(text)

        def configure(node):
            node.arguments += ("--resources", str(file), *arguments)

        return configure

    return declare


def assert_restored(node):
    api, jobs = scheduler_at(node.endpoint), queue_of(node, "jobs")
    assert queue_names(jobs.sqs) == ["jobs"]
    assert [it["Name"] for it in api.list_schedule_groups()["ScheduleGroups"]] == ["default"]
    assert Group(api).names() == ["heartbeat"]
    assert Group(api).get("heartbeat")["ScheduleExpression"] == FUTURE
    assert jobs.counters() == (1, 0, 0)
    assert take_one(jobs)["Body"] == "restored"


@pytest.mark.parametrize("count", [1, long_variant(3)])
def test_declared_schedules_and_their_runs_are_replaced(
    declaring, start_cluster, repository, count
):
    target = start_cluster(count, declaring(SCHEDULES)).nodes[0]
    take_one(queue_of(target, "copies"))
    wait_for(lambda: queue_of(target, "jobs").counters() == (1, 0, 0))
    repository.restore(target)
    assert_restored(target)
    assert "has already been restored" in repository.fail("restore", node=target)


def test_confirmation_requests_and_dead_letters_are_replaced(declaring, start_node, repository):
    with WebEndpoint() as server:
        route = server.route("/hook", lambda _request: Response(400))
        text = f"""
            [queues.dead]
            [[topics.events.subscriptions]]
            url = "{route.url}"
            dead-letter-queue = "dead"
            [schedules.news]
            expression = "rate(1 hour)"
            topic = "events"
            enabled = false
        """
        target = start_node(declaring(text, "--push-allow", server.url))
        assert follow(route.wait_for(1)[0].json()["SubscribeURL"])[0] == 200
        group = Group(scheduler_at(target.endpoint))
        group.update("news", group.get("news")["Target"]["Arn"], "rate(1 hour)", Input="news")
        while '"news"' not in take_one(queue_of(target, "dead"))["Body"]:
            pass
        repository.restore(target)
    assert_restored(target)


def send(node):
    queue_of(node, "jobs").send()


def publish(node):
    Topic(connect(node, "sns"), "events").publish("mine")


def schedule(node):
    Group(scheduler_at(node.endpoint)).create("mine", queue_arn("jobs"), "rate(1 day)")


@pytest.mark.parametrize("use", [long_variant(send), publish, schedule])
def test_the_data_of_clients_still_prevents_a_restore(declaring, start_node, repository, use):
    use(target := start_node(declaring(SCHEDULES)))
    assert "has already held messages" in repository.fail("restore", node=target)
    assert "heartbeat" in Group(scheduler_at(target.endpoint)).names()
