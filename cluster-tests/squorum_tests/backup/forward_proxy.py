"""An HTTP proxy on loopback that requires a password, and that reaches only the given local ports."""

import base64
import contextlib
import select
import socket
from collections.abc import Iterator
from dataclasses import dataclass, field
from http.client import HTTPConnection
from urllib.parse import urlsplit

from squorum_tests.machines.http_server import QuietHandler, serving

USER_AND_PASSWORD = "ana:p%40ss"
AUTHORIZATION = f"Basic {base64.b64encode(b'ana:p@ss').decode()}"


@dataclass
class Proxy:
    url: str = ""
    # The method and the port of each request that was passed on.
    requests: list[tuple[str, int]] = field(default_factory=list)


@contextlib.contextmanager
def forward_proxy(*ports: int) -> Iterator[Proxy]:
    proxy = Proxy()

    class Handler(QuietHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def forward(self) -> None:
            is_tunnel = self.command == "CONNECT"
            url = urlsplit(f"//{self.path}" if is_tunnel else self.path)
            if self.headers["Proxy-Authorization"] != AUTHORIZATION:
                return self.send_error(407)
            if url.port is None or url.port not in ports:
                return self.send_error(403)
            proxy.requests.append((self.command, url.port))
            if is_tunnel:
                with socket.create_connection(("127.0.0.1", url.port)) as server:
                    self.send_response(200)
                    self.end_headers()
                    self.close_connection = True
                    return relay(self.connection, server)
            self.pass_on(url.port, f"{url.path}?{url.query}")

        def pass_on(self, port: int, target: str) -> None:
            """Forwards one request. The client may send more on the same connection."""
            body = self.rfile.read(int(self.headers["Content-Length"] or 0))
            with contextlib.closing(HTTPConnection("127.0.0.1", port)) as server:
                server.request(self.command, target, body, dict(self.headers))
                response = server.getresponse()
                headers = [it for it in response.getheaders() if it[0].lower() != "content-length"]
                self.reply(response.status, headers, response.read())

        do_CONNECT = do_GET = do_PUT = do_POST = do_DELETE = forward

    with serving(Handler) as port:
        proxy.url = f"http://{USER_AND_PASSWORD}@127.0.0.1:{port}"
        yield proxy


def relay(first: socket.socket, second: socket.socket) -> None:
    """Copies data in both directions until either side closes its connection."""
    other = {first: second, second: first}
    with contextlib.suppress(ConnectionError):
        while True:
            for source in select.select(list(other), [], [])[0]:
                if not (data := source.recv(1 << 16)):
                    return
                other[source].sendall(data)
