"""Checks of the data set `placed`, which `cluster-tests/released/README.md` describes."""

import contextlib
import errno
import json
import time
import uuid
from collections.abc import Iterator

from squorum_tests.nodes.node import ADMIN_DEADLINE_SECONDS
from squorum_tests.nodes.stored import RECEIVE_DEADLINE_SECONDS, queue, queue_names
from squorum_tests.nodes.stored_cluster import StoredCluster
from squorum_tests.programs.function import Function
from squorum_tests.programs.web_endpoint import WebEndpoint
from squorum_tests.sqs import client
from squorum_tests.sqs.mapping import lambda_at
from squorum_tests.sqs.queue import Queue, md5
from squorum_tests.sqs.topic import Subscription, sns_at
from squorum_tests.waiting import wait_for

FUNCTION = "worker"
REPLICATION_FACTOR = 3
LARGE_MESSAGES, LARGE_BYTES = 1_000, 8_000
TASKS = [f"task {number}" for number in range(20)]
COUNTS = {"large": LARGE_MESSAGES, "large.fifo": LARGE_MESSAGES, "mapped": len(TASKS)}
PORT_DEADLINE_SECONDS = 120.0


def arguments(manifest: dict, function: Function) -> tuple[str, ...]:
    """Returns the settings that the stored mapping and the stored subscription need."""
    allowed = f"http://127.0.0.1:{manifest['receiver_port']}/"
    return "--function", f"{FUNCTION}={function.url}", "--push-allow", allowed


def stored_queue(cluster: StoredCluster, name: str) -> Queue:
    return queue(client.sqs(cluster.endpoints[-1]), name)


def check_everything(cluster: StoredCluster, function: Function) -> None:
    check_definitions(cluster)
    check_mapping(cluster, function)
    check_subscription(cluster)
    check_large_messages(cluster)


def check_definitions(cluster: StoredCluster) -> None:
    """Checks the replication factor, the queues and their counts without changing anything."""
    assert cluster.nodes[-1].status()["placement"]["replication_factor"] == REPLICATION_FACTOR
    # Each node reaches some of the shards only through other nodes.
    for endpoint in cluster.endpoints:
        sqs = client.sqs(endpoint)
        assert queue_names(sqs) == sorted(COUNTS)
        for name, count in COUNTS.items():
            found = queue(sqs, name)
            assert found.counters() == (count, 0, 0), name
            assert found.attributes()["VisibilityTimeout"] == "3600", name


def check_large_messages(cluster: StoredCluster) -> None:
    """Consumes both queues, and checks every body as well as the FIFO order and deduplication."""
    expected = [f"large {number} ".ljust(LARGE_BYTES, "x") for number in range(LARGE_MESSAGES)]
    assert sorted(consume(stored_queue(cluster, "large"))) == sorted(map(md5, expected))
    fifo = stored_queue(cluster, "large.fifo")
    fifo.send("duplicate", group="g", id="7")
    assert consume(fifo) == list(map(md5, expected))


def consume(source: Queue) -> list[str]:
    """Empties a queue of large messages. Returns digests, which keep a failure's report short."""
    digests: list[str] = []
    deadline = time.monotonic() + RECEIVE_DEADLINE_SECONDS
    while len(digests) < LARGE_MESSAGES:
        if not (batch := source.receive(wait=1)):
            assert time.monotonic() < deadline, f"{source.name} had only {len(digests)} messages"
            continue
        digests += [md5(message["Body"]) for message in batch]
        entries = [{"Id": it["MessageId"], "ReceiptHandle": it["ReceiptHandle"]} for it in batch]
        assert not source.sqs.delete_message_batch(QueueUrl=source.url, Entries=entries).get(
            "Failed"
        )
        deadline = time.monotonic() + RECEIVE_DEADLINE_SECONDS
    assert source.counters() == (0, 0, 0)
    return digests


def check_mapping(cluster: StoredCluster, function: Function) -> None:
    """Enables the mapping, which must then deliver and delete the stored messages."""
    api, mapped = lambda_at(cluster.endpoints[-1]), stored_queue(cluster, "mapped")
    (mapping,) = api.list_event_source_mappings()["EventSourceMappings"]
    found = [mapping[name] for name in ("UUID", "EventSourceArn", "FunctionArn", "State")]
    assert found == [cluster.manifest["mapping"], mapped.arn, function.arn, "Disabled"]
    assert function.bodies == []
    api.update_event_source_mapping(UUID=mapping["UUID"], Enabled=True)
    wait_until_empty(mapped)
    assert set(function.bodies) == set(TASKS)


def check_mapping_runs(cluster: StoredCluster, function: Function) -> None:
    """Checks that the mapping, which has been enabled, delivers a new message."""
    mapped, body = stored_queue(cluster, "mapped"), uuid.uuid4().hex
    mapped.send(body)
    function.route.wait_until(lambda: body in function.bodies)
    wait_until_empty(mapped)


def wait_until_empty(source: Queue) -> None:
    wait_for(lambda: source.counters() == (0, 0, 0))


def check_subscription(cluster: StoredCluster) -> None:
    """Checks that the subscription is still confirmed, and that it delivers a new message."""
    sns, manifest = sns_at(cluster.endpoints[-1]), cluster.manifest
    (listed,) = sns.list_subscriptions_by_topic(TopicArn=manifest["topic"])["Subscriptions"]
    attributes = Subscription(sns, listed["SubscriptionArn"]).attributes()
    assert attributes["PendingConfirmation"] == "false"
    with receiver(manifest["receiver_port"]) as endpoint:
        hook, message = endpoint.route("/hook"), uuid.uuid4().hex
        assert attributes["Endpoint"] == hook.url
        sns.publish(TopicArn=manifest["topic"], Message=message)
        request = hook.wait_for(1)[0]
        # A retry after the end of this block could reach the receiver of another test.
        wait_for(lambda: backlog(cluster) == 0)
    assert request.headers["x-amz-sns-subscription-arn"] == listed["SubscriptionArn"]
    assert request.json()["Message"] == message


def backlog(cluster: StoredCluster) -> int:
    path = f"/topics/{client.ACCOUNT}/hooks"
    status, text = cluster.nodes[-1].admin_get(path, ADMIN_DEADLINE_SECONDS)
    assert status == 200, text
    return json.loads(text)["subscriptions"][0]["delivery"]["backlog"]


@contextlib.contextmanager
def receiver(port: int) -> Iterator[WebEndpoint]:
    """Listens on the port in the stored URL. Tests that run in parallel take turns to use it."""
    deadline = time.monotonic() + PORT_DEADLINE_SECONDS
    while True:
        with contextlib.ExitStack() as stack:
            try:
                endpoint = stack.enter_context(contextlib.closing(WebEndpoint(port=port)))
                endpoint.start()
            except OSError as error:
                if error.errno != errno.EADDRINUSE or time.monotonic() > deadline:
                    raise
            else:
                yield endpoint
                return
        time.sleep(0.1)
