"""moto, an AWS emulator, which stands in for KMS, Step Functions and the source of a migration."""

import contextlib
import socket
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from squorum_tests.nodes.node import free_port
from squorum_tests.waiting import wait_for

# scripts/install-test-tools installs moto beside this environment.
SERVER = Path(sys.prefix).parent / "moto/bin/moto_server"


@dataclass(frozen=True)
class Moto:
    endpoint: str
    process: subprocess.Popen


@contextlib.contextmanager
def running() -> Iterator[Moto]:
    port = free_port()
    command = [str(SERVER), "-H", "127.0.0.1", "-p", str(port)]
    process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def is_listening() -> bool:
        assert process.poll() is None, f"moto exited with {process.returncode}"
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    try:
        wait_for(is_listening)
        yield Moto(f"http://127.0.0.1:{port}", process)
    finally:
        process.kill()
        process.wait()
