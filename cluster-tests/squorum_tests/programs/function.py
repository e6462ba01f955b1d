"""A function that a node can call. It records its events and answers as the test tells it to."""

import json
import threading
from collections import deque
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

from squorum_tests.programs.web_endpoint import Raw, Request, Response, WebEndpoint
from squorum_tests.sqs.client import ACCOUNT, REGION

Record = dict[str, Any]
Answer = Response | Raw | Callable[[list[Record]], Response | Raw]

SUCCESS = Response(200, "null")
ERROR = Response(
    200,
    {"errorMessage": "it failed", "errorType": "Exception"},
    {"X-Amz-Function-Error": "Unhandled"},
)
THROTTLED = Response(429)


class Function:
    """Use it as a context manager. `settings` are keys of its table in the configuration file."""

    def __init__(
        self,
        name: str,
        path: str = "/",
        host: str = "127.0.0.1",
        tls: Path | None = None,
        **settings: Any,
    ) -> None:
        self.name = name
        self.arn = f"arn:aws:lambda:{REGION}:{ACCOUNT}:function:{name}"
        self.endpoint = WebEndpoint(host, tls=tls)
        self.route = self.endpoint.route(path.partition("?")[0], self._handle)
        self.url = self.endpoint.url + path
        self.settings = settings
        self._first: deque[Answer] = deque()
        self._then: Answer = SUCCESS
        self._released = threading.Event()
        self._released.set()

    def __enter__(self) -> "Function":
        self.endpoint.start()
        return self

    def __exit__(self, *_failure: object) -> None:
        self.release()
        self.endpoint.close()

    def answer(self, *first: Answer, then: Answer = SUCCESS) -> None:
        """Answers the next calls with `first`, in order, and all later ones with `then`."""
        self._first, self._then = deque(first), then

    def hold(self) -> None:
        """Keeps every new call running until `release`."""
        self._released.clear()

    def release(self) -> None:
        self._released.set()

    @property
    def events(self) -> list[list[Record]]:
        """The records of each call so far."""
        return [request.json()["Records"] for request in list(self.route.requests)]

    @property
    def records(self) -> list[Record]:
        return [record for event in self.events for record in event]

    @property
    def bodies(self) -> list[str]:
        return [record["body"] for record in self.records]

    def wait_for_records(self, count: int) -> list[Record]:
        self.route.wait_until(lambda: len(self.records) >= count)
        return self.records

    def wait_until_running(self, count: int) -> None:
        self.route.wait_until(lambda: self.route.running >= count)

    def _handle(self, request: Request) -> Response | Raw:
        try:
            answer = self._first.popleft()
        except IndexError:
            answer = self._then
        self._released.wait()
        return answer(request.json()["Records"]) if callable(answer) else answer


def write_configuration(file: Path, functions: Iterable[Function]) -> tuple[str, str]:
    """Writes the table of each function. Returns the arguments that make a node read the file."""
    lines = []
    for function in functions:
        lines.append(f'[functions."{function.name}"]')
        for key, value in {"url": function.url, **function.settings}.items():
            lines.append(f"{key.replace('_', '-')} = {json.dumps(value)}")
    file.write_text("\n".join(lines))
    return "--config", str(file)


def receive_count(record: Record) -> int:
    return int(record["attributes"]["ApproximateReceiveCount"])


def failures(*records: Record) -> Response:
    """A partial batch response that reports these records as failed."""
    items = [{"itemIdentifier": record["messageId"]} for record in records]
    return Response(200, {"batchItemFailures": items})
