"""A proxy for SQS requests in the JSON protocol, through which a test can change or fail them."""

import contextlib
import http.client
import json
from collections.abc import Callable, Iterator

from squorum_tests.machines.http_server import QuietHandler, serving

Response = tuple[int, dict]
Forward = Callable[[dict], Response]
# Takes the action, its parameters and a function that passes parameters on to the endpoint.
Hook = Callable[[str, dict, Forward], Response]
FORWARDED = ("Authorization", "Content-Type", "X-Amz-Date", "X-Amz-Target")


@contextlib.contextmanager
def proxy(endpoint: str, hook: Hook) -> Iterator[str]:
    """Yields the proxy's URL. The endpoint must not verify signatures."""

    class Handler(QuietHandler):
        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers["Content-Length"]))
            action = self.headers.get("X-Amz-Target", "").removeprefix("AmazonSQS.")
            unknown = (400, {"__type": "UnknownOperationException"})
            status, output = hook(action, json.loads(body), self.forward) if action else unknown
            headers = {"Content-Type": "application/x-amz-json-1.0", "Connection": "close"}
            self.reply(status, headers.items(), json.dumps(output).encode())

        def forward(self, parameters: dict) -> Response:
            headers = {name: self.headers[name] for name in FORWARDED}
            address = endpoint.removeprefix("http://")
            with contextlib.closing(http.client.HTTPConnection(address, timeout=60)) as connection:
                connection.request("POST", "/", json.dumps(parameters), headers)
                response = connection.getresponse()
                return response.status, json.loads(response.read() or "{}")

    with serving(Handler) as port:
        yield f"http://127.0.0.1:{port}"
