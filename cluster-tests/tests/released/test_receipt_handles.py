"""Receipt handles have only letters and digits once no member can be an older release."""

from squorum_tests.nodes.cluster import output_of
from squorum_tests.nodes.released import ALPHANUMERIC_HANDLES_LEVEL, newest_below
from squorum_tests.programs.background import wait_for
from squorum_tests.sqs.queue import Queue, queue_on

RELEASE = newest_below(ALPHANUMERIC_HANDLES_LEVEL)
# A third of the random parts of older handles have a hyphen or an underscore.
MESSAGES = 40


def handles_of_new_messages(queue: Queue, count: int) -> list[str]:
    for _ in range(count):
        queue.send()
    return [queue.receive_one()["ReceiptHandle"] for _ in range(count)]


def test_the_form_changes_when_the_upgrade_is_finished(make_node):
    node = make_node()

    def restart(program) -> None:
        assert node.stop() == 0
        node.program = program
        node.start()

    node.program = RELEASE.binary()
    node.start()
    queue = queue_on(node, "jobs", VisibilityTimeout="600")
    wait_for(lambda: node.status()["feature_level"] == RELEASE.feature_level)
    restart(None)
    for_release, for_later = handles_of_new_messages(queue, 2)
    restart(RELEASE.binary())
    queue.delete({"ReceiptHandle": for_release})

    restart(None)
    output_of(node, "upgrade", "finish")
    handles = handles_of_new_messages(queue, MESSAGES)
    assert [it for it in handles if not it.isalnum()] == []
    for handle in (for_later, *handles):
        queue.delete({"ReceiptHandle": handle})
    assert queue.counters() == (0, 0, 0)
