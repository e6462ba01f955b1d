"""A minimal HTTP client for requests that are built before the measurement starts.

boto3 needs about a millisecond of CPU time for each request, which is ten times as much as the nodes.
"""

import re
import selectors
import socket
from collections.abc import Generator, Iterable, Iterator, Sequence
from contextlib import ExitStack
from dataclasses import dataclass

CONNECTIONS = 64
TIMEOUT_S = 120
RECEIVE_BYTES = 1 << 18
CONTENT_LENGTH = re.compile(rb"\r\ncontent-length: *(\d+)", re.IGNORECASE)
CHUNKED = re.compile(rb"\r\ntransfer-encoding: *chunked", re.IGNORECASE)

# Yields requests, and receives the body of each response.
Conversation = Generator[bytes, bytes, None]


class JobFailed(AssertionError):
    """A job did not do all of its work, so its figures would be meaningless."""


@dataclass(frozen=True)
class Response:
    status: int
    body: bytes


def parse(data: bytes | bytearray) -> Response | None:
    """Returns `None` if the response is not complete yet."""
    end = data.find(b"\r\n\r\n")
    if end < 0:
        return None
    status, start = int(data[9:12]), end + 4
    if length := CONTENT_LENGTH.search(data, 0, end):
        is_complete = len(data) >= start + int(length[1])
        return Response(status, bytes(data[start:])) if is_complete else None
    if not CHUNKED.search(data, 0, end):
        return Response(status, b"")
    chunks: list[slice] = []
    while (line_end := data.find(b"\r\n", start)) >= 0:
        size = int(data[start:line_end], 16)
        start = line_end + size + 4
        if len(data) < start:
            break
        if size == 0:
            return Response(status, b"".join(data[chunk] for chunk in chunks))
        chunks.append(slice(line_end + 2, start - 2))
    return None


def receive(connection: socket.socket, buffer: bytearray, status: int = 200) -> bytes | None:
    """Reads once, and returns the body if it is complete. Any success counts as `status` 200."""
    data = connection.recv(RECEIVE_BYTES)
    if not data:
        raise JobFailed("a node closed the connection")
    buffer += data
    if (response := parse(buffer)) is None:
        return None
    if (200 if response.status < 300 else response.status) != status:
        raise JobFailed(f"HTTP {response.status}: {response.body[:500].decode(errors='replace')}")
    buffer.clear()
    return response.body


def connect(port: int) -> socket.socket:
    connection = socket.create_connection(("127.0.0.1", port), TIMEOUT_S)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connection


def exchange(connection: socket.socket, request: bytes) -> bytes:
    connection.sendall(request)
    buffer = bytearray()
    while (body := receive(connection, buffer)) is None:
        pass
    return body


def converse(
    ports: Sequence[int], conversations: Iterable[Conversation], status: int = 200
) -> None:
    """Runs each conversation on a connection of its own. The connections use the ports in turn."""
    with ExitStack() as stack:
        selector = stack.enter_context(selectors.DefaultSelector())
        for number, conversation in enumerate(conversations):
            if (request := next(conversation, None)) is not None:
                connection = stack.enter_context(connect(ports[number % len(ports)]))
                connection.sendall(request)
                state = (connection, conversation, bytearray())
                selector.register(connection, selectors.EVENT_READ, state)
        while selector.get_map():
            if not (events := selector.select(TIMEOUT_S)):
                raise JobFailed(f"no node responded for {TIMEOUT_S} seconds")
            for key, _ in events:
                connection, conversation, buffer = key.data
                if (body := receive(connection, buffer, status)) is not None:
                    try:
                        connection.sendall(conversation.send(body))
                    except StopIteration:
                        selector.unregister(connection)


def call_all(
    ports: Sequence[int],
    requests: Iterable[bytes],
    connections: int = CONNECTIONS,
    status: int = 200,
) -> list[bytes]:
    """Sends the requests concurrently, and returns the bodies of the responses in the same order."""
    bodies: dict[int, bytes] = {}

    def work(remaining: Iterator[tuple[int, bytes]]) -> Conversation:
        for number, request in remaining:
            bodies[number] = yield request

    remaining = enumerate(requests)
    converse(ports, [work(remaining) for _ in range(connections)], status)
    return [bodies[number] for number in range(len(bodies))]
