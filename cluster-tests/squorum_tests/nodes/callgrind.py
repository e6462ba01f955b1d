"""Counts the instructions of a node, by Valgrind's callgrind.

Only what requests cause is counted, so that the figures do not depend on how fast the machine is:
timers, heartbeats and the kernel are left out.
"""

import re
import subprocess
from collections import Counter

from squorum_tests.nodes.node import Node

DEADLINE_SECONDS = 180
# Each part is a function with all that it calls. The parts run on different threads.
# In these patterns, `*` stands for type names.
PARTS = {
    "request": "squorum_http::connection::poll_requests::<*",
    "apply": "*state_machine::job::Worker>::work",
}
# jemalloc trims each thread's cache at most once per 10 ms, so a slow machine does it more often per
# request. This setting postpones the trimming until a thread has allocated 1 TiB.
NO_CACHE_TRIMMING = f"MALLOC_CONF=tcache_gc_incr_bytes:{2**40}"


def start(node: Node) -> None:
    node.under = (
        *("env", NO_CACHE_TRIMMING),
        *("valgrind", "--quiet", "--tool=callgrind", "--separate-threads=yes"),
        *("--compress-strings=no", "--callgrind-out-file=callgrind"),
        *(f"--toggle-collect={function}" for function in PARTS.values()),
    )
    node.start(DEADLINE_SECONDS)


def take_counts(node: Node) -> Counter[str]:
    """The instructions of each part since the last call."""
    dump = ("vgdb", f"--pid={node.pid}", "--max-invoke-ms=0", "dump")
    subprocess.run(dump, check=True, capture_output=True, timeout=DEADLINE_SECONDS)
    counts: Counter[str] = Counter()
    for thread in node.directory.glob("callgrind.*"):
        text = thread.read_text()
        thread.unlink()
        for part, function in PARTS.items():
            if function.strip("*") in text:
                counts[part] += sum(map(int, re.findall(r"^totals: (\d+)", text, re.MULTILINE)))
    return counts
