"""A minimal HTTP server on the loopback interface, for proxies and imitations of services."""

import contextlib
import threading
from collections.abc import Iterable, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class QuietHandler(BaseHTTPRequestHandler):
    def reply(self, status: int, headers: Iterable[tuple[str, str]], body: bytes) -> None:
        """Sends a response, unless the client has given up."""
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
def serving(handler: type[BaseHTTPRequestHandler], waits: bool = False) -> Iterator[int]:
    """Yields the server's port. With `waits`, running requests finish before the block ends."""
    with Server(("127.0.0.1", 0), handler) as server:
        server.daemon_threads = not waits
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield server.server_port
        finally:
            server.shutdown()
