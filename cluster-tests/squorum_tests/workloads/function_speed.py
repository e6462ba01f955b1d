"""A function that costs almost nothing, and the boto3 poller that a mapping replaces.

The function and each worker of the poller have their own process, so that Python's global
interpreter lock limits neither of them.
"""

import asyncio
import contextlib
import http.client
import json
import multiprocessing
import re
import socket
import time
from collections.abc import Callable, Iterator
from multiprocessing.synchronize import Barrier
from typing import Any
from urllib.parse import urlsplit

from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import delete_all
from squorum_tests.sqs.queue import Queue

PROCESSES = multiprocessing.get_context("spawn")
CONTENT_LENGTH = re.compile(rb"content-length: *(\d+)", re.IGNORECASE)


@contextlib.contextmanager
def counting_function(host: str) -> Iterator[str]:
    """Runs a function that only counts its records, and yields its URL."""
    with socket.create_server((host, 0)) as listener:
        process = PROCESSES.Process(target=_serve, args=(listener,), daemon=True)
        process.start()
        try:
            url = f"http://{host}:{listener.getsockname()[1]}/"
            take_calls(url)
            yield url
        finally:
            process.kill()
            process.join()


def take_calls(url: str) -> list[tuple[float, int]]:
    """Returns the time and the number of records of each call since this was last called."""
    with contextlib.closing(_connect(url)) as connection:
        connection.request("GET", "/")
        return json.load(connection.getresponse())


def _connect(url: str) -> http.client.HTTPConnection:
    return http.client.HTTPConnection(urlsplit(url).netloc, timeout=60)


def _serve(listener: socket.socket) -> None:
    calls: list[tuple[float, int]] = []

    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(EOFError, OSError):
            while True:
                head, body = await reader.readuntil(b"\r\n\r\n"), b"null"
                if head.startswith(b"GET"):
                    body = json.dumps(calls).encode()
                    calls.clear()
                else:
                    event = await reader.readexactly(int(CONTENT_LENGTH.search(head)[1]))
                    calls.append((time.monotonic(), event.count(b'"messageId"')))
                writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%b" % (len(body), body))

    async def run() -> None:
        await (await asyncio.start_server(answer, sock=listener)).serve_forever()

    asyncio.run(run())


@contextlib.contextmanager
def poller(endpoints: list[str], url: str, workers: int) -> Iterator[Callable[[Queue], None]]:
    """Yields a callable that drains a queue into the function. Workers are spread over the nodes."""
    with PROCESSES.Pool(workers, _set_barrier, (PROCESSES.Barrier(workers),)) as pool:

        def drain(queue: Queue) -> None:
            common = (queue.url, queue.arn, url)
            tasks = [(endpoints[n % len(endpoints)], *common) for n in range(workers)]
            pool.starmap(_poll, tasks, chunksize=1)

        yield drain


_barrier: Barrier | None = None


def _set_barrier(barrier: Barrier) -> None:
    global _barrier
    _barrier = barrier


def _poll(endpoint: str, queue_url: str, queue_arn: str, url: str) -> None:
    queue = Queue(client.sqs_of_users(endpoint), queue_url)
    # The workers start together, after boto3 has loaded its models and connected.
    queue.counters()
    _barrier.wait(120)
    with contextlib.closing(_connect(url)) as connection:
        while messages := queue.receive(wait=1):
            event = json.dumps({"Records": [_record(it, queue_arn) for it in messages]})
            connection.request("POST", "/", event.encode(), {"Content-Type": "application/json"})
            response = connection.getresponse()
            assert (response.status, response.read()) == (200, b"null")
            delete_all(queue, messages)


def _record(message: dict[str, Any], queue_arn: str) -> dict[str, Any]:
    return {
        "messageId": message["MessageId"],
        "receiptHandle": message["ReceiptHandle"],
        "body": message["Body"],
        "attributes": message["Attributes"],
        "messageAttributes": {},
        "md5OfBody": message["MD5OfBody"],
        "eventSource": "aws:sqs",
        "eventSourceARN": queue_arn,
        "awsRegion": client.REGION,
    }
