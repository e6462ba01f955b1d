"""Jobs that send, move or delete a large number of messages."""

import json
from collections.abc import Iterator

from features.api import Api, arn, body
from features.figures import Bar, Figure
from features.testbed import Testbed, wait
from features.wire import JobFailed

MESSAGES = 40_000
GROUPS = 1000
HALF = Bar(0.5, is_minimum=True)
OTHER_REGION = "eu-west-1"


def send_file(bed: Testbed) -> Iterator[Figure]:
    count = bed.scaled(MESSAGES)
    lines = (json.dumps({"group": f"g{n % GROUPS}", "text": body(996)}) for n in range(count))
    (bed.directory / "lines.jsonl").write_text("\n".join(lines))

    def rate(queue: str, *options: str) -> float:
        bed.create_queues(queue)
        cost = bed.cost(lambda: bed.run("queue", "send", queue, "--file=lines.jsonl", *options))
        bed.expect(count, queue)
        return count / cost.seconds

    yield Figure("send-file", rate("lines"), bed.batched_sends, HALF)
    fifo = bed.rate("the same with 1,000 groups", "send", groups=GROUPS)
    yield Figure("send-file, FIFO", rate("lines.fifo", "--group-field=group"), fifo, HALF)


def move_task(bed: Testbed) -> Iterator[Figure]:
    count, sqs, source = bed.scaled(MESSAGES), bed.sqs.boto3, arn("sqs", "task-dead")
    bed.fill_dead_letters("task", "task-dead", count)

    def status() -> str:
        return str(sqs.list_message_move_tasks(SourceArn=source)["Results"][0]["Status"])

    def move() -> None:
        sqs.start_message_move_task(SourceArn=source)
        wait(lambda: bed.count("task") >= count or status() != "RUNNING", "the move task")

    cost = bed.cost(move)
    wait(lambda: status() != "RUNNING", "the end of the move task")
    if status() != "COMPLETED":
        raise JobFailed(f"the move task ended as {status()}")
    bed.wait_for_count(count, "task")
    bed.expect(0, "task-dead")
    yield Figure("move-task", count / cost.seconds, bed.pipeline, HALF)


def message_redrive(bed: Testbed) -> Iterator[Figure]:
    count = bed.scaled(MESSAGES)
    bed.fill_dead_letters("redrive", "redrive-dead", count)

    def redrive() -> None:
        bed.run("message", "redrive", "redrive-dead", "--all", "--yes")
        bed.wait_for_count(count, "redrive")

    cost = bed.cost(redrive)
    bed.expect(0, "redrive-dead")
    yield Figure("message-redrive", count / cost.seconds, bed.pipeline, HALF)


def message_delete(bed: Testbed) -> Iterator[Figure]:
    count = bed.scaled(MESSAGES)
    bed.create_queues("delete")
    bed.fill("delete", count)
    cost = bed.cost(lambda: bed.run("message", "delete", "delete", "--all", "--yes"))
    bed.expect(0, "delete")
    yield Figure("message-delete", count / cost.seconds, bed.pipeline, HALF)


def migrate(bed: Testbed) -> Iterator[Figure]:
    """The target is another region of the same cluster."""
    count, node = bed.scaled(MESSAGES), bed.nodes[0]
    endpoints = (f"--from={node.endpoint}", f"--to={node.endpoint}", f"--to-region={OTHER_REGION}")

    def rate(queue: str, groups: int = 0) -> float:
        bed.create_queues(queue)
        bed.fill(queue, count, groups)
        cost = bed.cost(
            lambda: bed.run("migrate", *endpoints, "--quiet-period=0", "--queue", queue)
        )
        bed.expect(0, queue)
        bed.expect(count, queue, api=Api("sqs", node, OTHER_REGION))
        return count / cost.seconds

    yield Figure("migrate", rate("migrate"), bed.pipeline, HALF)
    fifo = bed.rate("`bench fifo --batch 10`", "fifo", groups=GROUPS)
    yield Figure("migrate, FIFO", rate("migrate.fifo", GROUPS), fifo, HALF)
