"""docs/reference/sqs-compatibility.md matches its sources."""

from squorum_tests.reports import compatibility


def test_page_is_not_stale():
    assert compatibility.PAGE.read_text() == compatibility.page(), "run `make compatibility-page`"


def test_page_shows_what_the_code_has():
    text = compatibility.PAGE.read_text()
    for action in compatibility.MODEL.operation_names:
        assert f"| `{action}` | Yes |" in text
    for promise in ("Once the cluster has a master key", "The rate quotas of AWS do not apply"):
        assert promise in text
