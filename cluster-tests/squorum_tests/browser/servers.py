"""Web servers on the loopback address that stand between the browser and a node, or beside them."""

import contextlib
import http.client

from squorum_tests.machines.http_server import QuietHandler, serving
from squorum_tests.nodes.node import Node

PREFIX = "/tools/squorum"
HOP_BY_HOP = {"connection", "content-length", "transfer-encoding"}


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

        do_POST = do_PUT = do_DELETE = do_GET

    return serving(Handler)


def empty_page() -> contextlib.AbstractContextManager[int]:
    """Serves an empty page, which gives a test's script an origin of its own."""

    class Handler(QuietHandler):
        def do_GET(self) -> None:
            self.reply(200, [("Content-Type", "text/html")], b"<!doctype html><title>Test</title>")

    return serving(Handler)
