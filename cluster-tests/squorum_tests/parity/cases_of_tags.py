"""Rows on tags. See `cases.py`."""

from functools import partial

from .rows import ABSENT, MISSING, VALUE, row

KEY_LENGTH = "Tag keys must be between 1 and 128 characters in length."
VALUE_LENGTH = "Tag values must be between 0 and 256 characters in length."
RESERVED = "Caller is an end user and not allowed to mutate system tags"
CHARACTERS = (
    "Tag keys and values can only include letters, digits, whitespace and the characters _ . : / = + "
    "- @"
)
TOO_MANY = "Too many tags added for queue {}."


_tag = partial(row, "TagQueue", QueueUrl="<url>")
_untag = partial(row, "UntagQueue", QueueUrl="<url>")


def _tags(name: str, tags: dict, text: str, source: str = "belief") -> list[dict]:
    """Tags that neither action takes. `{}` in the text is the queue's name, `source` is TagQueue's."""
    more: dict = {"error": VALUE, "facts": ("limit.tags",)}
    # CreateQueue spells this argument in lower case.
    creation = {"arguments": {"QueueName": "<fresh>", "tags": tags}}
    return [
        _tag(name, text=text.format("<name>"), Tags=tags, source=source, **more),
        row("CreateQueue", name, text=text.format("<fresh>"), source="belief", **more) | creation,
    ]


TAG_CASES: list[dict] = [
    *_tags("empty key", {"": "v"}, KEY_LENGTH, "recorded"),
    *_tags("key of 129", {"ä" * 129: "v"}, KEY_LENGTH, "recorded"),
    *_tags("value of 257", {"k": "ä" * 257}, VALUE_LENGTH, "recorded"),
    *_tags("key of AWS", {"k": "v", "aws:k": "v"}, RESERVED, "recorded"),
    *_tags("key of AWS in upper case", {"AWS:k": "v"}, RESERVED),
    *_tags("value of AWS", {"k": "Aws:v"}, RESERVED),
    *_tags("key with a hash", {"k#": "v"}, CHARACTERS),
    *_tags("value with an asterisk", {"k": "a*b"}, CHARACTERS),
    *_tags("value with a zero", {"k": "\0"}, CHARACTERS),
    *_tags("51 tags", {str(number): "" for number in range(51)}, TOO_MANY, "recorded"),
    _tag("longest tag", Tags={"ä" * 128: "ä" * 256, "aws": "aws"}, facts=("limit.tags",)),
    _tag("no tags", MISSING, ABSENT.format("Tags")),
    _tag("empty tags", MISSING, ABSENT.format("Tags"), Tags={}),
    _untag("no keys", MISSING, ABSENT.format("TagKeys")),
    _untag("empty list of keys", MISSING, ABSENT.format("TagKeys"), TagKeys=[]),
    *(
        _untag(name, VALUE, text, TagKeys=keys, source=source, facts=("limit.tags",))
        for name, keys, text, source in (
            ("empty key", [""], KEY_LENGTH, "belief"),
            ("key of 129", ["a", "k" * 129], KEY_LENGTH, "recorded"),
            (
                "129 keys",
                [str(number) for number in range(129)],
                "Too many elements in parameter TagKeys.",
                "belief",
            ),
        )
    ),
]
