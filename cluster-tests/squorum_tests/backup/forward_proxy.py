"""An HTTP proxy on loopback that requires a password, and that reaches only the given local ports."""

import base64
import contextlib
import select
import socket
from collections.abc import Iterator
from dataclasses import dataclass, field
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
        # The rest of a request must stay in the socket, from which it is relayed.
        rbufsize = 0

        def forward(self) -> None:
            is_tunnel = self.command == "CONNECT"
            url = urlsplit(f"//{self.path}" if is_tunnel else self.path)
            if self.headers["Proxy-Authorization"] != AUTHORIZATION:
                return self.send_error(407)
            if url.port is None or url.port not in ports:
                return self.send_error(403)
            proxy.requests.append((self.command, url.port))
            with socket.create_connection(("127.0.0.1", url.port)) as server:
                if is_tunnel:
                    self.send_response(200)
                    self.end_headers()
                else:
                    lines = [f"{self.command} {url.path}?{url.query} HTTP/1.1"]
                    lines += [f"{name}: {value}" for name, value in self.headers.items()]
                    server.sendall("\r\n".join([*lines, "", ""]).encode())
                relay(self.connection, server)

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
