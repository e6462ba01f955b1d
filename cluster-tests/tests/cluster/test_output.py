"""What nodes say is for people. Whatever becomes of those who read it, and however much they ask for,
the nodes go on."""

import dataclasses
import fcntl
import os
import subprocess
import time

from squorum_tests.nodes.node import Node, binary
from squorum_tests.sqs.topic import queue_at
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.probe import SendProbe
from squorum_tests.workloads.service import terms

QUEUE = "output"
# Sends that have to follow a node's death, through another one.
SENDS = 20
PIPE_BYTES = 4096
DIRECTIVES = ("debug", "debug", "info,squorum_node=debug")
WATCHED_SECONDS = 6.0
# A person reads some lines a second.
DEBUG_BYTES_A_MINUTE_MAX = 1 << 20


def redirect(node: Node, redirection: str) -> None:
    """From the next start on. The shell becomes the node."""
    enter = (*node.place.enter, "sh", "-c", f'exec "$@" {redirection}', "sh")
    node.place = dataclasses.replace(node.place, enter=enter)


class Reader:
    """The other end of a pipe that a node writes everything to."""

    def __init__(self, node: Node):
        path = node.directory / "pipe"
        os.mkfifo(path)
        self._end = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
        fcntl.fcntl(self._end, fcntl.F_SETPIPE_SZ, PIPE_BYTES)
        redirect(node, f">{path} 2>&1")

    def close(self) -> None:
        os.close(self._end)


def sends_go_on(cluster, through: int) -> None:
    """Also those to shards that nobody led for a moment."""
    queue = queue_at(cluster.endpoints[through], QUEUE)
    for _ in range(SENDS):
        queue.send()


def lines_lost(nodes: list[Node]) -> bool:
    return all(node.metric("squorum_output_lost_lines") > 0 for node in nodes)


def dies_and_comes_back(cluster, index: int, unheard: list[Node]) -> None:
    """The others say that it is gone, `unheard` to nobody."""
    cluster.kill(index)
    for other in cluster.others(index):
        sends_go_on(cluster, other)
    wait_for(lambda: lines_lost(unheard))
    for other in cluster.others(index):
        sends_go_on(cluster, other)
        assert cluster.nodes[other].is_running()
    cluster.start_node(index)
    cluster.wait_until_well()


def test_nodes_outlive_their_readers(make_cluster):
    """One reader ends, one sleeps, and one writes to a full disk."""
    cluster = make_cluster()
    left, asleep, full = cluster.nodes
    reader, _sleeper = Reader(left), Reader(asleep)
    asleep.environment["SQUORUM_LOG"] = "info,openraft=info"
    redirect(full, ">/dev/full 2>&1")
    cluster.start()
    reader.close()
    dies_and_comes_back(cluster, 1, unheard=[left, full])
    assert left.metric("squorum_output_lost_bytes") > 0
    redirect(full, ">&- 2>&-")
    dies_and_comes_back(cluster, 2, unheard=[left])
    for node in cluster.nodes:
        assert node.stop() == 0


def test_at_debug_leaders_stay_and_people_can_read(make_cluster, figures):
    cluster = make_cluster()
    for node, directives in zip(cluster.nodes, DIRECTIVES, strict=True):
        node.environment["SQUORUM_LOG"] = directives
    cluster.start()
    cluster.wait_until_well()
    # Leaderships still go to where they belong.
    wait_for(cluster.is_balanced)
    url = queue_at(cluster.endpoints[0], QUEUE).url

    def logged() -> list[int]:
        return [node.log_path.stat().st_size for node in cluster.nodes]

    terms_before, logged_before = terms(cluster, 0), logged()
    with SendProbe(cluster.nodes[1].place, url) as probe:
        time.sleep(WATCHED_SECONDS)
    bytes_a_minute = [
        round((after - before) * 60 / WATCHED_SECONDS)
        for before, after in zip(logged_before, logged(), strict=True)
    ]
    figures.note(bytes_a_minute=bytes_a_minute, sends=len(probe.attempts))
    assert terms(cluster, 0) == terms_before
    assert probe.failures() == []
    assert max(bytes_a_minute) <= DEBUG_BYTES_A_MINUTE_MAX


def test_a_command_fails_if_its_output_cannot_be_written(own_node):
    command = [binary("squorum", "SQUORUM_BINARY"), "queue", "list", "-o", "json"]
    command += ["--admin", f"http://127.0.0.1:{own_node.admin_port}"]
    with open("/dev/full", "w") as full:
        done = subprocess.run(command, stdout=full, stderr=subprocess.PIPE, text=True, timeout=60)
    assert done.returncode == 1
    assert "cannot write to standard output" in done.stderr
