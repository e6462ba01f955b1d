"""Rows on attributes of queues, policies included. See `cases.py`."""

import json
from functools import partial

from .cases_of_queues import create
from .rows import ABSENT, MISSING, row

ENCRYPTIONS = (
    "You can use one type of server-side encryption (SSE) at one time. You can either enable KMS "
    "SSE or SQS SSE."
)
PARAMETER, NAME, VALUE = (
    "InvalidParameterValueException",
    "InvalidAttributeName",
    "InvalidAttributeValue",
)
# What no attribute of a standard queue may be.
WRONG = {
    "DelaySeconds": ("-1", "901", "x", ""),
    "MaximumMessageSize": ("1023", "1048577", "x", ""),
    "MessageRetentionPeriod": ("59", "1209601", "x", ""),
    "ReceiveMessageWaitTimeSeconds": ("-1", "21", "x", ""),
    "VisibilityTimeout": ("-1", "43201", "99999999999999999999", "x", ""),
    "KmsDataKeyReusePeriodSeconds": ("59", "86401", "x", ""),
    "SqsManagedSseEnabled": ("perhaps", "", "1", "truer"),
    "Policy": ("{", "[]", "no json", '"{}"', '{"a": }'),
}
WRONG_OF_FIFO = {
    "ContentBasedDeduplication": ("yes", "", "1", "truer"),
    "DeduplicationScope": ("group", ""),
    "FifoThroughputLimit": ("perqueue",),
}
NO_ATTRIBUTES: dict = {
    "QueueUrl": "<url>",
    "error": MISSING,
    "text": ABSENT.format("Attribute.Name"),
    "facts": ("wire.missing-parameter",),
}
READ_ONLY = ("All", "QueueArn", "CreatedTimestamp", "ApproximateNumberOfMessages")


_get = partial(row, "GetQueueAttributes", QueueUrl="<url>")


def _set(name: str, queue: str, attributes: dict, **more) -> dict:
    return row("SetQueueAttributes", name, QueueUrl=queue, Attributes=attributes, **more)


def _on_both(name: str, queue: tuple[str, str], attributes: dict, **more) -> list[dict]:
    """`queue` is the name of a new one and the URL of one that exists."""
    return [
        create(name, queue[0], attributes, **more),
        _set(name, queue[1], attributes, **more),
    ]


def _redrive(name: str, policy: str, reason: str, queue: tuple[str, str], **more) -> list[dict]:
    """A redrive policy that is refused; the text repeats it."""
    attributes = {"RedrivePolicy": policy}
    if queue == FIFO:
        attributes["FifoQueue"] = "true"
    more.setdefault("facts", ("error.redrive-policy", "limit.redrive"))
    text = f"Value {policy} for parameter RedrivePolicy is invalid. Reason: {reason}"
    return _on_both(
        f"redrive policy, {name}", queue, attributes, error=PARAMETER, text=text, **more
    )


STANDARD, FIFO = ("<fresh>", "<url>"), ("<fresh_fifo>", "<fifo>")
NO_ATTRIBUTE = "Redrive policy does not contain mandatory attribute: {}."
COUNT = "Invalid value for maxReceiveCount: {}, valid values are from 1 to 1000 both inclusive."
KIND = "Dead-letter queue must be same type of queue as the source.."
# Here AWS repeats the policy in words of its own.
CLOSED = (
    "Value RedrivePolicy(maxReceiveCount=1, deadLetterTargetArn=<closed_arn>) for parameter "
    "RedrivePolicy is invalid. Reason: The value for the dead-letter queue's RedriveAllowPolicy "
    "attribute prevents you from completing this request."
)
ALLOW = (
    "Value {} for parameter RedriveAllowPolicy is invalid. Reason: Amazon SQS can't create the redrive "
    "allow policy. {}"
)
ALLOW_FORMAT = (
    "Invalid value for the parameter RedriveAllowPolicy. Reason: Amazon SQS can't create the redrive "
    "allow policy, as it\N{RIGHT SINGLE QUOTATION MARK}s in an unsupported format."
)


def _allow(name: str, policy: dict, reason: str) -> list[dict]:
    """A redrive allow policy that is refused for what it says."""
    text = json.dumps(policy)
    return _on_both(
        f"redrive allow policy, {name}",
        STANDARD,
        {"RedriveAllowPolicy": text},
        error=PARAMETER,
        text=ALLOW.format(text, reason),
        facts=("attribute.redrive-allow",),
    )


REDRIVE_CASES = [
    *(
        case
        for name, policy, reason in (
            ("empty", "{}", NO_ATTRIBUTE.format("maxReceiveCount")),
            (
                "no count",
                '{"deadLetterTargetArn":"<arn>"}',
                NO_ATTRIBUTE.format("maxReceiveCount"),
            ),
            ("no target", '{"maxReceiveCount":"1"}', NO_ATTRIBUTE.format("deadLetterTargetArn")),
            *(
                (
                    f"count {label}",
                    f'{{"deadLetterTargetArn":"<arn>","maxReceiveCount":{count}}}',
                    COUNT.format(count.strip('"')),
                )
                for label, count in (
                    ("no number", '"x"'),
                    ("0", "0"),
                    ("1001", "1001"),
                    ("1.5", "1.5"),
                )
            ),
            (
                "target missing",
                '{"deadLetterTargetArn":"<missing_arn>","maxReceiveCount":1}',
                "Dead letter target does not exist.",
            ),
        )
        for case in _redrive(name, policy, reason, STANDARD)
    ),
    *(
        case
        for name, policy, reason in (
            ("no JSON", "{", "Redrive policy is not a valid JSON map."),
            (
                "more than both",
                '{"deadLetterTargetArn":"<arn>","maxReceiveCount":1,"more":1}',
                "Only following attributes are supported: [deadLetterTargetArn, maxReceiveCount].",
            ),
        )
        for case in _redrive(name, policy, reason, STANDARD, source="belief")
    ),
    *_redrive(
        "target no ARN",
        '{"deadLetterTargetArn": "dummy", "maxReceiveCount": 42}',
        "Invalid value for deadLetterTargetArn.",
        STANDARD,
    ),
    *(
        case
        for name, place, reason in (
            (
                "target in another region",
                "eu-west-9:<account>",
                "Dead-letter target must be in same region as the source.",
            ),
            (
                "target of another account",
                "us-east-1:111122223333",
                "Dead-letter target owner should be same as the source.",
            ),
        )
        for case in _redrive(
            name,
            f'{{"deadLetterTargetArn":"arn:aws:sqs:{place}:a","maxReceiveCount":1}}',
            reason,
            STANDARD,
            facts=("error.redrive-policy", "dead-letter.same-place"),
        )
    ),
    *(
        case
        for name, target, queue in (
            ("other kind of target", "<fifo_arn>", STANDARD),
            ("standard target of a FIFO queue", "<arn>", FIFO),
        )
        for case in _redrive(
            name,
            f'{{"deadLetterTargetArn":"{target}","maxReceiveCount":1}}',
            KIND,
            queue,
            facts=("error.redrive-policy", "fifo.dead-letter-kind"),
        )
    ),
    *_on_both(
        "redrive policy, not allowed",
        STANDARD,
        {"RedrivePolicy": '{"deadLetterTargetArn":"<closed_arn>","maxReceiveCount":1}'},
        error=PARAMETER,
        text=CLOSED,
        facts=("error.redrive-policy", "dead-letter.allow"),
    ),
    *_allow(
        "sources without byQueue",
        {"redrivePermission": "allowAll", "sourceQueueArns": ["<arn>"]},
        "To specify one or more source queue ARNs, you must set redrivePermission to byQueue.",
    ),
    *_allow(
        "byQueue without sources",
        {"redrivePermission": "byQueue"},
        "When you specify the byQueue permission type, you must also specify one or more "
        "sourceQueueArns values.",
    ),
    *_allow(
        "11 sources",
        {"redrivePermission": "byQueue", "sourceQueueArns": ["<arn>"] * 11},
        "The maximum number of source queue ARNs you can specify is 10.",
    ),
    *_allow(
        "source in another region",
        {"redrivePermission": "byQueue", "sourceQueueArns": ["arn:aws:sqs:eu-west-9:<account>:a"]},
        "All source queue ARNs must be in the same region as the current SQS queue.",
    ),
    *(
        case
        for name, policy, source in (
            ("unknown permission", '{"redrivePermission":"sometimes"}', "recorded"),
            ("empty", "{}", "belief"),
            ("no JSON", "{", "belief"),
        )
        for case in _on_both(
            f"redrive allow policy, {name}",
            STANDARD,
            {"RedriveAllowPolicy": policy},
            error=VALUE,
            text=ALLOW_FORMAT,
            source=source,
            facts=("attribute.redrive-allow",),
        )
    ),
]

QUEUE_ATTRIBUTE_CASES: list[dict] = [
    *_on_both(
        "unknown attribute",
        STANDARD,
        {"Foobar": "1"},
        error=NAME,
        text="Unknown Attribute Foobar.",
        facts=("error.unknown-attribute",),
    ),
    *(
        case
        for name in READ_ONLY
        for case in _on_both(
            f"{name}, which cannot be set",
            STANDARD,
            {name: "1"},
            error=NAME,
            text=f"Unknown Attribute {name}.",
            source="recorded" if name == "QueueArn" else "belief",
            facts=("error.unknown-attribute",),
        )
    ),
    *(
        case
        for label, name, value in (
            ("FifoQueue", "FifoQueue", "false"),
            ("FifoQueue that is no boolean", "FifoQueue", "x"),
            ("ContentBasedDeduplication", "ContentBasedDeduplication", "true"),
            ("ContentBasedDeduplication false", "ContentBasedDeduplication", "false"),
        )
        for case in _on_both(
            f"{label} on a standard queue",
            STANDARD,
            {name: value},
            error=NAME,
            text=f"Unknown Attribute {name}.",
            facts=("error.unknown-attribute", "attribute.fifo-queue"),
        )
    ),
    _set(
        "FifoQueue true on a standard queue",
        "<url>",
        {"FifoQueue": "true"},
        error=NAME,
        text="Unknown Attribute FifoQueue.",
        facts=("error.unknown-attribute", "attribute.fifo-queue"),
    ),
    *(
        case
        for name, value in (("DeduplicationScope", "queue"), ("FifoThroughputLimit", "perQueue"))
        for case in _on_both(
            f"{name} on a standard queue",
            STANDARD,
            {name: value},
            error=NAME,
            text=f"You can specify the {name} only when FifoQueue is set to true.",
            facts=("error.fifo-only-attribute",),
        )
    ),
    create(
        "FifoQueue that is no boolean on a FIFO queue",
        "<fresh_fifo>",
        {"FifoQueue": "x"},
        error=VALUE,
        text="Invalid value for the parameter FifoQueue.",
        source="belief",
    ),
    _set(
        "FifoQueue false on a FIFO queue",
        "<fifo>",
        {"FifoQueue": "false"},
        error=VALUE,
        text="Invalid value for the parameter FifoQueue. Reason: Modifying queue type is not "
        "supported.",
        facts=("error.queue-type-is-fixed",),
    ),
    *_on_both(
        "two encryptions",
        STANDARD,
        {"KmsMasterKeyId": "alias/mine", "SqsManagedSseEnabled": "true"},
        error=NAME,
        text=ENCRYPTIONS,
        facts=("error.two-encryptions", "encryption.sse"),
    ),
    *(
        case
        for queue, more, wrong in (
            (STANDARD, {}, WRONG),
            (FIFO, {"FifoQueue": "true"}, WRONG_OF_FIFO),
        )
        for name, values in wrong.items()
        for value in values
        for case in _on_both(
            f"{name} {value!r}",
            queue,
            {**more, name: value},
            error=VALUE,
            text=f"Invalid value for the parameter {name}.",
            source="model",
        )
    ),
    *_on_both(
        "throughput without its scope",
        FIFO,
        {"FifoQueue": "true", "FifoThroughputLimit": "perMessageGroupId"},
        error=VALUE,
        text="Invalid value for the parameter FifoThroughputLimit. Reason: To set "
        "FifoThroughputLimit to perMessageGroupId, the DeduplicationScope must be messageGroup.",
        facts=("attribute.throughput-needs-scope",),
    ),
    # AWS's words as users of other projects report them: cloud-platform-environments #9082, aws-cdk
    # #16303, cloudfoxable #29 on GitHub.
    *(
        _set(
            f"policy with {label}",
            "<url>",
            {"Policy": json.dumps(policy)},
            error="OverLimit",
            text=text,
            facts=("limit.policy",),
        )
        for label, policy, text in (
            (
                "eight actions in a statement",
                {"Statement": [{"Action": [f"sqs:{number}" for number in range(8)]}]},
                "8 actions were found in a statement from the submitted policy, max allowed is 7",
            ),
            (
                "21 statements",
                {"Statement": [{}] * 21},
                "21 statements were found in the submitted policy, max allowed is 20",
            ),
            ("8,193 bytes", {"Id": "x" * 8_183}, "Submitted policy is over max allowed size."),
        )
    ),
    _set(
        "policy with 51 principals in a statement",
        "<url>",
        {"Policy": json.dumps({"Statement": [{"Principal": {"AWS": ["<account>"] * 51}}]})},
        error=VALUE,
        text="Invalid value for the parameter 51 principals were found in a statement from the "
        "submitted policy, max allowed is 50.",
        facts=("limit.policy",),
    ),
    *(
        _set(
            f"policy with the action {action}",
            "<url>",
            {"Policy": json.dumps({"Statement": [{"Action": action}]})},
            error=PARAMETER,
            text=f"Value {action} for parameter ActionName is invalid. Reason: Please refer to the "
            "appropriate WSDL for a list of valid actions.",
            facts=("attribute.policy",),
        )
        for action in ("sqs:SendMessageBatch", "sqs:Bogus")
    ),
    *(
        _set(
            f"policy with the action {action}",
            "<url>",
            {"Policy": json.dumps({"Statement": [{"Action": action}]})},
            facts=("attribute.policy",),
        )
        for action in ("sqs:sendmessage", "SQS:SendMessage", "sqs:*", "sqs:Send*", "*")
    ),
    row("SetQueueAttributes", "no attributes", **NO_ATTRIBUTES),
    row("SetQueueAttributes", "empty attributes", Attributes={}, **NO_ATTRIBUTES),
    _get(
        "unknown attribute",
        NAME,
        "Unknown Attribute Foobar.",
        AttributeNames=["Foobar"],
        facts=("error.unknown-attribute", "attribute.names"),
    ),
    _get("one", AttributeNames=["QueueArn"], members=frozenset({"Attributes"})),
    *REDRIVE_CASES,
]
