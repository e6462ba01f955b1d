"""docs/concepts/guarantees.md claims to list every way in which a message can be discarded."""

import re

import pytest

from squorum_tests.repository import ROOT

pytestmark = pytest.mark.core

# Commands that ask for confirmation although they keep every message.
KEEP_MESSAGES = {
    "squorum cluster set",
    "squorum message release",
    "squorum message redrive",
    "squorum user remove",
    "squorum user remove-key",
}
# These lose messages but do not ask for confirmation.
UNCONFIRMED = {
    "squorum backup salvage",
    "squorum message resend --delete",
    "--accept-loss",
}


def read(page: str) -> str:
    return (ROOT / "docs" / page).read_text()


def listed() -> set[str]:
    """Returns the commands and metrics that the section names."""
    section = read("concepts/guarantees.md").partition("## When messages are discarded")[2]
    return set(re.findall(r"`([^`]+)`", section))


def test_every_command_that_can_lose_messages_is_listed():
    sections = re.split(r"^#+ (?=squorum )", read("reference/cli.md"), flags=re.MULTILINE)
    confirmed = {it.partition("\n")[0] for it in sections[1:] if "--yes`" in it}
    assert confirmed > KEEP_MESSAGES
    assert (confirmed - KEEP_MESSAGES | UNCONFIRMED) - listed() == set()


def test_the_counters_match_the_metrics_reference():
    metrics = read("reference/metrics.md")
    row = re.search(
        r"`squorum_messages_discarded_total\{reason\}` \(counter\).* `reason`: (.*)", metrics
    )
    reasons = re.findall(r"\w+", row[1])
    assert {f'squorum_messages_discarded_total{{reason="{it}"}}' for it in reasons} <= listed()
    names = {it.partition("{")[0] for it in listed() if it.startswith("squorum_")}
    assert [name for name in names if not re.search(rf"`{name}[`{{]", metrics)] == []
