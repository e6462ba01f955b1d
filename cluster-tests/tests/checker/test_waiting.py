"""A wait that times out says what it waited for and what it saw."""

import pytest

from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.core


def test_the_accepted_value_is_returned():
    values = iter(["x", "1", "2", "3"])
    assert wait_for(lambda: int(next(values)), until=lambda it: it > 1, ignoring=ValueError) == 2


def test_a_timeout_shows_the_condition_and_its_operands():
    queues = [["a"], []]
    with pytest.raises(AssertionError) as failure:
        wait_for(lambda count=1: all(len(queue) == count for queue in queues), seconds=0)
    assert "waiting for all((len(queue) == count for queue in queues))" in str(failure.value)
    assert "[len(queue) for queue in queues] is [1, 0]" in str(failure.value)


def test_a_timeout_shows_the_last_ignored_error():
    with pytest.raises(AssertionError, match=r"waiting for a number\nlast value: ValueError"):
        wait_for(lambda: int("x"), "a number", seconds=0, ignoring=ValueError)
