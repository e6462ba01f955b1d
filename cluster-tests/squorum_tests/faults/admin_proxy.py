"""A proxy for a node's admin port, which lets a test act between the steps of a command."""

import contextlib
import http.client
import threading
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from squorum_tests.nodes.node import Node

# Takes a description of a request that has succeeded. Returns whether to deliver the response.
Hook = Callable[[str], bool]


@contextlib.contextmanager
def admin_proxy(node: Node, hook: Hook) -> Iterator[str]:
    """Yields the proxy's URL. Requests are forwarded one at a time."""
    lock = threading.Lock()

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            length = int(self.headers.get("Content-Length", 0))
            with contextlib.suppress(OSError, http.client.HTTPException):
                if len(body := self.rfile.read(length)) == length:
                    with lock:
                        self.forward(body)

        def do_GET(self) -> None:
            self.do_POST()

        def forward(self, body: bytes) -> None:
            connection = http.client.HTTPConnection(node.place.host, node.admin_port, timeout=60)
            with contextlib.closing(connection):
                connection.request(self.command, self.path, body or None, dict(self.headers))
                response = connection.getresponse()
                content = response.read()
            shown = body.decode() if self.headers.get_content_type() == "application/json" else ""
            if response.status == 200 and not hook(f"{self.command} {self.path} {shown}".strip()):
                return
            self.send_response(response.status)
            self.send_header("Content-Type", response.getheader("Content-Type", "text/plain"))
            self.send_header("Content-Length", str(len(content)))
            self.send_header("Connection", "close")
            self.end_headers()
            self.wfile.write(content)

        def log_message(self, format: str, *arguments: object) -> None:
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.daemon_threads = False
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
