"""docs/reference/sqs-compatibility.md matches its sources."""

import re

import botocore.session
import pytest

from squorum_tests.parity import source
from squorum_tests.parity.cases import LEAST
from squorum_tests.parity.facts import all_facts
from squorum_tests.reports import compatibility

pytestmark = pytest.mark.core

TEXT = compatibility.PAGE.read_text()


def test_page_is_not_stale():
    assert compatibility.page() == TEXT, "run `make compatibility-page`"


def test_every_action_has_a_handler_and_a_case():
    actions = botocore.session.Session().get_service_model("sqs").operation_names
    assert f"all {len(actions)} actions" in TEXT
    assert [it for it in actions if not source.handles(it) or it not in LEAST] == []


def test_page_describes_every_difference():
    """`test_facts.py` checks that each of these facts has a test."""
    comments = re.findall(r"<!-- ([a-z. -]+) -->", TEXT)
    named = {id_ for comment in comments for id_ in comment.split()}
    assert named == {fact.id for fact in all_facts() if fact.differs}
    for promise in ("Once the cluster has a", "The rate quotas of AWS do not apply"):
        assert promise in TEXT
