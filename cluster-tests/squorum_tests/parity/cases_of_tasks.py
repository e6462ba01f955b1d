"""Rows on tasks that move dead letters. See `cases.py`."""

from functools import partial

from .rows import VALUE, row

GONE = "The resource that you specified for the {} parameter doesn't exist."
FOREIGN = "arn:aws:sqs:eu-west-9:<account>:<name>"
NOT_FOUND = "ResourceNotFoundException"


_start = partial(row, "StartMessageMoveTask")
_list = partial(row, "ListMessageMoveTasks")
_cancel = partial(row, "CancelMessageMoveTask")


TASK_CASES: list[dict] = [
    _start(
        "no dead-letter queue",
        VALUE,
        "Source queue must be configured as a Dead Letter Queue.",
        SourceArn="<arn>",
        facts=("move.source",),
    ),
    _start(
        "source does not exist",
        NOT_FOUND,
        GONE.format("SourceArn"),
        SourceArn="<missing_arn>",
        facts=("move.source",),
    ),
    *(
        _start(
            f"destination {label}",
            error,
            text,
            SourceArn="<dead_arn>",
            DestinationArn=arn,
            facts=("move.destination",),
        )
        for label, arn, error, text in (
            ("does not exist", "<missing_arn>", NOT_FOUND, GONE.format("DestinationArn")),
            ("in another region", FOREIGN, NOT_FOUND, GONE.format("DestinationArn")),
            (
                "is the source",
                "<dead_arn>",
                VALUE,
                "Source queue arn and destination queue arn cannot be the same.",
            ),
            (
                "of another kind",
                "<fifo_arn>",
                VALUE,
                "The source queue and destination queue must be of the same queue type.",
            ),
        )
    ),
    _start(
        "another one runs",
        VALUE,
        "There is already a task running. Only one active task is allowed for a source queue arn at "
        "a given time.",
        SourceArn="<running_arn>",
        facts=("move.one-at-a-time", "limit.move-task"),
    ),
    _start(
        "501 a second",
        VALUE,
        "Value for parameter MaxNumberOfMessagesPerSecond is invalid. Reason: You must enter a number "
        "that's between 1 and 500.",
        SourceArn="<dead_arn>",
        MaxNumberOfMessagesPerSecond=501,
        facts=("limit.move-task",),
    ),
    *(
        _list(
            f"source {label}",
            NOT_FOUND,
            GONE.format("SourceArn"),
            SourceArn=arn,
            source=source,
            facts=("move.list",),
        )
        for label, arn, source in (
            ("does not exist", "<missing_arn>", "recorded"),
            ("in another region", FOREIGN, "belief"),
        )
    ),
    *(
        _list(
            f"{count} results",
            VALUE,
            "Value for parameter MaxResults is invalid. Reason: You must enter a number that's between "
            "1 and 10.",
            SourceArn="<dead_arn>",
            MaxResults=count,
        )
        for count in (0, 11)
    ),
    _list("none", SourceArn="<dead_arn>", facts=("json.absent-not-empty",)),
    *(
        _cancel(name, error, text, TaskHandle=handle, facts=("move.cancel",))
        for name, handle, error, text in (
            ("no handle", "garbage", VALUE, "Value for parameter TaskHandle is invalid."),
            ("unknown task", "<unknown_task>", NOT_FOUND, "Task does not exist."),
            ("source does not exist", "<task_of_missing>", NOT_FOUND, GONE.format("SourceArn")),
        )
    ),
]
