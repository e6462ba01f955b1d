"""The committed sample backups. See `cluster-tests/backups/README.md`.

Run `python -m squorum_tests.backup.sample DIRECTORY` to write a new one.
"""

import json
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from squorum_tests.backup import contents
from squorum_tests.backup.repository import Directory
from squorum_tests.nodes import keys
from squorum_tests.nodes.node import Node, free_port
from squorum_tests.sqs import redrive
from squorum_tests.sqs.queue import Queue

SHARDS = 2
MASTER_KEY = "sample"
# These queues are each other's dead-letter queue.
BOUNCING_QUEUES = ("ping", "pong")
BOUNCING_BODIES = [f"bouncing {number}" for number in range(8)]
ATTEMPTS_MAX = 500


def write(directory: Path) -> None:
    directory.mkdir()
    function = f"{contents.FUNCTION}=http://127.0.0.1:{free_port()}/"
    with tempfile.TemporaryDirectory() as scratch:
        node = Node(Path(scratch), arguments=("--shards", str(SHARDS), "--function", function))
        node.found_closed()
        key_file = keys.use_master_keys(node, MASTER_KEY)
        try:
            node.start()
            keys.wait_until_sealed(node, MASTER_KEY)
            filled = contents.fill(node)
            repository = Directory(directory / "repository")
            backup = back_up_with_a_pending_dead_letter(node, repository)
            repository.prune("--keep", "1")
            expected = {
                "backup": backup,
                "written_ms": round(time.time() * 1000),
                "master_key_file": key_file.read_text(),
                "contents": filled,
            }
        finally:
            node.kill()
    (directory / "expected.json").write_text(json.dumps(expected, indent=2) + "\n")


def back_up_with_a_pending_dead_letter(node: Node, repository: Directory) -> dict:
    """A message between two shards is in no queue, so such a backup counts fewer messages."""
    ping, pong = (contents.new_queue(node, name) for name in BOUNCING_QUEUES)
    redrive.send_dead_letters(ping, pong)
    redrive.send_dead_letters(pong, ping)
    for body in BOUNCING_BODIES:
        ping.send(body)
    total = repository.create(node)["backup"]["messages"]
    stopped = threading.Event()

    def bounce(queue: Queue) -> None:
        while not stopped.is_set():
            queue.receive(VisibilityTimeout=0)

    with ThreadPoolExecutor() as pool:
        try:
            for queue in (ping, pong):
                pool.submit(bounce, queue)
            for _ in range(ATTEMPTS_MAX):
                backup = repository.create(node)["backup"]
                if backup["messages"] < total:
                    return backup
        finally:
            stopped.set()
    raise RuntimeError("no backup contained a pending dead letter")


if __name__ == "__main__":
    write(Path(sys.argv[1]).resolve())
