"""A client that repeats one request on many connections, without a pause.

It runs in its own process, so that it does not compete with the test for Python's interpreter lock.
"""

import asyncio
import contextlib
import json
import re
import resource
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

from squorum_tests.size import size

# The short form runs on a busy machine, where a process with a low priority would starve.
NICENESS = size(0, 10)
HEAD = re.compile(rb"HTTP/1.. (\d+).*?content-length: (\d+).*?\r\n\r\n", re.DOTALL | re.IGNORECASE)


class Reply(NamedTuple):
    status: int
    seconds: float
    bodies: list[str]


@contextlib.contextmanager
def flood(port: int, request: bytes, connections: int) -> Iterator[Callable[[], list[Reply]]]:
    """Floods a port of the loopback interface. Yields a function that returns the replies so far."""
    with tempfile.TemporaryDirectory() as directory:
        given, replies = Path(directory, "request"), Path(directory, "replies")
        given.write_bytes(request)
        command = ["nice", f"-n{NICENESS}", sys.executable, "-u", "-m", __name__]
        with given.open() as stdin, replies.open("w") as stdout:
            process = subprocess.Popen(
                [*command, str(port), str(connections)],
                stdin=stdin,
                stdout=stdout,
                cwd=Path(__file__).parents[2],
            )
        try:
            yield lambda: [Reply(*json.loads(it)) for it in replies.read_text().split("\n")[:-1]]
            assert process.poll() is None, "the flood ended by itself"
        finally:
            process.kill()
            process.wait()


async def _use_connection(port: int, request: bytes) -> None:
    loop, is_open = asyncio.get_running_loop(), True
    with socket.socket() as connection:
        connection.setblocking(False)
        await loop.sock_connect(connection, ("127.0.0.1", port))
        while is_open:
            started, data = time.monotonic(), b""
            await loop.sock_sendall(connection, request)
            while not (head := HEAD.match(data)) or len(data) < head.end() + int(head[2]):
                if not (more := await loop.sock_recv(connection, 65536)):
                    return
                data += more
            messages = json.loads(data[head.end() :])["Messages"] if b'"Body"' in data else []
            reply = int(head[1]), time.monotonic() - started, [it["Body"] for it in messages]
            sys.stdout.write(json.dumps(reply) + "\n")
            is_open = b"connection: close" not in head[0].lower()


async def _run(port: int, request: bytes, connections: int) -> None:
    async def repeat() -> None:
        while True:
            with contextlib.suppress(ConnectionError, TimeoutError):
                await _use_connection(port, request)

    tasks = []
    for _ in range(connections):
        tasks.append(asyncio.create_task(repeat()))
        # Each connection sends its request before many more open, or it would count as silent.
        await asyncio.sleep(0)
    await asyncio.gather(*tasks)


if __name__ == "__main__":
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    asyncio.run(_run(int(sys.argv[1]), sys.stdin.buffer.read(), int(sys.argv[2])))
