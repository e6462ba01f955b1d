"""Disks whose syncs take long, or fail: strace changes the `fdatasync` of nodes that run already."""

import contextlib
import subprocess
from collections.abc import Iterator
from pathlib import Path

from squorum_tests.nodes.node import Node
from squorum_tests.waiting import wait_for

# Those that sync: the log's writer, and what RocksDB writes tables with. strace stops a thread at each
# of its system calls, which would slow down the whole process if it followed all.
LOG, STATE = SYNCING_THREADS = ("squorum-log", "rocksdb:")


@contextlib.contextmanager
def syncs_take(seconds: float, nodes: list[Node]) -> Iterator[None]:
    """Until the block ends, or the node does."""
    threads = [thread for node in nodes for thread in syncing_threads(node, SYNCING_THREADS)]
    with inject(f"delay_exit={round(seconds * 1_000_000)}", threads):
        yield


@contextlib.contextmanager
def syncs_of_state_fail(node: Node) -> Iterator[None]:
    """The log goes on. The node must have made a checkpoint: before it, no thread writes the state."""
    with inject("error=EIO", syncing_threads(node, (STATE,))):
        yield


@contextlib.contextmanager
def inject(fault: str, threads: list[Path]) -> Iterator[None]:
    # One each: a tracer of several forgets to let them go on while it holds up another.
    tracers = [trace(thread, fault) for thread in threads]
    try:
        wait_until_traced(threads)
        yield
    finally:
        for tracer in tracers:
            # It lets go of the thread first.
            tracer.terminate()
        for tracer in tracers:
            tracer.wait()


def trace(thread: Path, fault: str) -> subprocess.Popen:
    injection = f"inject=fdatasync:{fault}"
    options = ["-qq", "-o", "/dev/null", "-e", "trace=fdatasync", "-e", injection]
    command = ["strace", *options, "-p", thread.name]
    # It says on stderr whenever a delay ends while another thread's has not.
    return subprocess.Popen(command, stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def syncing_threads(node: Node, names: tuple[str, ...]) -> list[Path]:
    found = []
    for task in Path(f"/proc/{node.pid}/task").iterdir():
        # Other threads, such as those of the blocking pool, can exit after they were listed.
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            if (task / "comm").read_text().startswith(names):
                found.append(task)
    assert found, "no thread has the name of one that syncs"
    return found


def wait_until_traced(threads: list[Path]) -> None:
    wait_for(
        lambda: not any("TracerPid:\t0\n" in (thread / "status").read_text() for thread in threads)
    )
