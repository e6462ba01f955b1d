"""A proxy for a node's admin port, which lets a test act between the steps of a command."""

import contextlib
import http.client
import threading
from collections.abc import Callable, Iterator

from squorum_tests.machines.http_server import QuietHandler, serving
from squorum_tests.nodes.node import Node

# Takes a description of a request that has succeeded. Returns whether to deliver the response.
Hook = Callable[[str], bool]


@contextlib.contextmanager
def admin_proxy(node: Node, hook: Hook) -> Iterator[str]:
    """Yields the proxy's URL. Requests are forwarded one at a time."""
    lock = threading.Lock()

    class Handler(QuietHandler):
        def do_POST(self) -> None:
            length = int(self.headers.get("Content-Length", 0))
            with contextlib.suppress(OSError, http.client.HTTPException):
                if len(body := self.rfile.read(length)) == length:
                    with lock:
                        self.forward(body)

        do_GET = do_POST

        def forward(self, body: bytes) -> None:
            connection = http.client.HTTPConnection(node.place.host, node.admin_port, timeout=60)
            with contextlib.closing(connection):
                connection.request(self.command, self.path, body or None, dict(self.headers))
                response = connection.getresponse()
                content = response.read()
            shown = body.decode() if self.headers.get_content_type() == "application/json" else ""
            if response.status == 200 and not hook(f"{self.command} {self.path} {shown}".strip()):
                return
            kind = response.getheader("Content-Type", "text/plain")
            self.reply(response.status, [("Content-Type", kind), ("Connection", "close")], content)

    with serving(Handler, waits=True) as port:
        yield f"http://127.0.0.1:{port}"
