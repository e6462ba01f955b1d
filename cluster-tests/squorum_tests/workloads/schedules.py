"""Creates and deletes schedules in bulk, and records when their messages arrive.

boto3 needs about a millisecond of CPU time for each request, so this module has a minimal HTTP client.
Its requests are not signed, so the cluster must not require authentication.
"""

import asyncio
import json
import re
import threading
import time
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import partial

from squorum_tests.nodes.node import Node
from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import handles
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.schedule import at, definition
from squorum_tests.workloads.traffic import Traffic

CONNECTIONS = 128
ATTEMPT_SECONDS_MAX = 10.0
CALL_SECONDS_MAX = 120.0
RETRY_SECONDS = 0.05
# A message whose response was lost with a node is received again after this time.
VISIBILITY_SECONDS = 5
CONTENT_LENGTH = re.compile(rb"\r\ncontent-length: *(\d+)", re.IGNORECASE)


@dataclass(frozen=True)
class Call:
    method: str
    path: str
    body: bytes = b""
    # The Unix time before which the call is not sent.
    not_before: float = 0.0

    def wire(self, node: Node) -> bytes:
        head = (
            f"{self.method} {self.path} HTTP/1.1\r\nHost: {node.place.host}:{node.port}\r\n"
            f"Content-Type: application/json\r\nContent-Length: {len(self.body)}\r\n\r\n"
        )
        return head.encode() + self.body


def creation(group: str, name: str, target: str, due: int) -> Call:
    """Creates a one-time schedule that sends its own name. The token makes a retry succeed."""
    settings = {"GroupName": group, "ClientToken": name, "ActionAfterCompletion": "DELETE"}
    body = json.dumps(definition(target, at(due), Input=name, **settings))
    return Call("POST", f"/schedules/{name}", body.encode())


def deletion(group: str, name: str, not_before: float) -> Call:
    return Call("DELETE", f"/schedules/{name}?groupName={group}", not_before=not_before)


def call_all(nodes: Sequence[Node], calls: Iterable[Call]) -> list[float]:
    """Makes the calls concurrently, and returns the Unix time at which each of them returned."""
    returned: dict[int, float] = {}

    async def work(connection: Connection, remaining: Iterator[tuple[int, Call]]) -> None:
        try:
            for number, call in remaining:
                if call.not_before:
                    await asyncio.sleep(call.not_before - time.time())
                await connection.call(call)
                returned[number] = time.time()
        finally:
            connection.close()

    async def run() -> None:
        remaining = enumerate(calls)
        await asyncio.gather(*(work(Connection(nodes, it), remaining) for it in range(CONNECTIONS)))

    asyncio.run(run())
    return [returned[number] for number in range(len(returned))]


class Connection:
    """A persistent connection that moves to the next node after a failure."""

    def __init__(self, nodes: Sequence[Node], position: int) -> None:
        self._nodes, self._position = nodes, position
        self._streams: tuple[asyncio.StreamReader, asyncio.StreamWriter] | None = None

    async def call(self, call: Call) -> None:
        deadline, is_retry = time.monotonic() + CALL_SECONDS_MAX, False
        while True:
            try:
                async with asyncio.timeout(ATTEMPT_SECONDS_MAX):
                    status, body = await self._exchange(call)
            except (OSError, asyncio.IncompleteReadError) as error:
                status, body = 503, repr(error).encode()
            # An earlier attempt may have deleted the schedule.
            if status == 200 or (status == 404 and call.method == "DELETE" and is_retry):
                return
            may_retry = (status == 429 or status >= 500) and time.monotonic() < deadline
            assert may_retry, f"{call.method} {call.path}: {status} {body!r}"
            self.close()
            self._position, is_retry = self._position + 1, True
            await asyncio.sleep(RETRY_SECONDS)

    def close(self) -> None:
        if self._streams is not None:
            self._streams[1].close()
        self._streams = None

    async def _exchange(self, call: Call) -> tuple[int, bytes]:
        node = self._nodes[self._position % len(self._nodes)]
        self._streams = self._streams or await asyncio.open_connection(node.place.host, node.port)
        reader, writer = self._streams
        writer.write(call.wire(node))
        head = await reader.readuntil(b"\r\n\r\n")
        length = CONTENT_LENGTH.search(head)
        assert length, head
        return int(head.split(b" ", 2)[1]), await reader.readexactly(int(length[1]))


@dataclass(frozen=True)
class Receipt:
    """The times are Unix times in seconds."""

    message_id: str
    receive_count: int
    sent_at: float
    received_at: float


class Arrivals(Traffic):
    """Consumes a queue through every node during a `with` block, and records receipts by body."""

    def __init__(self, nodes: Sequence[Node], queue: Queue, consumers_per_node: int = 1) -> None:
        super().__init__([it.endpoint for it in nodes])
        self.receipts: dict[str, list[Receipt]] = defaultdict(list)
        self._lock = threading.Lock()
        for endpoint in self.endpoints * consumers_per_node:
            self.repeat(partial(self._consume, Queue(client.impatient_sqs(endpoint), queue.url)))

    def wait_for(self, bodies: Iterable[str], deadline: float) -> None:
        """Returns when all of the bodies have arrived, or at the deadline, which is a Unix time."""
        for body in bodies:
            while body not in self.receipts and time.time() < deadline:
                time.sleep(0.1)

    def repeated(self) -> list[str]:
        """Returns the bodies that were enqueued more than once. A message that is received again
        has the same ID and a higher receive count."""
        return [
            body
            for body, receipts in self.receipts.items()
            if len({it.message_id for it in receipts}) > 1
            or len({it.receive_count for it in receipts}) < len(receipts)
        ]

    def early(self, due: dict[str, int]) -> list[str]:
        return [
            body
            for body, receipts in self.receipts.items()
            if any(min(it.sent_at, it.received_at) < due[body] for it in receipts)
        ]

    def lateness(self, due: dict[str, int]) -> list[float]:
        """Returns the sorted seconds from each due time to the first receipt, or infinity."""
        first = {body: min(it.received_at for it in found) for body, found in self.receipts.items()}
        return sorted(first.get(body, float("inf")) - seconds for body, seconds in due.items())

    def _consume(self, queue: Queue) -> None:
        messages = queue.receive(wait=1, VisibilityTimeout=VISIBILITY_SECONDS)
        self._record(messages, time.time())
        if messages:
            queue.sqs.delete_message_batch(QueueUrl=queue.url, Entries=handles(messages))

    def _record(self, messages: list[dict], now: float) -> None:
        with self._lock:
            for message in messages:
                attributes = message["Attributes"]
                count, sent_ms = attributes["ApproximateReceiveCount"], attributes["SentTimestamp"]
                receipt = Receipt(message["MessageId"], int(count), int(sent_ms) / 1000, now)
                self.receipts[message["Body"]].append(receipt)
