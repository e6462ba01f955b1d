"""Topics on three nodes: through any of them, and while they die."""

import itertools
import json
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import pytest
from botocore.exceptions import ClientError

from squorum_tests.nodes.leaders import wait_for_meta_leader
from squorum_tests.nodes.replicas import wait_until_equal
from squorum_tests.size import size
from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import handles, in_parallel
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.raw_http import RawConnection
from squorum_tests.sqs.topic import RAW, Topic, queue_arn, queue_at, sns_at, typed
from squorum_tests.variants import long_variant
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.dead_letters import wait_until_arrived
from squorum_tests.workloads.scenarios import one_name

pytestmark = pytest.mark.timeout(3600)

KILLS = size(2, 10)
PUBLISHERS = 8
# The queues 0 to 2 take every third message each, the others all.
FILTERED = 3


def test_a_change_holds_at_once_through_every_node(cluster):
    topics = [Topic(sns_at(endpoint), "t") for endpoint in cluster.endpoints]
    steady = [queue_at(cluster.endpoints[n % 3], f"q{n}") for n in range(10)]
    for queue in steady:
        topics[0].subscribe(queue, FilterPolicy={"n": [0]}, **RAW)
    is_over = threading.Event()

    def others_publish(topic):
        while not is_over.wait(0.01):
            topic.publish("noise")

    def arrives(topic, queue, n):
        topic.publish(MessageAttributes=typed(n=n))
        return queue.bodies(VisibilityTimeout=3600) == ["m"]

    with ThreadPoolExecutor() as pool:
        others = [pool.submit(others_publish, topic) for topic in topics]
        try:
            for turn in range(size(9, 150)):
                here, there = topics[turn % 3], topics[(turn + 1) % 3]
                there.publish(str(turn), MessageAttributes=typed(n=0))
                assert [queue.bodies(VisibilityTimeout=3600) for queue in steady] == [
                    [str(turn)]
                ] * 10
                queue = queue_at(cluster.endpoints[(turn + 2) % 3], f"turn{turn}")
                made = here.subscribe(queue, FilterPolicy={"n": [1]}, **RAW)
                assert arrives(there, queue, 1)
                made.set(FilterPolicy={"n": [2]})
                assert (arrives(there, queue, 1), arrives(there, queue, 2)) == (False, True)
                made.end()
                assert not arrives(there, queue, 2)
        finally:
            is_over.set()
    for other in others:
        other.result()
    # Of those who subscribe at the same time none is lost, and none is there twice.
    in_parallel(lambda n: topics[n % 3].subscribe(queue_arn(f"more{n % 8}")), 24)
    assert len(topics[0].subscriptions()) == 18


def test_a_leader_that_is_cut_off_says_nothing_stale(cluster):
    """Its lease, by which it answers without asking, ends before another leader changes anything."""
    cluster.wait_until_well()
    wait_for(cluster.is_balanced)
    leader = wait_for_meta_leader(cluster)
    stale = Topic(sns_at(cluster.endpoints[leader]), "t")
    patient = client.make(cluster.endpoints[cluster.others(leader)[0]], None, service="sns")
    current = Topic(patient, "t")
    cluster.isolate(leader)
    current.set(DisplayName="changed")
    with pytest.raises(ClientError) as refusal:
        stale.attributes()
    assert refusal.value.response["ResponseMetadata"]["HTTPStatusCode"] == 503
    cluster.heal()
    cluster.wait_until_well()
    assert stale.attributes()["DisplayName"] == "changed"


class Publishers:
    """Each has a message group of its own, and publishes one message and ten in turns."""

    def __init__(self, topic: Topic):
        self.topic = topic
        # Group and number by MessageId.
        self.answered: dict[str, tuple[str, int]] = {}
        self.repeated: set[tuple[str, int]] = set()
        self._is_over = threading.Event()
        self._pool = ThreadPoolExecutor(PUBLISHERS)

    def __enter__(self):
        self._running = [self._pool.submit(self._run, f"g{n}") for n in range(PUBLISHERS)]
        return self

    def __exit__(self, *_):
        self._is_over.set()
        for one in self._running:
            one.result()

    def wait_for(self, count: int) -> None:
        def is_done() -> bool:
            return len(self.answered) >= count or any(one.done() for one in self._running)

        wait_for(is_done, f"{count} acknowledged messages", seconds=3600)

    def _run(self, group: str) -> None:
        numbers = itertools.count()
        for count in itertools.cycle((1, 10)):
            if self._is_over.wait(size(0.2, 0.0)):
                return
            answer = self.topic.publish_batch(
                *(self._entry(group, next(numbers)) for _ in range(count))
            )
            sent = {it["MessageId"]: (group, int(it["Id"])) for it in answer["Successful"]}
            assert len(sent) == count
            self.answered.update(sent)
            if answer["ResponseMetadata"]["RetryAttempts"]:
                self.repeated.update(sent.values())

    def _entry(self, group: str, n: int) -> dict:
        entry = {
            "Id": str(n),
            "Message": json.dumps([group, n]),
            "MessageAttributes": typed(third=n % FILTERED),
        }
        ids = {"MessageGroupId": group, "MessageDeduplicationId": f"{group}-{n}"}
        return entry | ids if self.topic.name.endswith(".fifo") else entry


def drain(cluster, queue: Queue) -> list[tuple[str, tuple[str, int]]]:
    """MessageId, group and number, in the order in which they come."""
    found, place = [], cluster.places[0]
    receive = {"QueueUrl": queue.url, "MaxNumberOfMessages": 10, "VisibilityTimeout": 3600}
    with RawConnection(place.port, host=place.host) as connection:
        while messages := connection.call("ReceiveMessage", receive).json.get("Messages"):
            envelopes = (json.loads(message["Body"]) for message in messages)
            found += [(it["MessageId"], tuple(json.loads(it["Message"]))) for it in envelopes]
            connection.call(
                "DeleteMessageBatch", {"QueueUrl": queue.url, "Entries": handles(messages)}
            )
    assert queue.counters() == (0, 0, 0)
    return found


def wait_until_nothing_is_on_its_way(cluster) -> None:
    cluster.wait_until_well()
    wait_for(cluster.is_balanced)
    wait_until_arrived(cluster)


@pytest.mark.sns("11.10")
@pytest.mark.parametrize(
    ("suffix", "messages"), [(".fifo", size(300, 100_000)), long_variant("", size(300, 10_000))]
)
def test_each_queue_gets_each_message_once_while_nodes_die(cluster, suffix, messages):
    with one_name(cluster) as endpoint:
        topic = Topic(client.make(endpoint, None, service="sns"), f"t{suffix}", SignatureVersion=2)
        queues = [queue_at(endpoint, f"q{n}{suffix if n in (0, 9) else ''}") for n in range(10)]
        for n, queue in enumerate(queues):
            topic.subscribe(queue, FilterPolicy={"third": [n]} if n < FILTERED else "")
        with Publishers(topic) as publishers:
            for kill in range(KILLS):
                publishers.wait_for(messages * (kill + 1) // (KILLS + 1))
                cluster.kill(kill % 3)
                publishers.wait_for(len(publishers.answered) + 100)
                cluster.start_node(kill % 3)
            publishers.wait_for(messages)
        wait_until_nothing_is_on_its_way(cluster)
        with ThreadPoolExecutor(len(queues)) as pool:
            contents = list(pool.map(lambda queue: drain(cluster, queue), queues))
    # A publish whose answer was lost is in all queues or in none.
    published = dict(contents[-1])
    unanswered = published.items() - publishers.answered.items()
    assert published.items() >= publishers.answered.items()
    assert {message for _, message in unanswered} <= (set() if suffix else publishers.repeated)
    for n, (queue, found) in enumerate(zip(queues, contents, strict=True)):
        assert sorted(found) == sorted(
            it for it in published.items() if n >= FILTERED or it[1][1] % FILTERED == n
        )
        if queue.name.endswith(".fifo"):
            order = [message for _, message in found]
            assert sorted(order, key=lambda message: message[0]) == sorted(order)
    wait_until_equal(cluster.nodes[0])
    print(f"{len(publishers.answered)} answered, {len(publishers.repeated)} repeated by the SDK")
    print(f"{len(unanswered)} published twice by that, {sum(map(len, contents))} copies")


def test_queues_and_subscriptions_come_and_go_under_way(make_cluster):
    cluster = make_cluster(arguments=("--immediate-recreate-and-purge",))
    cluster.start()
    with one_name(cluster) as endpoint:
        topic = Topic(client.make(endpoint, None, service="sns"), "t.fifo")
        steady, dead, fickle, guest = (
            queue_at(endpoint, name) for name in ("steady", "dead", "fickle", "guest")
        )
        topic.subscribe(steady)
        topic.subscribe(fickle, RedrivePolicy={"deadLetterTargetArn": dead.arn})
        with Publishers(topic) as publishers:
            for turn in range(size(1, 6)):
                visit = topic.subscribe(guest)
                cluster.kill(turn % 3)
                fickle.delete_queue()
                deleted_at = len(publishers.answered)
                publishers.wait_for(deleted_at + 200)
                visit.end()
                queue_at(endpoint, "fickle")
                cluster.start_node(turn % 3)
            publishers.wait_for(len(publishers.answered) + 100)
        wait_until_nothing_is_on_its_way(cluster)
        assert sorted(drain(cluster, steady)) == sorted(publishers.answered.items())
        kept, letters = drain(cluster, fickle), drain(cluster, dead)
    # Only the calls that were under way at the deletion may have gone with the queue.
    counts = Counter(id for id, _ in kept + letters)
    later = list(publishers.answered.items())[deleted_at:]
    first = dict(message for _, message in reversed(later))
    assert kept
    assert letters
    assert {counts[id] for id, (group, n) in later if n >= first[group] + 10} == {1}
