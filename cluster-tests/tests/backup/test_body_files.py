"""Bodies that are stored in files of their own survive a crash, a backup and a salvage."""

import os

from squorum_tests.faults.damage import body_files
from squorum_tests.sqs.bulk import body_of, drain
from squorum_tests.sqs.queue import queue_on
from squorum_tests.waiting import wait_for


def drained(node):
    return sorted(message["Body"] for message in drain(node.endpoint, queue_on(node, "large")))


def test_body_files_are_backed_up_salvaged_and_freed(start_node, repository):
    def checkpoint_often(node):
        node.arguments += ("--log-retention-mib", "1", "--checkpoint-mib", "1")

    source = start_node(checkpoint_often)
    queue, bodies = queue_on(source, "large"), []

    def send_until_there_are_files():
        bodies.append(body_of(f"{len(bodies):04}", 600_000))
        queue.send(bodies[-1])
        return len(body_files(source)) >= 3

    wait_for(send_until_there_are_files)
    repository.create(source)
    repository.restore(restored := start_node())
    assert drained(restored) == bodies

    send_until_there_are_files()
    source.kill()
    repository.salvage(os.path.relpath(source.data_dir, repository.home))
    repository.restore(salvaged := start_node())
    assert drained(salvaged) == bodies

    source.start()
    old_files = set(body_files(source))
    assert drained(source) == bodies
    # This much log triggers a checkpoint.
    for body in bodies[:2]:
        queue_on(source, "large").send(body)
    wait_for(lambda: old_files.isdisjoint(body_files(source)))
