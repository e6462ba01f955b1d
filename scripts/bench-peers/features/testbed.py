"""A running cluster, with the means to load it and to measure what the load costs."""

import contextlib
import json
import os
import resource
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import cycle, islice
from pathlib import Path
from typing import Any

from comparison.machine import data_directory

from features import wire
from features.api import BATCH, Api, arn, body, redrive_policy, url
from features.figures import Baseline
from features.wire import JobFailed
from squorum_tests.nodes.cluster import Cluster, on_loopback
from squorum_tests.nodes.commands import environment_of_user
from squorum_tests.nodes.load import command_line
from squorum_tests.nodes.node import Node, binary
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.client import REGION
from squorum_tests.waiting import wait_for

CPU_US = "CPU µs"
RATE = "messages/s"
TIMEOUT_S = 1800
POLL_S = 0.02
# The controller waits for a second before it starts its background work.
QUIET_S = 1.5
# Standard queues are filled with this many different batches, which are 40 MiB in all.
DISTINCT_BATCHES = 4096


@dataclass(frozen=True)
class Cost:
    seconds: float
    # The CPU time of all nodes, and of the commands that have finished.
    cpu_s: float

    def __truediv__(self, count: float) -> "Cost":
        return Cost(self.seconds / count, self.cpu_s / count)

    def cpu_us_per(self, count: int) -> float:
        return self.cpu_s * 1e6 / count


class Testbed:
    def __init__(self, cluster: Cluster, directory: Path, size_percent: int) -> None:
        self.cluster, self.directory, self.size_percent = cluster, directory, size_percent
        self.nodes = cluster.nodes
        self.ports = [node.port for node in self.nodes]
        self.sqs, self.sns = Api("sqs", self.nodes[0]), Api("sns", self.nodes[0])

    def scaled(self, count: int) -> int:
        """Scales a count to the size of the run, and rounds it to whole batches."""
        return max(1, count * self.size_percent // 100 // BATCH) * BATCH

    def duration(self, seconds: float) -> str:
        return f"{max(200, round(seconds * 10 * self.size_percent))}ms"

    def cpu_s(self) -> float:
        # This is the clock of clock_getcpuclockid(3). /proc counts only in steps of 10 ms.
        nodes = sum(time.clock_gettime(~node.pid << 3 | 2) for node in self.nodes)
        commands = resource.getrusage(resource.RUSAGE_CHILDREN)
        return nodes + commands.ru_utime + commands.ru_stime

    def cost(self, work: Callable[[], object]) -> Cost:
        cpu_s, started = self.cpu_s(), time.monotonic()
        work()
        return Cost(time.monotonic() - started, self.cpu_s() - cpu_s)

    def cost_with_background(self, work: Callable[[], object]) -> Cost:
        """Adds the CPU time of the work that follows, less that of idling for the same time."""
        cost = self.cost(work)
        return Cost(cost.seconds, cost.cpu_s + self.settle())

    def settle(self) -> float:
        """Waits until the nodes have stopped writing, and returns their CPU time above idling."""
        first = last = (time.monotonic(), self.cpu_s())
        written = sum(map(written_bytes, self.nodes))
        while (now := time.monotonic()) - last[0] < QUIET_S:
            if now - first[0] > TIMEOUT_S:
                raise JobFailed(f"the nodes are still writing after {TIMEOUT_S} seconds")
            time.sleep(POLL_S)
            if written != (written := sum(map(written_bytes, self.nodes))):
                last = (time.monotonic(), self.cpu_s())
        idle_cores = (self.cpu_s() - last[1]) / (now - last[0])
        return max(0, last[1] - first[1] - idle_cores * (last[0] - first[0]))

    def call_all(self, requests: Iterable[bytes]) -> list[bytes]:
        return wire.call_all(self.ports, requests)

    @cached_property
    def environment(self) -> dict[str, str]:
        """Points commands at the first node, and hides the user's own AWS configuration."""
        node = self.nodes[0]
        return environment_of_user(
            self.directory,
            SQUORUM_ADMIN=f"http://{node.place.host}:{node.admin_port}",
            AWS_ENDPOINT_URL=node.endpoint,
            AWS_REGION=REGION,
            **ROOT.environment,
        )

    def execute(self, command: Sequence[str | Path]) -> str:
        done = subprocess.run(
            command,
            env=self.environment,
            cwd=self.directory,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=TIMEOUT_S,
        )
        if done.returncode != 0:
            words, output = " ".join(map(str, command)), done.stderr or done.stdout
            raise JobFailed(f"`{words}` exited with {done.returncode}: {output[-1000:]}")
        return done.stdout

    def run(self, *arguments: str | Path) -> str:
        return self.execute([binary("squorum", "SQUORUM_BINARY"), *arguments])

    def bench(self, mode: str, **options: object) -> dict[str, Any]:
        """Runs `squorum bench`, which fails if a request fails or a message is not accounted for."""
        timing = {"duration": self.duration(2), "warm_up": self.duration(0.3)}
        command = command_line(mode, self.nodes, None, **timing | options)
        return dict(json.loads(self.execute(command)))

    def rate(self, name: str, mode: str, **options: object) -> Baseline:
        return Baseline(name, self.bench(mode, batch=BATCH, **options)["messages_per_second"], RATE)

    @cached_property
    def batched_sends(self) -> Baseline:
        return self.rate("`bench send --batch 10`", "send")

    @cached_property
    def pipeline(self) -> Baseline:
        return self.rate("`bench pipeline --batch 10`", "pipeline")

    def create_queues(self, *names: str, **attributes: str) -> None:
        def request(name: str) -> bytes:
            fifo = {"FifoQueue": "true"} if name.endswith(".fifo") else {}
            return self.sqs.request("CreateQueue", QueueName=name, Attributes=attributes | fifo)

        self.call_all(map(request, names))

    def fill(self, queue: str, count: int, groups: int = 0) -> None:
        """Sends `count` messages to an empty queue, which must be a FIFO queue if it has groups."""

        def entry(number: int) -> dict[str, str]:
            fifo = {
                "MessageGroupId": f"g{number % (groups or 1)}",
                "MessageDeduplicationId": body(16),
            }
            return {"Id": str(number), "MessageBody": body(), **(fifo if groups else {})}

        requests = (
            self.sqs.request(
                "SendMessageBatch", QueueUrl=url(queue), Entries=[*map(entry, numbers)]
            )
            for numbers in (range(first, first + BATCH) for first in range(0, count, BATCH))
        )
        if not groups:
            requests = (request for request in cycle(islice(requests, DISTINCT_BATCHES)))
        self.call_all(islice(requests, count // BATCH))
        self.expect(count, queue)

    def fill_dead_letters(self, source: str, dead: str, count: int) -> None:
        """Creates both queues, and lets `count` messages exceed their receive count."""
        self.create_queues(dead)
        self.create_queues(source, RedrivePolicy=redrive_policy(dead))
        self.fill(source, count)
        options = {"MaxNumberOfMessages": BATCH, "VisibilityTimeout": 0}
        receives = [self.sqs.request("ReceiveMessage", QueueUrl=url(source), **options)]
        wait_for(
            lambda: self.call_all(receives * (count // BATCH)) and self.count(source) == 0,
            "the source queue to empty",
        )
        self.wait_for_count(count, dead)

    def count(self, *queues: str, api: Api | None = None) -> int:
        """Returns the number of visible and in-flight messages in the queues."""
        names = ["ApproximateNumberOfMessages", "ApproximateNumberOfMessagesNotVisible"]
        request = (api or self.sqs).request
        bodies = self.call_all(
            request("GetQueueAttributes", QueueUrl=url(queue), AttributeNames=names)
            for queue in queues
        )
        return sum(int(n) for text in bodies for n in json.loads(text)["Attributes"].values())

    def expect(self, count: int, *queues: str, api: Api | None = None) -> None:
        if (found := self.count(*queues, api=api)) != count:
            raise JobFailed(f"expected {count} messages in {queues[0]}, but found {found}")

    def wait_for_count(self, count: int, *queues: str) -> None:
        wait(lambda: self.count(*queues) >= count, f"{count} messages in {queues[0]}")
        self.expect(count, *queues)

    def create_topic(self, name: str, **attributes: str) -> str:
        self.call_all([self.sns.request("CreateTopic", Name=name, Attributes=attributes)])
        return arn("sns", name)

    def subscription(self, topic: str, queue: str, **attributes: str) -> bytes:
        target = {"Protocol": "sqs", "Endpoint": arn("sqs", queue), "Attributes": attributes}
        return self.sns.request("Subscribe", TopicArn=arn("sns", topic), **target)


def wait(condition: Callable[[], object], what: str) -> None:
    wait_for(condition, what, seconds=TIMEOUT_S, interval=POLL_S)


def written_bytes(node: Node) -> int:
    return int(Path(f"/proc/{node.pid}/io").read_text().split("\nwrite_bytes:")[1].split()[0])


@contextlib.contextmanager
def started(
    size_percent: int, prepare: Callable[[Node], object] = lambda _: None
) -> Iterator[Testbed]:
    """Runs three nodes with default settings, apart from those that `prepare` changes."""
    with tempfile.TemporaryDirectory(prefix="squorum-bench-", dir=data_directory()) as directory:
        cluster = on_loopback(Path(directory))
        try:
            for node in cluster.nodes:
                prepare(node)
            os.sync()
            cluster.start()
            wait_for(cluster.is_balanced)
            yield Testbed(cluster, Path(directory), size_percent)
            if errors := [line for node in cluster.nodes for line in node.unexpected_errors()]:
                raise JobFailed(f"a node logged an error: {errors[0]}")
        finally:
            cluster.kill(*range(len(cluster.nodes)))
