"""Rows on queues: their names, lists and purges. See `cases.py`."""

from .rows import VALUE, row

NAME = "Can only include alphanumeric characters, hyphens, or underscores. 1 to 80 in length"
FIFO_NAME = (
    "The name of a FIFO queue can only include alphanumeric characters, hyphens, or underscores, "
    "must end with .fifo suffix and be 1 to 80 in length."
)


def create(name: str, queue: str, attributes: dict, **more) -> dict:
    given: dict = {"Attributes": attributes} if attributes else {}
    return row("CreateQueue", name, QueueName=queue, **given, **more)


def _list(name: str, arguments: dict, text: str, source: str = "recorded") -> dict:
    return row("ListQueues", name, VALUE, text, **arguments, source=source, facts=("limit.lists",))


QUEUE_CASES: list[dict] = [
    *(
        create(
            f"name {label}",
            name,
            {},
            error=VALUE,
            text=NAME,
            facts=("error.queue-name-invalid", "limit.queue-name"),
        )
        for label, name in (
            ("of 81 characters", "a" * 81),
            ("with a space", "a b"),
            ("with an umlaut", "ä"),
            ("with a dot", "a.b"),
            ("with a slash", "a/b"),
            (".fifo without FifoQueue", "a.fifo"),
        )
    ),
    create(
        "name .fifo with FifoQueue false",
        "a.fifo",
        {"FifoQueue": "false"},
        error=VALUE,
        text=NAME,
        source="belief",
    ),
    *(
        create(
            f"FIFO {label}",
            name,
            {"FifoQueue": "true"},
            error=VALUE,
            text=FIFO_NAME,
            facts=("error.fifo-suffix", "limit.queue-name"),
        )
        for label, name in (
            ("without suffix", "<fresh>"),
            ("of 81 characters", "a" * 76 + ".fifo"),
        )
    ),
    create(
        "other value of an attribute",
        "<delayed_name>",
        {"DelaySeconds": "3"},
        error="QueueNameExists",
        text="A queue already exists with the same name and a different value for attribute "
        "DelaySeconds",
        facts=("error.queue-name-exists", "queue.create-again"),
    ),
    create(
        "same value of an attribute",
        "<delayed_name>",
        {"DelaySeconds": "2"},
        members=frozenset({"QueueUrl"}),
        facts=("queue.create-again",),
    ),
    create(
        "deleted just now",
        "<deleted_name>",
        {},
        error="QueueDeletedRecently",
        text="You must wait 60 seconds after deleting a queue before you can create another with "
        "the same name.",
        facts=("error.queue-deleted-recently", "queue.delete"),
    ),
    row(
        "PurgeQueue",
        "again",
        "PurgeQueueInProgress",
        "Only one PurgeQueue operation on <purged_name> is allowed every 60 seconds.",
        QueueUrl="<purged>",
        facts=("error.purge-in-progress",),
    ),
    row("ListQueues", "none", QueueNamePrefix="<fresh>", facts=("json.absent-not-empty",)),
    *(
        _list(
            f"{count} results",
            {"MaxResults": count},
            "Value for parameter MaxResults is invalid. Reason: MaxResults must be an integer between "
            "1 and 1000.",
        )
        for count in (0, 1001)
    ),
    *(
        _list(f"token {it!r}", {"MaxResults": 1, "NextToken": it}, "Invalid or expired next token.")
        for it in ("no token", "not-a-token")
    ),
    _list(
        "token without MaxResults",
        {"NextToken": "no token"},
        "MaxResults is a mandatory parameter when you provide a value for NextToken.",
        "belief",
    ),
]
