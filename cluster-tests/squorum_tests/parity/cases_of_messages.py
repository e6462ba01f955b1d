"""Rows on messages, batches and receipt handles. See `cases.py`."""

from functools import partial

from .rows import MISSING, VALUE, row

BAD_IDS = (
    ("empty", ""),
    ("with a space", "a b"),
    ("of 129", "a" * 129),
    ("with an umlaut", "ü"),
    ("with a line feed", "a\n"),
)
QUEUE_TYPE = "The request include parameter that is not valid for this queue type."
NO_DEDUPLICATION = (
    "The queue should either have ContentBasedDeduplication enabled or MessageDeduplicationId "
    "provided explicitly"
)
NOT_AVAILABLE = "Message does not exist or is not available for visibility timeout change."
ENTRY_ID = (
    "A batch entry id can only contain alphanumeric characters, hyphens and underscores. It can be "
    "at most 80 letters long."
)
MIB = 1_048_576


_delete = partial(row, "DeleteMessage", QueueUrl="<url>")
_change = partial(row, "ChangeMessageVisibility", QueueUrl="<url>", VisibilityTimeout=1)


def send(name: str, queue: str = "<url>", **more) -> dict:
    return row("SendMessage", name, QueueUrl=queue, **{"MessageBody": "body", **more})


def _bad_id(parameter: str, value: str) -> str:
    return (
        f"Value {value} for parameter {parameter} is invalid. Reason: {parameter} can only include "
        "alphanumeric and punctuation characters. 1 to 128 in length."
    )


def _batch(name: str, entries: list[dict], queue: str = "<url>", **more) -> dict:
    return row("SendMessageBatch", name, QueueUrl=queue, Entries=entries, **more)


def _entry(**more) -> dict:
    return {"Id": "a", "MessageBody": "body", **more}


def _receive(name: str, queue: str = "<url>", /, **more) -> dict:
    return row("ReceiveMessage", name, QueueUrl=queue, **more)


def _handles(label: str, handle: str, **more) -> list[dict]:
    """A handle in the two actions that take one."""
    return [make(label, ReceiptHandle=handle, **more) for make in (_delete, _change)]


def _whole_batches(action: str, entry: dict) -> list[dict]:
    """What refuses a batch as a whole, alike for the three actions."""
    batch = partial(row, action, QueueUrl="<url>")
    empty = (
        "EmptyBatchRequest",
        f"There should be at least one {action}RequestEntry in the request.",
    )

    def of(*ids: str) -> list[dict]:
        return [{**entry, "Id": i} for i in ids]

    return [
        batch("no entries", *empty, Entries=[]),
        *(
            batch(
                f"{count} entries",
                "TooManyEntriesInBatchRequest",
                f"Maximum number of entries per request are 10. You have sent {count}.",
                Entries=of(*(str(number) for number in range(count))),
                facts=("error.too-many-entries", "limit.batch-size"),
            )
            for count in (20, 500)
        ),
        batch(
            "an id twice",
            "BatchEntryIdsNotDistinct",
            "Id id_1 repeated.",
            Entries=of("id_0", "id_1", "id_1"),
        ),
        *(
            batch(
                f"id {label}",
                "InvalidBatchEntryId",
                ENTRY_ID,
                Entries=of(bad),
                facts=("error.invalid-batch-entry-id", "limit.batch-ids"),
            )
            for label, bad in (
                ("empty", ""),
                ("of 81 letters", "a" * 81),
                ("of 100 letters", "testLongId" * 10),
                (":", "a:b"),
                ("with a space", "a b"),
                ("with a dot", "a.b"),
                ("with an umlaut", "ü"),
            )
        ),
        batch("entries left out", *empty, source="belief"),
    ]


MESSAGE_CASES: list[dict] = [
    send(
        "empty body",
        MessageBody="",
        error=MISSING,
        text="The request must contain the parameter MessageBody.",
        facts=("wire.missing-parameter", "limit.message-size"),
    ),
    *(
        send(
            f"illegal character{label}",
            MessageBody=f"a{character}b",
            error="InvalidMessageContents",
            text=f"Invalid binary character '#x{ord(character):X}' was found in the message body, the "
            "set of allowed characters is #x9 | #xA | #xD | [#x20-#xD7FF] | [#xE000-#xFFFD] | "
            "[#x10000-#x10FFFF].",
            facts=("error.invalid-message-contents", "limit.characters"),
        )
        for label, character in (
            ("", "\x01"),
            (" 0", "\0"),
            (" 1F", "\x1f"),
            (" FFFE", "\ufffe"),
            (" FFFF", "\uffff"),
        )
    ),
    send(
        "1 MiB and a byte",
        MessageBody="x" * (MIB + 1),
        error=VALUE,
        text="One or more parameters are invalid. Reason: Message must be shorter than 1048576 "
        "bytes.",
        facts=("error.message-too-long", "limit.message-size"),
    ),
    send(
        "too long for its queue",
        "<small>",
        MessageBody="x" * 1025,
        error=VALUE,
        text="One or more parameters are invalid. Reason: Message must be shorter than 1024 bytes.",
        facts=("error.message-too-long",),
    ),
    send(
        "as long as its queue takes",
        "<small>",
        MessageBody="x" * 1024,
        members=frozenset({"MessageId", "MD5OfMessageBody"}),
        facts=("error.message-too-long",),
    ),
    send(
        "1 MiB",
        MessageBody="x" * MIB,
        members=frozenset({"MessageId", "MD5OfMessageBody"}),
        facts=("limit.message-size",),
    ),
    *(
        send(
            f"delay of {seconds} seconds",
            DelaySeconds=seconds,
            error=VALUE,
            text=f"Value {seconds} for parameter DelaySeconds is invalid. Reason: DelaySeconds must "
            "be >= 0 and <= 900.",
            facts=("limit.delay",),
        )
        for seconds in (-1, 901)
    ),
    send(
        "delay on a FIFO queue",
        "<fifo>",
        MessageGroupId="g",
        DelaySeconds=2,
        error=VALUE,
        text=f"Value 2 for parameter DelaySeconds is invalid. Reason: {QUEUE_TYPE}",
        facts=("error.fifo-delay",),
    ),
    send(
        "delay of 0 on a FIFO queue",
        "<fifo>",
        MessageGroupId="g",
        DelaySeconds=0,
        members=frozenset({"MessageId", "MD5OfMessageBody", "SequenceNumber"}),
        facts=("error.fifo-delay",),
    ),
    send(
        "no group on a FIFO queue",
        "<fifo>",
        error=MISSING,
        text="The request must contain the parameter MessageGroupId.",
        facts=("error.missing-fifo-ids",),
    ),
    send(
        "no group and no deduplication",
        "<plain_fifo>",
        error=MISSING,
        text="The request must contain the parameter MessageGroupId.",
        facts=("error.missing-fifo-ids",),
    ),
    send(
        "no deduplication",
        "<plain_fifo>",
        MessageGroupId="g",
        error=VALUE,
        text=NO_DEDUPLICATION,
        facts=("error.missing-fifo-ids",),
    ),
    *(
        send(
            f"group {label} on {queue}",
            queue,
            MessageGroupId=group,
            error=VALUE,
            text=_bad_id("MessageGroupId", group),
            facts=("error.fifo-ids", "limit.ids"),
        )
        for queue in ("<url>", "<fifo>")
        for label, group in BAD_IDS
    ),
    *(
        send(
            f"deduplication {label}",
            "<fifo>",
            MessageGroupId="g",
            MessageDeduplicationId=bad,
            error=VALUE,
            text=_bad_id("MessageDeduplicationId", bad),
            facts=("error.fifo-ids", "limit.ids"),
        )
        for label, bad in BAD_IDS
    ),
    send(
        "deduplication on a standard queue",
        MessageDeduplicationId="d",
        error=VALUE,
        text=f"Value d for parameter MessageDeduplicationId is invalid. Reason: {QUEUE_TYPE}",
    ),
    *_whole_batches("SendMessageBatch", {"MessageBody": "x"}),
    *_whole_batches("DeleteMessageBatch", {"ReceiptHandle": "x"}),
    *_whole_batches("ChangeMessageVisibilityBatch", {"ReceiptHandle": "x", "VisibilityTimeout": 1}),
    _batch(
        "1 MiB and a byte",
        [_entry(MessageBody="x" * MIB), _entry(Id="b", MessageBody="x")],
        error="BatchRequestTooLong",
        text="Batch requests cannot be longer than 1048576 bytes. You have sent 1048577 bytes.",
        facts=("error.batch-too-long", "limit.batch-size"),
    ),
    _batch(
        "no body",
        [{"Id": "a"}],
        error=MISSING,
        text="The request must contain the parameter SendMessageBatchRequestEntry.1.MessageBody.",
        source="belief",
    ),
    _batch(
        "empty body",
        [_entry(MessageBody="")],
        error="EmptyValue",
        text="No Value Found for SendMessageBatchRequestEntry.1.MessageBody.",
        entry=True,
        facts=("batch.results",),
    ),
    _batch(
        "empty body on a FIFO queue",
        [_entry(MessageGroupId="g"), _entry(Id="b", MessageGroupId="g", MessageBody="")],
        "<fifo>",
        error=VALUE,
        text="No Value Found for SendMessageBatchRequestEntry.2.MessageBody.",
        facts=("fifo.batch-order",),
    ),
    _batch(
        "delay on a FIFO queue",
        [_entry(MessageGroupId="g"), _entry(Id="b", MessageGroupId="g", DelaySeconds=5)],
        "<fifo>",
        error=VALUE,
        text=f"Value 5 for parameter DelaySeconds is invalid. Reason: {QUEUE_TYPE}",
        facts=("fifo.batch-order", "error.fifo-delay"),
    ),
    _batch(
        "entry too long for its queue",
        [_entry(MessageBody="x" * 1025)],
        "<small>",
        error=VALUE,
        text="One or more parameters cannot be validated. Reason: Message must be shorter than 1024 "
        "bytes.",
        entry=True,
        facts=("error.entry-too-long", "batch.results"),
    ),
    _batch(
        "longer in sum than its queue takes in one",
        [_entry(MessageBody="x" * 1024), _entry(Id="b", MessageBody="x" * 1024)],
        "<small>",
        members=frozenset({"Successful"}),
        facts=("limit.batch-size",),
    ),
    _batch(
        "illegal character",
        [_entry(MessageBody="\x01")],
        error="InvalidMessageContents",
        entry=True,
        facts=("batch.results",),
    ),
    _batch(
        "no group on a FIFO queue",
        [_entry(MessageGroupId="g"), _entry(Id="b")],
        "<fifo>",
        error=VALUE,
        text="The request must contain the parameter MessageGroupId.",
        facts=("error.missing-fifo-ids", "fifo.batch-order"),
    ),
    _batch(
        "no deduplication",
        [
            _entry(MessageGroupId="g", MessageDeduplicationId="d"),
            _entry(Id="b", MessageGroupId="g"),
        ],
        "<plain_fifo>",
        error=VALUE,
        text=NO_DEDUPLICATION,
        facts=("error.missing-fifo-ids", "fifo.batch-order"),
    ),
    *(
        _receive(
            f"{count} messages",
            MaxNumberOfMessages=count,
            error=VALUE,
            text=f"Value {count} for parameter MaxNumberOfMessages is invalid. Reason: Must be "
            "between 1 and 10, if provided.",
            facts=("error.max-number-of-messages", "limit.receive"),
        )
        for count in (-1, 0, 11)
    ),
    *(
        _receive(
            f"wait of {seconds}",
            WaitTimeSeconds=seconds,
            error=VALUE,
            text=f"Value {seconds} for parameter WaitTimeSeconds is invalid. Reason: Must be >= 0 "
            "and <= 20, if provided.",
            facts=("error.wait-time", "limit.receive"),
        )
        for seconds in (-1, 21)
    ),
    *(
        _receive(
            f"visibility of {seconds}",
            VisibilityTimeout=seconds,
            error=VALUE,
            text=f"Value {seconds} for parameter VisibilityTimeout is invalid. Reason: Must be >= 0 "
            "and <= 43200, if provided.",
            source="model",
            facts=("limit.visibility", "limit.receive"),
        )
        for seconds in (-1, 43_201)
    ),
    *(
        _receive(
            f"unknown {label}",
            **asked,
            error="InvalidAttributeName",
            text="Unknown Attribute Foobar.",
            facts=("message.system-names",),
        )
        for label, asked in (
            ("attribute", {"AttributeNames": ["SenderId", "Foobar"]}),
            ("system attribute", {"MessageSystemAttributeNames": ["SenderId", "Foobar"]}),
        )
    ),
    *(
        _receive(
            f"attempt id {label}",
            "<fifo>",
            ReceiveRequestAttemptId=bad,
            error=VALUE,
            text=_bad_id("ReceiveRequestAttemptId", bad),
            facts=("limit.ids",),
        )
        for label, bad in BAD_IDS
    ),
    *(
        case
        for label, handle in (
            ("garbage", "garbage"),
            ("garbage of 1000 letters", "x" * 1000),
            ("garbage that looks like a handle", "AQEB" * 20),
        )
        for case in _handles(
            label,
            handle,
            error="ReceiptHandleIsInvalid",
            text=f'The input receipt handle "{handle}" is not a valid receipt handle.',
            facts=("error.receipt-handle-invalid",),
        )
    ),
    *(
        case
        for label, handle, source in (
            ("garbage with a hyphen", "not-a-handle", "recorded"),
            ("garbage with a space", "a b", "belief"),
            ("garbage with an umlaut", "ü", "belief"),
        )
        for case in _handles(
            label,
            handle,
            error="ReceiptHandleIsInvalid",
            text="The input receipt handle is invalid.",
            source=source,
            facts=("error.receipt-handle-invalid",),
        )
    ),
    *_handles(
        "handle of another queue",
        "<foreign_handle>",
        error="ReceiptHandleIsInvalid",
        text='The receipt handle "<foreign_handle>" is not valid for this queue.',
        facts=("error.receipt-handle-invalid",),
    ),
    _delete("deleted already", ReceiptHandle="<deleted_handle>", facts=("handle.delete-again",)),
    _change(
        "deleted",
        VALUE,
        f"Value <deleted_handle> for parameter ReceiptHandle is invalid. Reason: {NOT_AVAILABLE}",
        ReceiptHandle="<deleted_handle>",
        facts=("error.change-of-deleted", "visibility.change-after-expiry"),
    ),
    *(
        _change(
            f"{seconds} seconds",
            VALUE,
            f"Value {seconds} for parameter VisibilityTimeout is invalid. Reason: "
            "VisibilityTimeout must be an integer between 0 and 43200.",
            ReceiptHandle="<handle>",
            VisibilityTimeout=seconds,
            facts=("limit.visibility",),
        )
        for seconds in (-1, 43_201)
    ),
    *(
        row(
            action,
            "garbage",
            "ReceiptHandleIsInvalid",
            'The input receipt handle "garbage" is not a valid receipt handle.',
            QueueUrl="<url>",
            Entries=[{"Id": "a", "ReceiptHandle": "garbage", **more}],
            entry=True,
            facts=("batch.results", "error.receipt-handle-invalid"),
        )
        for action, more in (
            ("DeleteMessageBatch", {}),
            ("ChangeMessageVisibilityBatch", {"VisibilityTimeout": 1}),
        )
    ),
]
