"""A consumer's database is down for a minute. Only a queue with a retry delay keeps its messages."""

import time
from pathlib import Path

from squorum_tests.nodes.node import Node
from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import wait_until_empty
from squorum_tests.sqs.controls import causes, set_controls
from squorum_tests.sqs.selected import Browser
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.dead_letters import make

SECONDS = 60
JOBS = 20
RECEIVES_MAX = 10


class Outage:
    """The consumer must read both queues, and must be started with `variables`."""

    def __init__(self, node: Node, name: str, directory: Path) -> None:
        self._node, sqs = node, client.sqs(node.endpoint)
        self._dead = [make(sqs, f"{name}-dead{number}") for number in range(2)]
        self.queues = [
            make(sqs, f"{name}-{number}", dead.name, RECEIVES_MAX, VisibilityTimeout="2")
            for number, dead in enumerate(self._dead)
        ]
        set_controls(self.queues[0], retry_delay="min=1s max=30s")
        self._marker, self._stored = directory / "outage", directory / "stored"
        self._marker.touch()
        self._stored.touch()
        self.variables = {"OUTAGE": str(self._marker), "STORED": str(self._stored)}

    def judge(self, cause: str) -> None:
        """Call this once each queue has been sent the numbers below `JOBS`."""
        time.sleep(SECONDS)
        waiting = Browser(self._node, self.queues[0]).messages()
        receives = [int(it["Attributes"]["ApproximateReceiveCount"]) for it in waiting]
        self._marker.unlink()
        repaired = time.monotonic()
        wait_until_empty(*self.queues)
        seconds = time.monotonic() - repaired
        wait_for(lambda: self._dead[1].counters()[0] == JOBS)
        dead_letters = [sum(dead.counters()) for dead in self._dead]
        print(
            f"{dead_letters[0]} dead letters with a retry delay and {dead_letters[1]} without; "
            f"{min(receives)} to {max(receives)} failed attempts; done {seconds:.0f} s after the repair"
        )
        assert dead_letters == [0, JOBS]
        assert min(receives) > 1
        assert set(self._stored.read_text().split()) == set(map(str, range(JOBS)))
        assert [it["kind"] for it in causes(self._node, self._dead[1])] == [cause]
