"""Damages the stored bodies of chosen messages, and runs `squorum scrub`."""

import json
import random
import re
import uuid
from collections.abc import Iterable
from pathlib import Path

from squorum_tests.nodes.cluster import Cluster
from squorum_tests.nodes.node import Node
from squorum_tests.sqs.bulk import body_of
from squorum_tests.sqs.queue import Queue

# Large enough that a few hundred messages are stored in body files instead of RocksDB's tables.
BODY_BYTES = 4096
GROUPS = 20
NO_COPY = re.compile("every copy of a message is damaged")


def send(queue: Queue, count: int) -> dict[str, str]:
    """Returns the bodies by message ID, in the order in which they were sent. In a FIFO queue,
    message N is in group N modulo `GROUPS`."""
    bodies: dict[str, str] = {}
    for start in range(0, count, 10):
        entries: list[dict[str, str]] = []
        for number in range(start, min(start + 10, count)):
            entry = {"Id": str(len(entries)), "MessageBody": body_of(str(number), BODY_BYTES)}
            if queue.name.endswith(".fifo"):
                entry["MessageGroupId"] = f"g{number % GROUPS}"
                entry["MessageDeduplicationId"] = str(number)
            entries.append(entry)
        sent = queue.send_batch(entries)["Successful"]
        assert len(sent) == len(entries)
        bodies |= {it["MessageId"]: entries[int(it["Id"])]["MessageBody"] for it in sent}
    return bodies


def scrub(node: Node, status: int | None = 0) -> dict:
    """Runs a pass on every member, which also writes all recent messages to files."""
    done = Cluster([node]).command(0, "scrub", "--wait", "--output", "json")
    assert status in (None, done.returncode), done.stdout + done.stderr
    return json.loads(done.stdout or "{}")


def named(overview: dict) -> set[str]:
    """Returns the IDs of the messages that a scrub has reported as having no intact copy."""
    return {it["message_id"] for it in overview["damaged_messages"] if it["is_lost"]}


def body_files(node: Node) -> list[Path]:
    return sorted((node.data_dir / "state/bodies").glob("*.body"))


def flip(path: Path, offset: int, bit: int = 0) -> None:
    with path.open("r+b") as file:
        file.seek(offset)
        byte = file.read(1)[0]
        file.seek(offset)
        file.write(bytes([byte ^ (1 << bit)]))


def places(node: Node, ids: Iterable[str], source: str = "") -> dict[str, list[tuple[Path, int]]]:
    """Finds messages in the body files by their ID, which is not encrypted. With the ARN of a `source`,
    it finds only dead letters, and not the deleted rows from which they were moved."""
    contents = {}
    for path in body_files(node):
        try:
            contents[path] = path.read_bytes()
        except FileNotFoundError:
            continue
    found: dict[str, list[tuple[Path, int]]] = {}
    for message_id in ids:
        for path, content in contents.items():
            offset = -1
            while (offset := content.find(uuid.UUID(message_id).bytes, offset + 1)) >= 0:
                if source.encode() in content[offset + BODY_BYTES : offset + 2 * BODY_BYTES]:
                    found.setdefault(message_id, []).append((path, offset))
    return found


def damage(node: Node, ids: Iterable[str], source: str = "") -> None:
    """Flips one bit of each message, which must be in a body file."""
    ids = set(ids)
    found = places(node, ids, source)
    assert set(found) == ids, f"{len(ids) - len(found)} messages are in no body file"
    for copies in found.values():
        for path, offset in copies:
            flip(path, offset + random.randrange(BODY_BYTES), random.randrange(8))


def in_files(nodes: list[Node], ids: Iterable[str]) -> list[str]:
    """Returns the messages that each of the nodes has in a body file, in random order."""
    ids = list(ids)
    common = list(set(ids).intersection(*(places(node, ids) for node in nodes)))
    random.shuffle(common)
    return common


def damage_all_but_one_copy(
    nodes: list[Node], ids: Iterable[str], count: int, source: str = ""
) -> None:
    """Damages at least `count` messages on each node."""
    ids = list(ids)
    held = [set(places(node, ids, source)) for node in nodes]
    victims: list[list[str]] = [[] for _ in nodes]
    for message_id in random.sample(ids, len(ids)):
        holders = [index for index, it in enumerate(held) if message_id in it]
        holders.sort(key=lambda index: len(victims[index]))
        if holders and len(victims[holders[0]]) < count:
            for index in holders[:-1]:
                victims[index].append(message_id)
    assert min(map(len, victims)) >= count
    for node, chosen in zip(nodes, victims, strict=True):
        damage(node, chosen, source)
