"""Rows on permissions. See `cases.py`."""

from functools import partial

from .rows import ABSENT, MISSING, VALUE, row

LABEL_RULE = "Can only include alphanumeric characters, hyphens, or underscores. 1 to 80 in length."
OWNERS_ACTIONS = (
    "AddPermission",
    "CancelMessageMoveTask",
    "CreateQueue",
    "DeleteQueue",
    "ListMessageMoveTasks",
    "ListQueueTags",
    "ListQueues",
    "RemovePermission",
    "SetQueueAttributes",
    "StartMessageMoveTask",
    "TagQueue",
    "UntagQueue",
)
EIGHT_ACTIONS = [
    "SendMessage",
    "ReceiveMessage",
    "DeleteMessage",
    "ChangeMessageVisibility",
    "GetQueueAttributes",
    "GetQueueUrl",
    "ListDeadLetterSourceQueues",
    "PurgeQueue",
]


_add = partial(
    row,
    "AddPermission",
    QueueUrl="<url>",
    Label="l",
    AWSAccountIds=["<account>"],
    Actions=["SendMessage"],
    source="belief",
)


_remove = partial(row, "RemovePermission", QueueUrl="<url>")


def _labels() -> list[dict]:
    """Labels that neither action takes."""
    rows = []
    for name, label in (
        ("with a space", "a b"),
        ("with a dot", "a.b"),
        ("with an umlaut", "ü"),
        ("of 81", "l" * 81),
    ):
        text = f"Value {label} for parameter Label is invalid. Reason: {LABEL_RULE}"
        more: dict = {"source": "belief", "facts": ("limit.permission-label",)}
        rows += [
            make(f"label {name}", VALUE, text, Label=label, **more) for make in (_add, _remove)
        ]
    text = ABSENT.format("Label")
    empty = (
        make("empty label", MISSING, text, Label="", source="belief") for make in (_add, _remove)
    )
    return [*rows, *empty]


PERMISSION_CASES: list[dict] = [
    *_labels(),
    _add(
        "label is there",
        VALUE,
        "Value known for parameter Label is invalid. Reason: Already exists.",
        QueueUrl="<labelled>",
        Label="known",
        source="recorded",
        facts=("error.permission-labels",),
    ),
    _remove(
        "no such label",
        VALUE,
        "Value nobody for parameter Label is invalid. Reason: can't find label.",
        Label="nobody",
        facts=("error.permission-labels",),
    ),
    _remove(
        "no such label among others",
        VALUE,
        "Value nobody for parameter Label is invalid. Reason: can't find label on existing policy.",
        QueueUrl="<labelled>",
        Label="nobody",
        facts=("error.permission-labels",),
    ),
    *(
        _add(
            label,
            VALUE,
            f"Value [{shown}] for parameter PrincipalId is invalid. Reason: Unable to verify.",
            AWSAccountIds=accounts,
        )
        for label, accounts, shown in (
            ("no accounts", [], ""),
            ("account that is none", ["me"], "me"),
            ("one of two accounts that is none", ["111122223333", "12"], "111122223333, 12"),
        )
    ),
    _add(
        "51 accounts",
        "OverLimit",
        "51 Principals were found, maximum allowed is 50. ",
        AWSAccountIds=[f"{number:012}" for number in range(51)],
        facts=("limit.policy",),
    ),
    _add("no actions", MISSING, ABSENT.format("Actions"), Actions=[]),
    *(
        _add(
            label,
            "OverLimit",
            "8 Actions were found, maximum allowed is 7. ",
            Actions=actions,
            source="recorded",
            facts=("limit.policy",),
        )
        for label, actions in (
            ("eight actions", EIGHT_ACTIONS),
            ("an action eight times", ["SendMessage"] * 8),
        )
    ),
    *(
        _add(
            f"action {action}",
            VALUE,
            f"Value SQS:{action} for parameter ActionName is invalid. Reason: Please refer to the "
            "appropriate WSDL for a list of valid actions.",
            Actions=["SendMessage", action],
            source="recorded" if action == "Fly" else "belief",
        )
        for action in ("Fly", "sendMessage", "SQS:SendMessage", "SendMessageBatch")
    ),
    *(
        _add(
            "an owner's action" if action == "DeleteQueue" else f"the owner's {action}",
            VALUE,
            f"Value SQS:{action} for parameter ActionName is invalid. Reason: Only the queue owner "
            "is allowed to invoke this action.",
            Actions=[action],
            facts=("permission.owner-only",),
        )
        for action in OWNERS_ACTIONS
    ),
]
