"""A follower that was away for longer than the log reaches comes back through a streamed snapshot,
under load, and ends up with the same state as the others; clients hardly notice that it does."""

import statistics
import time

import pytest

from squorum_tests.nodes.load import load, loading
from squorum_tests.nodes.replicas import wait_until_equal
from squorum_tests.size import LONG, size
from squorum_tests.sqs.topic import queue_at
from squorum_tests.waiting import wait_for

MESSAGES = size(30_000, 500_000)
RETENTION_MIB = size(1, 32)
# The log is purged by checkpoints: with the default few messages are not enough.
CHECKPOINT_MIB = size(1, 128)
RETENTION_ARGUMENTS = (
    *("--log-retention-mib", str(RETENTION_MIB)),
    *("--checkpoint-mib", str(CHECKPOINT_MIB)),
)
# What is sent is consumed, so that the backlog, which has its price, stays the same.
LOAD = "pipeline"
# The short form checks no rates.
WARM_UP_SECONDS = size(0.3, 2.0)
BASELINE_SECONDS = size(0.3, 20)
SHORT_FORM_RATE = 2_000
LOST_SHARE_MAX = 0.10
# Of what three nodes can send, in the two runs. The bar is for the first. Whoever sends all that can
# be sent loses to every hiccup of the disk that the nodes here share, by more than the bar has room
# for: from one two seconds to the next by a factor of three, whether or not somebody catches up.
HALF, ALL = 0.5, 1.0
# Less than half a second of this load.
LAG_ENTRIES_MAX = 200
CAUGHT_UP_DEADLINE_SECONDS = 300.0
CLEAN = {"lost": 0, "duplicates": 0, "disordered": 0, "foreign": 0, "errors": 0}


class SendRate:
    """Acknowledged messages a second through one node, from its making on."""

    def __init__(self, node):
        self._node = node
        self._sent, self._began = self._sent_so_far(), time.monotonic()

    def so_far(self) -> float:
        return (self._sent_so_far() - self._sent) / (time.monotonic() - self._began)

    def _sent_so_far(self) -> float:
        batches = {"action": "SendMessageBatch", "answer": "success"}
        return 10 * self._node.metric("squorum_requests", **batches)


def rate_over(node, seconds: float) -> float:
    rate = SendRate(node)
    time.sleep(seconds)
    return rate.so_far()


def wait_until_caught_up(cluster, away: int) -> None:
    replica = cluster.nodes[away].status()["this_node"]

    def lag() -> float:
        # In a healthy cluster, each group has a leader, which knows the lag.
        cluster.wait_until_well(CAUGHT_UP_DEADLINE_SECONDS)
        nodes = (cluster.nodes[other] for other in cluster.others(away))
        return sum(it.metric("squorum_group_replica_lag_entries", replica=replica) for it in nodes)

    # Frequent requests would take more CPU time than catching up does.
    wait_for(lambda: lag() <= LAG_ENTRIES_MAX, seconds=CAUGHT_UP_DEADLINE_SECONDS, interval=1)


@pytest.mark.timeout(3600)
@pytest.mark.parametrize(
    "load_share",
    [pytest.param(HALF, id="half load"), *([pytest.param(ALL, id="full load")] if LONG else [])],
)
def test_back_by_snapshot(make_cluster, figures, load_share):
    cluster = make_cluster(arguments=RETENTION_ARGUMENTS)
    cluster.start()
    away, (busy, _) = 2, cluster.others(2)
    sender = cluster.nodes[busy]
    fifo = queue_at(sender.endpoint, "kept.fifo")
    with loading(LOAD, sender, "rate", batch=10):
        time.sleep(WARM_UP_SECONDS)
        before = rate_over(sender, BASELINE_SECONDS)

    cluster.kill(away)
    passed = load("send", sender, "away", batch=10, messages=MESSAGES)
    assert passed["sent"] == MESSAGES
    first = fifo.send("kept", group="g", id="id")
    rate = (
        {"rate": round(load_share * before) if LONG else SHORT_FORM_RATE}
        if load_share < ALL
        else {}
    )
    with loading(LOAD, sender, "rate", batch=10, **rate):
        time.sleep(WARM_UP_SECONDS)
        without = rate_over(sender, BASELINE_SECONDS)
        meanwhile = SendRate(sender)
        started = time.monotonic()
        cluster.start_node(away)
        wait_until_caught_up(cluster, away)
        catching_up = meanwhile.so_far()
        caught_up_seconds = time.monotonic() - started
        after = rate_over(sender, BASELINE_SECONDS)

    expected = rate.get("rate", statistics.mean([before, after]))
    share = catching_up / expected
    figures.note(
        messages_passed=MESSAGES,
        log_retention_mib=RETENTION_MIB,
        checkpoint_mib=CHECKPOINT_MIB,
        snapshots_installed=cluster.nodes[away].metric("squorum_snapshots_installed"),
        snapshots_installed_bytes=cluster.nodes[away].metric("squorum_snapshots_installed_bytes"),
        caught_up_seconds=round(caught_up_seconds, 1),
        load_share=load_share,
        sends_per_second_of_three_nodes_before=round(before),
        sends_per_second_expected=round(expected),
        sends_per_second_of_two_nodes=round(without),
        sends_per_second_catching_up=round(catching_up),
        sends_per_second_of_three_nodes_after=round(after),
        share_of_expected=round(share, 3),
    )
    assert figures.values["snapshots_installed"] >= 1
    cluster.wait_until_well()
    figures.note(groups_with_equal_digests=len(wait_until_equal(cluster.nodes[0])))
    # What only a snapshot could bring: deduplication of a message from before, and the messages.
    again = queue_at(cluster.endpoints[away], fifo.name).send("other", group="g", id="id")
    assert again["MessageId"] == first["MessageId"]
    # The other two must not be needed for it: with one of them dead the snapshot's owner is.
    cluster.kill(busy)
    drained = load("drain", cluster.nodes[away], "away", batch=10, messages=MESSAGES)
    figures.note(drained={name: drained[name] for name in CLEAN})
    assert figures.values["drained"] == CLEAN
    if LONG and load_share < ALL:
        assert share >= 1 - LOST_SHARE_MAX, f"sends at {share:.0%} while it catches up"
