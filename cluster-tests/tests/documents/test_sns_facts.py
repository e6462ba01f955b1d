"""Every fact on SNS has a test that names it, or a reason why it is not imitated."""

import pytest

from squorum_tests.parity.numbered_facts import facts_named_by, facts_that_need_a_test

pytestmark = pytest.mark.core


def test_every_fact_is_tested_or_not_imitated():
    assert facts_named_by("sns") == facts_that_need_a_test("sns_facts.toml")
