"""docs/reference/sqs-compatibility.md matches its sources, and every difference has a verdict."""

from squorum_tests.differential import verdicts
from squorum_tests.reports import compatibility


def test_page_is_not_stale():
    assert compatibility.PAGE.read_text() == compatibility.page(), "run `make compatibility-page`"


def test_page_shows_what_the_code_has():
    text = compatibility.PAGE.read_text()
    for action in compatibility.MODEL.operation_names:
        assert f"| `{action}` | Yes |" in text
    for promise in ("Once the cluster has a master key", "The rate quotas of AWS do not apply"):
        assert promise in text


def test_every_difference_has_a_verdict():
    rows = verdicts.read()
    assert rows
    assert [step for step, row in rows.items() if row["verdict"] not in verdicts.KINDS] == []
    needs_reason = {"open", "exact"}
    unexplained = [
        step for step, row in rows.items() if row["verdict"] in needs_reason and not row.get("why")
    ]
    assert unexplained == []
