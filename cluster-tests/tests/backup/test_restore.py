"""What clients see during and after a restore, and when a cluster refuses one."""

import json
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta

import pytest
from botocore.exceptions import ClientError

from squorum_tests.backup import contents
from squorum_tests.backup.contents import connect, new_queue, queue_of
from squorum_tests.backup.handles import LateHandles
from squorum_tests.faults.admin_proxy import admin_proxy
from squorum_tests.faults.wall_clock import WallClock
from squorum_tests.nodes.stored import queue_names
from squorum_tests.sqs import client
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.policies import allow
from squorum_tests.sqs.queue import code_of, create_queue
from squorum_tests.sqs.topic import Topic, queue_arn, typed
from squorum_tests.waiting import wait_for

AGE = "squorum_backup_age_seconds"


@pytest.fixture
def backed_up(start_node, repository):
    """A node whose backup has one message in the queue `jobs`."""
    node = start_node()
    new_queue(node, "jobs").send("restored")
    repository.create(node)
    return node


def test_handles_from_after_the_backup_delete_nothing(start_node, repository):
    """The second restore must also ignore the handles of the first one."""
    handles = LateHandles(source := start_node())
    repository.create(source)
    handles.issue(source)
    for _ in range(2):
        repository.restore(target := start_node())
        handles.check(target)


def test_time_in_a_backup_counts_only_for_scheduled_messages(start_node, repository, tmp_path):
    jobs = new_queue(source := start_node(), "jobs", MessageRetentionPeriod=86_400)
    jobs.send("held")
    jobs.receive_one(VisibilityTimeout=3600)
    jobs.send("visible")
    jobs.send("delayed", DelaySeconds=900)
    later = new_queue(source, "later", MessageRetentionPeriod=14 * 86_400)
    for body, days in (("due", 2), ("not due", 10)):
        due = datetime.now(UTC) + timedelta(days=days)
        later.send(body, MessageAttributes=typed(**{"squorum.deliver-at": due.isoformat()}))
    repository.create(source)

    (clock := WallClock(tmp_path / "clock")).set(5 * 86_400)
    repository.restore(target := start_node(lambda it: it.environment.update(clock.environment)))
    jobs, later = queue_of(target, "jobs"), queue_of(target, "later")
    assert (jobs.bodies(wait=20), later.bodies(wait=20)) == (["visible"], ["due"])
    assert (jobs.counters(), later.counters()) == ((0, 2, 1), (0, 1, 1))


def test_existing_definitions_are_replaced(start_node, secured, repository):
    source = start_node(secured)
    new_queue(source, "first").send("belongs to first")
    new_queue(source, "jobs", VisibilityTimeout=77).send("restored")
    repository.create(source)

    # The queues are created in another order, so their IDs belong to other queues in the backup.
    target = start_node(secured)
    jobs, extra = new_queue(target, "jobs", VisibilityTimeout=5), new_queue(target, "extra")
    Topic(sns := connect(target, "sns"), "old").subscribe(jobs)
    old_user = connect(target, "sqs", new_user(connect(target, "iam"), "old", allow("sqs:*")))
    old_user.list_queues()
    with ThreadPoolExecutor() as pool:
        polls = [pool.submit(queue.bodies, wait=20) for queue in (jobs, extra)]
        wait_for(lambda: target.metric("squorum_polls_waiting") == 2)
        repository.restore(target)
        outcomes = [[] if isinstance(it.exception(), ClientError) else it.result() for it in polls]
    assert outcomes[1] == []
    assert (outcomes[0] or jobs.bodies(wait=20)) == ["restored"]
    assert queue_of(target, "first").bodies(wait=20) == ["belongs to first"]
    assert jobs.attributes()["VisibilityTimeout"] == "77"
    assert queue_names(jobs.sqs) == ["first", "jobs"]
    assert (sns.list_topics()["Topics"], sns.list_subscriptions()["Subscriptions"]) == ([], [])
    assert code_of(old_user.list_queues) == "InvalidClientTokenId"


@pytest.mark.usefixtures("backed_up")
def test_clients_get_503_during_a_restore(start_node, repository):
    target = start_node()
    sqs = client.sqs(target.endpoint)
    jobs = create_queue(sqs, "jobs")
    topic = Topic(client.of_service("sns", target.endpoint, contents.ROOT), "events")
    topic.subscribe(queue_arn("jobs"))
    calls = (jobs.send, jobs.receive, topic.publish, lambda: sqs.create_queue(QueueName="new"))
    statuses, findings = [], []

    def status_of(call):
        try:
            return call()["ResponseMetadata"]["HTTPStatusCode"]
        except ClientError as error:
            return error.response["ResponseMetadata"]["HTTPStatusCode"]

    def call_after(step):
        if '"begin"' in step or '"finish-shard"' in step:
            statuses.append([status_of(call) for call in calls])
            findings.append(target.status()["findings"][0]["code"])
        return True

    with admin_proxy(target, call_after) as url:
        repository.restore(target, "--admin", url)
    assert statuses == [[503] * len(calls)] * 3
    assert findings == ["restore-unfinished"] * 3
    assert target.status()["health"] == "healthy"
    assert jobs.bodies(wait=20) == ["restored"]
    assert queue_names(sqs) == ["jobs"]


@pytest.mark.core
def test_a_cluster_that_has_held_a_message_is_refused(backed_up, start_node, repository):
    queue = new_queue(target := start_node(), "own")
    queue.send()
    assert "has already held messages" in repository.fail("restore", node=target)
    queue.delete(queue.receive_one())
    assert "has already held messages" in repository.fail("restore", node=target)
    assert "has already held messages" in repository.fail("restore", node=backed_up)
    assert queue_names(queue.sqs) == ["own"]


@pytest.mark.usefixtures("backed_up")
def test_replacing_existing_resources_needs_confirmation(start_node, repository):
    queue = new_queue(target := start_node(), "own")
    repository.confirms = False
    error = json.loads(repository.fail("restore", node=target))["error"]
    assert "would replace 1 queue, 0 topics" in error
    assert queue_names(queue.sqs) == ["own"]
    repository.restore(target, "--yes")
    assert queue_names(queue.sqs) == ["jobs"]


@pytest.mark.usefixtures("backed_up")
def test_another_shard_count_is_refused(start_node, repository):
    target = start_node(shards=3)
    assert "create a new cluster with --shards 2" in repository.fail("restore", node=target)
    new_queue(target, "usable").send()


def test_every_node_reports_the_age_of_the_last_backup(start_cluster, repository, tmp_path):
    clock = WallClock(tmp_path / "clock")
    cluster = start_cluster(3, lambda node: node.environment.update(clock.environment))

    def wait_for_age(seconds):
        def has_age(node):
            text = node.admin_get("/metrics")[1]
            return AGE in text and seconds <= node.metric(AGE) < seconds + 600

        wait_for(lambda: all(map(has_age, cluster.nodes)))

    assert AGE not in cluster.nodes[0].admin_get("/metrics", 30)[1]
    assert repository.create(cluster.nodes[0])["warning"] is None
    wait_for_age(0)
    cluster.kill(0, 1, 2)
    clock.set(3600)
    cluster.start()
    wait_for_age(3600)

    # A file in place of the directory makes the last step of a backup fail.
    (manifests := repository.path / "backups").rename(tmp_path / "moved")
    manifests.touch()
    assert ".manifest" in repository.fail("create", node=cluster.nodes[1])
    assert cluster.nodes[1].metric(AGE) >= 3600
    manifests.unlink()
    repository.create(cluster.nodes[1])
    wait_for_age(0)
