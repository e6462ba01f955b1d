"""Fair queues: one tenant's backlog, and how long the messages of quiet tenants dwell meanwhile.

The short form shows that the backlog is not in the way: how many of its messages go before one of a
quiet tenant. How little time that takes, the long one measures with three loads on one cluster, each on
a queue of its own: quiet tenants alone; the same beside the backlog of another tenant; and once more,
with no groups, so that nobody's turn comes before another's.
"""

import bisect
import time
from statistics import median

import pytest

from squorum_tests.machines.machine import cpu_ticks
from squorum_tests.reports.runs import TOO_BUSY
from squorum_tests.size import size
from squorum_tests.sqs import client
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.request_cost import p99
from squorum_tests.workloads.tenants import Handled, Hands, Senders, flood

BACKLOG = size(6_000, 100_000)
SECONDS = size(5, 60)
ROUNDS = 3
# Without turns all of the backlog goes before a message that is sent after it.
PASSED_MAX = BACKLOG / 20
WORK_SECONDS = 0.010
# Some 375 messages a second for five consumers, of which a quiet tenant sends 7 %: they have a tenth of
# what is in flight or less, and two processors carry it at three fifths of what they can. With six
# consumers it was two thirds on a good day, and three quarters on others.
PROCESSES, THREADS = 5, 1
QUIET = ["quiet-1", "quiet-2", "quiet-3", "quiet-4", "quiet-5"]
RATE = float(size(60, 125))
SENT = len(QUIET) * int(SECONDS * RATE / len(QUIET))
NOISY = "noisy"
DWELL_FACTOR_MAX = 2.0
THROUGHPUT_SHARE_MIN = 0.9
PROCESSORS_MAX = 0.7


class Load:
    """One of the loads, and what it came to."""

    def __init__(self, cluster, name: str, backlog: int, with_group: bool):
        sqs = client.sqs(cluster.endpoints[0])
        url = sqs.create_queue(QueueName=name)["QueueUrl"]
        flood(cluster.places, url, NOISY, backlog, with_group)
        senders = Senders(cluster.places, url, QUIET, RATE, SECONDS, with_group)
        idle_before, ticks_before = cpu_ticks()
        with Hands(cluster.places, url, PROCESSES, THREADS, WORK_SECONDS, QUIET) as hands:
            began = time.monotonic()
            senders.run()
            elapsed = time.monotonic() - began
            idle, ticks = cpu_ticks()
            self.processors = 1 - (idle - idle_before) / (ticks - ticks_before)
            if with_group:
                # Quiet tenants go first, so what they sent last is handled long before the backlog.
                hands.wait_for(SENT)
            handled = hands.end()
        sqs.delete_queue(QueueUrl=url)
        quiet = [one for one in handled if one.tenant != NOISY]
        self.dwells = [one.dwell_seconds for one in quiet]
        self.noisy = len(handled) - len(quiet)
        self.passed = passed(handled)
        self.handled_per_second = sum(one.at <= began + elapsed for one in handled) / elapsed


def passed(handled: list[Handled]) -> list[int]:
    """Of each quiet message that came: how many noisy ones came between its send and itself. Time is no
    measure of it on a machine that stands still now and then."""
    noisy = sorted(one.at for one in handled if one.tenant == NOISY)
    return [
        bisect.bisect(noisy, one.at) - bisect.bisect(noisy, one.sent)
        for one in handled
        if one.tenant != NOISY
    ]


@pytest.fixture
def balanced_cluster(cluster):
    wait_for(cluster.is_balanced)
    return cluster


def test_backlog_of_another_tenant_is_not_in_the_way(balanced_cluster):
    fair = Load(balanced_cluster, "fair", BACKLOG, True)
    assert 0 < fair.noisy < BACKLOG, "the backlog outlasts the quiet ones"
    assert len(fair.dwells) == SENT, "all that quiet tenants sent comes through"
    assert p99(fair.passed) < PASSED_MAX


@pytest.mark.long("takes minutes")
@pytest.mark.timeout(3600)
def test_flood_does_not_hold_up_quiet_tenants(balanced_cluster, figures):
    rounds = []
    for number in range(ROUNDS):
        alone = Load(balanced_cluster, f"alone-{number}", 0, True)
        fair = Load(balanced_cluster, f"fair-{number}", BACKLOG, True)
        unfair = Load(balanced_cluster, f"unfair-{number}", BACKLOG, False)
        rounds.append(
            {
                "alone_p99_seconds": round(p99(alone.dwells), 4),
                "fair_p99_seconds": round(p99(fair.dwells), 4),
                "unfair_p99_seconds": round(p99(unfair.dwells or [float(SECONDS)]), 4),
                "fair_per_second": round(fair.handled_per_second),
                "unfair_per_second": round(unfair.handled_per_second),
                "fair_passed": p99(fair.passed),
                "unfair_passed": p99(unfair.passed or [unfair.noisy]),
                "processors": round(max(fair.processors, unfair.processors), 2),
                "quiet_handled": [len(alone.dwells), len(fair.dwells)],
            }
        )
        assert 0 < fair.noisy < BACKLOG, "the backlog outlasts the quiet ones"
    figures.note(backlog=BACKLOG, rounds=rounds)
    rounds = calm(rounds)
    for one in rounds:
        assert one["quiet_handled"] == [SENT, SENT], "all that quiet tenants sent comes through"
        assert one["unfair_passed"] > 4 * one["fair_passed"], "the backlog is in the way"
    judge(rounds, figures)


def calm(rounds: list[dict]) -> list[dict]:
    """The rounds that count: what others do on the machine is no part of the promise, and is judged
    before everything that it may spoil."""
    found = [one for one in rounds if one["processors"] <= PROCESSORS_MAX]
    assert found, TOO_BUSY
    return found


def judge(rounds: list[dict], figures) -> None:
    """The bars of time and throughput."""
    for one in rounds:
        assert one["unfair_p99_seconds"] > 10 * one["fair_p99_seconds"], "nothing is in the way"
    factor = median(one["fair_p99_seconds"] / one["alone_p99_seconds"] for one in rounds)
    share = median(one["fair_per_second"] / one["unfair_per_second"] for one in rounds)
    figures.note(dwell_factor=round(factor, 2), throughput_share=round(share, 3))
    assert factor <= DWELL_FACTOR_MAX
    assert share >= THROUGHPUT_SHARE_MIN
