"""A web server that stands in for a function or for the endpoint of a subscription.

It records every request and answers it by calling the handler of the request's path:

    with WebEndpoint() as endpoint:
        route = endpoint.route("/resize", lambda request: Response(200, {"ok": True}))
        ...  # Configure a node with route.url.
        [request] = route.wait_for(1)

A handler runs in the connection's thread, so it may block. It returns a `Response`, `None` for an
empty 200, or `Raw` to break the protocol. A path without a handler answers an empty 200.
"""

import contextlib
import email.message
import http.server
import json
import socket
import socketserver
import ssl
import threading
import time
import traceback
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

DEADLINE_SECONDS = 60.0


@dataclass(frozen=True)
class Request:
    method: str
    # The path and the query, as they were sent.
    target: str
    # Lookups ignore case and give None for a missing header.
    headers: email.message.Message
    body: bytes
    # The client's address and port. Requests on one connection have the same value.
    peer: tuple[str, int]
    # The value of `time.monotonic()` when the request had been read.
    time: float

    @property
    def path(self) -> str:
        return self.target.partition("?")[0]

    def json(self) -> Any:
        return json.loads(self.body)


@dataclass(frozen=True)
class Response:
    status: int = 200
    # Bytes and text are sent as they are, and any other value is sent as JSON.
    body: Any = b""
    headers: Mapping[str, str] = field(default_factory=dict)

    def encode(self) -> bytes:
        body = self.body if isinstance(self.body, bytes | str) else json.dumps(self.body)
        body = body.encode() if isinstance(body, str) else body
        headers = {"Content-Length": str(len(body)), **self.headers}
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        return f"HTTP/1.1 {self.status} Status\r\n{lines}\r\n".encode() + body


@dataclass(frozen=True)
class Raw:
    """Writes the chunks to the connection and then closes it. `Raw()` closes it without a word."""

    chunks: Iterable[bytes] = ()
    # Keeps the connection open after the last chunk, until the client closes it.
    then_hang: bool = False


Handler = Callable[[Request], Response | Raw | None]

HANG = Raw(then_hang=True)
HALF_A_RESPONSE = Raw([b'HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n{"half":'])


def large_response(megabytes: int, status: int = 200) -> Raw:
    """A chunked response of spaces. Its size is not announced and it is never held in memory."""
    head = f"HTTP/1.1 {status} Status\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n"
    chunk = b"100000\r\n" + b" " * 0x100000 + b"\r\n"
    return Raw([head.encode(), *[chunk] * megabytes, b"0\r\n\r\n"])


class Route:
    """The handler and the requests of one path. Assign `handler` to change the answer."""

    def __init__(self, url: str) -> None:
        self.url = url
        self.handler: Handler = lambda _request: None
        # Sees the headers first. If it answers, the body is not read and no request is recorded.
        self.before_body: Callable[[email.message.Message], Raw | None] = lambda _headers: None
        self.requests: list[Request] = []
        # A request is running from when it has been read until its handler returns, or until the
        # last byte of a `Raw` answer.
        self.running = 0
        self.peak_concurrency = 0
        self._changed = threading.Condition()

    def wait_until(
        self, condition: Callable[[], object], seconds: float = DEADLINE_SECONDS
    ) -> None:
        """Checks the condition whenever a request starts or ends."""
        with self._changed:
            met = self._changed.wait_for(condition, seconds)
        assert met, f"{self.url} has {len(self.requests)} requests after {seconds} s of waiting"

    def wait_for(self, count: int, seconds: float = DEADLINE_SECONDS) -> list[Request]:
        """Waits until at least `count` requests have arrived, and returns all that have."""
        self.wait_until(lambda: len(self.requests) >= count, seconds)
        return list(self.requests)

    def _begin(self, request: Request) -> None:
        with self._changed:
            self.requests.append(request)
            self.running += 1
            self.peak_concurrency = max(self.peak_concurrency, self.running)
            self._changed.notify_all()

    def _end(self) -> None:
        with self._changed:
            self.running -= 1
            self._changed.notify_all()


class WebEndpoint:
    """Use it as a context manager. An exception in a handler is raised when the context ends.

    Nodes in network namespaces need the host's address on their network as `host`. `tls` is a
    directory from `make_certificates`. The port is reserved from construction until `close`, and
    it refuses connections while the endpoint is stopped.
    """

    def __init__(self, host: str = "127.0.0.1", port: int = 0, tls: Path | None = None) -> None:
        self.host = host
        self.connections = 0
        self._routes: dict[str, Route] = {}
        self._failures: list[str] = []
        self._open: set[socket.socket] = set()
        self._lock = threading.Lock()
        self._server: _Server | None = None
        self._tls: ssl.SSLContext | None = None
        if tls is not None:
            self._tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            self._tls.load_cert_chain(tls / "node.pem", tls / "node-key.pem")
        self._reservation = socket.socket()
        self._reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self._reservation.bind((host, port))
        self.port: int = self._reservation.getsockname()[1]
        self.url = f"{'https' if tls else 'http'}://{host}:{self.port}"

    def __enter__(self) -> "WebEndpoint":
        self.start()
        return self

    def __exit__(self, *_failure: object) -> None:
        self.close()

    def route(self, path: str, handler: Handler | None = None) -> Route:
        """Returns the route of a path without a query, and sets its handler if one is given."""
        with self._lock:
            route = self._routes.setdefault(path, Route(self.url + path))
        if handler is not None:
            route.handler = handler
        return route

    def start(self) -> None:
        assert self._server is None, "the endpoint is already running"
        self._server = _Server(self)
        threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True).start()

    def stop(self) -> None:
        """Stops listening and closes every connection. Routes and their requests are kept."""
        if self._server is None:
            return
        self._server.shutdown()
        self._server.server_close()
        self._server = None
        with self._lock:
            for connection in self._open:
                with contextlib.suppress(OSError):
                    # The base class's method leaves the TLS state to the connection's thread.
                    socket.socket.shutdown(connection, socket.SHUT_RDWR)

    def close(self) -> None:
        self.stop()
        self._reservation.close()
        assert not self._failures, f"a handler failed:\n{self._failures[0]}"


class _Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 1024

    def __init__(self, endpoint: WebEndpoint) -> None:
        self.endpoint = endpoint
        super().__init__((endpoint.host, endpoint.port), _Connection)

    def get_request(self) -> tuple[socket.socket, Any]:
        connection, peer = super().get_request()
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls := self.endpoint._tls:
            connection = tls.wrap_socket(connection, True, do_handshake_on_connect=False)
        with self.endpoint._lock:
            self.endpoint.connections += 1
            self.endpoint._open.add(connection)
        return connection, peer

    def close_request(self, request: Any) -> None:
        with self.endpoint._lock:
            self.endpoint._open.discard(request)
        request.close()


class _Connection(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: _Server

    def handle(self) -> None:
        # A client may reject the certificate or hang up at any time.
        with contextlib.suppress(OSError):
            super().handle()

    def log_message(self, *_arguments: Any) -> None:
        pass

    def _serve(self) -> None:
        route = self.server.endpoint.route(self.path.partition("?")[0])
        if early := route.before_body(self.headers):
            self._misbehave(early)
            return
        length = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(length)
        if len(body) < length:
            self.close_connection = True
            return
        now = time.monotonic()
        request = Request(self.command, self.path, self.headers, body, self.client_address, now)
        # The handler is chosen first, so a test that has seen the request may replace it.
        handler = route.handler
        route._begin(request)
        try:
            answer = self._answer(handler, request)
            if isinstance(answer, Raw):
                self._misbehave(answer)
        finally:
            # This precedes the response, or the client's next request could count as concurrent.
            route._end()
        if isinstance(answer, Response):
            self.wfile.write(answer.encode())

    def _answer(self, handler: Handler, request: Request) -> Response | Raw:
        try:
            return handler(request) or Response()
        except Exception:
            self.server.endpoint._failures.append(traceback.format_exc())
            return Response(500)

    def _misbehave(self, answer: Raw) -> None:
        self.close_connection = True
        for chunk in answer.chunks:
            self.wfile.write(chunk)
        while answer.then_hang and self.connection.recv(4096):
            pass

    do_GET = do_POST = do_PUT = do_DELETE = do_HEAD = _serve
