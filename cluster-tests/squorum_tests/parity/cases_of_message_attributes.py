"""Rows on attributes of messages. See `cases.py`. Recorded texts are those that AWS's own tests of
emulators expect, `behavioral/sqs` of github.com/aws/aws-emulator-evaluation-suite."""

from .cases_of_messages import send
from .rows import VALUE

ILLEGAL = (
    "Invalid characters found. Valid unicode characters are #x9 | #xA | #xD | #x20 to #xD7FF | #xE000 "
    "to #xFFFD | #x10000 to #x10FFFF"
)
TYPE = (
    "The type of message (user) attribute 'x' is invalid. You must use only the following supported "
    "type prefixes: Binary, Number, String."
)
RESERVED = (
    "You can't use message attribute names beginning with 'AWS.' or 'Amazon'. These strings are "
    "reserved for internal use."
)
NAME = "Message (user) attribute name must not {}."
CHARACTER = (
    "Message (user) attribute name contains invalid non-alphanumeric character '#x{}'. You can use "
    "only alphanumeric characters, hyphens (-), underscores (_), or periods (.)."
)
TEXT = {"DataType": "String", "StringValue": "x"}


def _row(name: str, attributes: dict, **more) -> dict:
    """A message that is refused for its attributes."""
    return send(name, MessageAttributes=attributes, **{"error": VALUE, **more})


def _system(name: str, attributes: dict, **more) -> dict:
    return send(name, MessageSystemAttributes=attributes, **more)


MESSAGE_ATTRIBUTE_CASES: list[dict] = [
    _row(
        "illegal character in an attribute",
        {"a": {"DataType": "String", "StringValue": "a\x08b"}},
        text=ILLEGAL,
        source="belief",
        facts=("limit.characters",),
    ),
    _row(
        "attribute empty",
        {"ErrorDetails": {"DataType": "String", "StringValue": ""}},
        text="Message (user) attribute 'ErrorDetails' must contain a non-empty value of type "
        "'String'.",
        facts=("error.empty-attribute",),
    ),
    *(
        _row(
            f"attribute {label}",
            {"x": {"DataType": kind, "StringValue": "x"}},
            text=TYPE,
            facts=("limit.message-attributes",),
        )
        for label, kind in (
            ("type", "Text"),
            ("type in lower case", "string"),
            ("type with an empty label", "String."),
        )
    ),
    _row(
        "attribute without type",
        {"x": {"StringValue": "x"}},
        text="The message attribute 'x' must contain non-empty message attribute type.",
        source="belief",
    ),
    _row(
        "attribute type of 257 bytes",
        {"x": {"DataType": "String." + "x" * 250, "StringValue": "x"}},
        text="Message (user) attribute type must be shorter than 256 bytes.",
    ),
    _row(
        "attribute number",
        {"x": {"DataType": "Number", "StringValue": "seven"}},
        text="Can't cast the value of message (user) attribute 'x' to a number.",
    ),
    _row(
        "attribute number of 39 digits",
        {"x": {"DataType": "Number", "StringValue": "4" * 39}},
        text=f"Message (user) attribute 'x' number value [{'4' * 39}] must contain fewer than 38 "
        "precision digits.",
    ),
    *(
        _row(
            f"attribute {data_type} in the field of another type",
            {"x": {"DataType": data_type, field: "x"}},
            text=f"Message (user) attribute 'x' with type '{kind}' must use field '{right}'.",
        )
        for data_type, field, kind, right in (
            ("Binary", "StringValue", "Binary", "Binary"),
            ("Binary.png", "StringValue", "Binary", "Binary"),
            ("String", "BinaryValue", "String", "String"),
            ("String.label", "BinaryValue", "String", "String"),
            ("Number", "BinaryValue", "Number", "String"),
        )
    ),
    *(
        _row(
            f"attribute {data_type} without value",
            {"x": {"DataType": data_type}},
            text=f"Message (user) attribute 'x' must contain a non-empty value of type '{data_type}'.",
        )
        for data_type in ("String", "String.label", "Binary.png")
    ),
    _row(
        "attribute list",
        {"x": {"DataType": "String", "StringListValues": ["a"]}},
        error="UnsupportedOperation",
        text="Message attribute list values in SendMessage operation are not supported.",
        source="model",
    ),
    _row(
        "attribute count 11",
        {f"n{number}": TEXT for number in range(11)},
        text="Number of message attributes [11] exceeds the allowed maximum [10].",
        facts=("limit.message-attributes",),
    ),
    _row(
        "attribute without name",
        {"": TEXT},
        text="The request must contain non-empty message (user) attribute names.",
        source="belief",
    ),
    _row(
        "attribute name of 257",
        {"n" * 257: TEXT},
        text="Message (user) attribute name must be shorter than 256 bytes.",
        facts=("limit.message-attributes",),
    ),
    *(
        _row(
            f"attribute name {label}",
            {name: TEXT},
            text=text,
            facts=("limit.message-attributes",),
        )
        for label, name, text in (
            ("of AWS", "aws.x", RESERVED),
            ("of Amazon", "Amazon.x", RESERVED),
            ("with a dot in front", ".a", NAME.format("begin with character '.'")),
            ("with a dot at its end", "a.", NAME.format("end with character '.'")),
            ("with two dots", "a..b", NAME.format("have successive '.' characters")),
            ("with a space", "a b", CHARACTER.format("20")),
            ("with a dollar", "a$b", CHARACTER.format("24")),
        )
    ),
    _row(
        "attribute name with an umlaut",
        {"ümlaut": TEXT},
        error=None,
        members=frozenset({"MessageId", "MD5OfMessageBody", "MD5OfMessageAttributes"}),
        facts=("limit.message-attributes",),
    ),
    _system(
        "system attribute",
        {"Foobar": TEXT},
        error=VALUE,
        text="Message system attribute name 'Foobar' is invalid.",
    ),
    _system(
        "empty trace header",
        {"AWSTraceHeader": {"DataType": "String", "StringValue": ""}},
        error=VALUE,
        text="Message system attribute 'AWSTraceHeader' must contain a non-empty value of type "
        "'String'.",
    ),
    *(
        _system(
            f"trace header that is {label}",
            {"AWSTraceHeader": value},
            members=frozenset({"MessageId", "MD5OfMessageBody", "MD5OfMessageSystemAttributes"}),
            facts=("message.trace-header",),
        )
        for label, value in (
            ("none", TEXT),
            ("a number", {"DataType": "Number", "StringValue": "1"}),
            ("binary", {"DataType": "Binary", "BinaryValue": "x"}),
        )
    ),
]
