"""Web servers on the loopback address that stand between the browser and a node, or beside them."""

import contextlib
import http.client
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from squorum_tests.nodes.node import Node

PREFIX = "/tools/squorum"
HOP_BY_HOP = {"connection", "content-length", "transfer-encoding"}


class QuietHandler(BaseHTTPRequestHandler):
    def reply(self, status: int, headers: list[tuple[str, str]], body: bytes) -> None:
        with contextlib.suppress(OSError):
            self.send_response_only(status)
            for name, value in [*headers, ("Content-Length", str(len(body)))]:
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, format: str, *arguments: object) -> None:
        pass


class Server(ThreadingHTTPServer):
    request_queue_size = 64


@contextlib.contextmanager
def serving(handler: type[BaseHTTPRequestHandler]) -> Iterator[int]:
    """Yields the server's port."""
    with Server(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield server.server_port
        finally:
            server.shutdown()


def prefix_proxy(node: Node) -> contextlib.AbstractContextManager[int]:
    """Serves the node's admin port under PREFIX. It strips the prefix and preserves `Host`."""

    class Handler(QuietHandler):
        def do_GET(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            if not self.path.startswith(f"{PREFIX}/"):
                return self.reply(404, [], b"")
            connection = http.client.HTTPConnection(node.place.host, node.admin_port, timeout=60)
            try:
                path = self.path.removeprefix(PREFIX)
                connection.request(self.command, path, body or None, dict(self.headers))
                response = connection.getresponse()
                headers = [it for it in response.getheaders() if it[0].lower() not in HOP_BY_HOP]
                self.reply(response.status, headers, response.read())
            except (OSError, http.client.HTTPException):
                self.reply(502, [("Content-Type", "text/html")], b"<h1>Bad Gateway</h1>")
            finally:
                connection.close()

        def do_POST(self) -> None:
            self.do_GET()

        def do_PUT(self) -> None:
            self.do_GET()

        def do_DELETE(self) -> None:
            self.do_GET()

    return serving(Handler)


def empty_page() -> contextlib.AbstractContextManager[int]:
    """Serves an empty page, which gives a test's script an origin of its own."""

    class Handler(QuietHandler):
        def do_GET(self) -> None:
            self.reply(200, [("Content-Type", "text/html")], b"<!doctype html><title>Test</title>")

    return serving(Handler)
