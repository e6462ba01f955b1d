"""The keys for delivery controls in a resources file."""

import tomllib

from squorum_tests.programs.documents import blocks
from squorum_tests.programs.resources import PAGE, User

PREFIX = "squorum:control:"
FILE = blocks(PAGE, "toml")[1]


def tags(user: User) -> dict[str, str]:
    return user.client("sqs").list_queue_tags(QueueUrl=user.queue_url("emails")).get("Tags", {})


def tag(user: User, name: str, value: str) -> None:
    user.client("sqs").tag_queue(QueueUrl=user.queue_url("emails"), Tags={PREFIX + name: value})


def test_another_notation_is_not_a_difference(user):
    user.apply(FILE)
    tag(user, "retry-delay", "factor=2 max=600s min=1s")
    assert user.apply(FILE) == []
    assert user.apply(FILE.replace("= 20", "= '20'").replace("10m", "600s")) == []
    assert "tags" not in tomllib.loads(user.export())["queues"]["emails"]


def test_only_the_controls_that_the_file_mentions_are_changed(user):
    user.apply(FILE)
    tag(user, "paused", "true")
    changed = "[queues.emails]\nmax-rate = 'off'\nmax-in-flight = 5\ntags.team = 'a'\n"
    assert user.apply(changed) == [("update", "emails", ["max-rate", "max-in-flight", "tags"])]
    assert user.apply(changed) == []
    kept = {"team", "retry-delay", "max-in-flight", "max-messages"}
    assert {key.removeprefix(PREFIX) for key in tags(user)} == kept | {"paused"}
    assert user.apply(changed + "paused = false") == [("update", "emails", ["paused"])]
    assert {key.removeprefix(PREFIX) for key in tags(user)} == kept


def test_a_pause_that_has_ended_is_not_exported(user):
    file = FILE + "\npaused = '2020-01-01T01:00:00+01:00'"
    user.apply(file)
    assert user.apply(file) == []
    assert "paused" not in user.export()
