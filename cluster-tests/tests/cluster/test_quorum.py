"""What a node says that reaches no majority, and who leads after one came back."""

import time

import pytest
from botocore.exceptions import ClientError

from squorum_tests.nodes.leaders import wait_for_meta_leader
from squorum_tests.size import LONG, size
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import Queue, queue_on
from squorum_tests.sqs.raw_http import RawConnection
from squorum_tests.sqs.signatures import Request
from squorum_tests.variants import long_variant
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.probe import SendProbe
from squorum_tests.workloads.scenarios import endpoint_of

# A node knows after a second without its peers that it is cut off, and then answers at once. A peer
# that is not answered may be heard for a moment longer.
NOTICED_SECONDS = 3.0
# At once; in the short form, far less than the five seconds for which a node holds what may still be
# served.
REFUSED_SECONDS_MAX = size(4.0, 1.0)
RETRY_PAUSE_SECONDS = 1.0
BACK_SECONDS_MAX = 5.0
REQUESTS = {
    "SendMessage": {"MessageBody": "body"},
    "ReceiveMessage": {"WaitTimeSeconds": 0},
    "GetQueueAttributes": {"AttributeNames": ["All"]},
    "PurgeQueue": {},
    "DeleteQueue": {},
}


@pytest.fixture
def url(cluster) -> str:
    return queue_on(cluster.nodes[0], "kept").url


def wait_until_cut_off(node) -> None:
    """At full size, the node must have noticed within the promised time."""
    if LONG:
        time.sleep(NOTICED_SECONDS)
    else:
        wait_for(lambda: node.metric("squorum_cut_off") == 1)


def assert_refuses_all(place, url: str) -> None:
    requests = [(action, {"QueueUrl": url, **more}) for action, more in REQUESTS.items()]
    requests.append(("CreateQueue", {"QueueName": "new"}))
    requests.append(("GetQueueUrl", {"QueueName": "nobody-made-this"}))
    for action, payload in requests:
        with RawConnection(place.port, host=place.host) as connection:
            started = time.monotonic()
            answer = connection.call(action, payload)
            took = time.monotonic() - started
        assert answer.status == 503, (action, answer)
        # The code that SDKs read, and retry.
        assert answer.headers["x-amzn-query-error"] == "ServiceUnavailable;Receiver", answer
        assert took <= REFUSED_SECONDS_MAX, f"{action} took {took:.1f} s"


def assert_boto3_pauses_between_retries(endpoint: str, url: str) -> None:
    queue = Queue(client.sqs_of_users(endpoint), url)
    started = time.monotonic()
    with pytest.raises(ClientError, match="ServiceUnavailable"):
        queue.send("body")
    assert time.monotonic() - started >= RETRY_PAUSE_SECONDS


@pytest.mark.core
def test_last_node_alive_refuses_at_once(cluster, url):
    last = cluster.nodes[0]
    health = Request("GET", f"{last.place.host}:{last.port}", "/health")
    wait_for(lambda: health.send().status == 200)
    cluster.kill(1, 2)
    wait_until_cut_off(last)
    assert_refuses_all(last.place, url)
    assert last.status()["health"] == "unavailable"
    assert last.admin_get("/health/ready")[0] == 503
    assert last.admin_get("/health/live")[0] == 200
    assert wait_for(health.send, until=lambda it: it.status == 503).body == b"not ready\n"
    assert_boto3_pauses_between_retries(last.endpoint, url)

    with SendProbe(last.place, url, timeout_seconds=0.5) as probe:
        started = time.monotonic()
        cluster.nodes[1].start()
        back = probe.wait_for_success(started)
    bar = cluster.nodes[1].start_bar(BACK_SECONDS_MAX)
    print(f"back {back:.2f} s after the second node was started")
    assert back <= bar


@pytest.mark.parametrize("cut", [long_variant("isolate"), "deafen", "mute"])
def test_cut_off_node_refuses_at_once_and_changes_nothing(cluster, url, cut):
    getattr(cluster, cut)(2)
    wait_until_cut_off(cluster.nodes[2])
    assert_refuses_all(cluster.places[2], url)
    assert cluster.nodes[2].admin_get("/health/ready")[0] == 503
    majority = Queue(client.sqs(cluster.endpoints[0]), url)
    majority.send("still here")
    cluster.heal()

    with SendProbe(cluster.places[2], url, timeout_seconds=0.5) as probe:
        back = probe.wait_for_success(time.monotonic())
    print(f"back {back:.2f} s after healing")
    through = Queue(client.sqs(endpoint_of(cluster.places[2])), url)
    assert "still here" in through.all_bodies()
    assert not through.sqs.list_queues(QueueNamePrefix="new").get("QueueUrls")


def test_a_restarted_node_is_not_ready_with_a_leader_that_it_only_remembers(make_cluster):
    cluster = make_cluster(arguments=("--shards", "1"))
    cluster.start()
    # A replica stores who the leader is only if it has missed the election.
    cluster.kill(0, 1, 2)
    cluster.nodes[0].spawn()
    cluster.start_node(1)
    cluster.start_node(2)
    leader = wait_for_meta_leader(cluster)
    term = cluster.nodes[leader].metric("squorum_group_term", group="meta")
    cluster.kill(0, 1, 2)

    other, observed = cluster.others(leader)
    cluster.nodes[other].spawn()
    cluster.start_node(observed)
    assert cluster.nodes[observed].metric("squorum_group_term", group="meta") > term
