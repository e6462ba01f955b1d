"""Validating delivery policies, combining them, and following their schedules."""

import json
import time

import pytest

from squorum_tests.programs.web_endpoint import Response
from squorum_tests.size import LONG
from squorum_tests.sqs.queue import refused
from squorum_tests.sqs.topic import DEFAULT_RETRIES, RAW, invalid
from squorum_tests.sqs.web_subscriber import (
    CONFIRMATION,
    dead_letter,
    gaps,
    immediate_retries,
    redrive_to,
    retries,
)

NEEDS_RAW = (
    "DeliveryPolicy: requestPolicy: If RawMessageDelivery is disabled the Content-Type can only be "
    "set to application/json or text/plain."
)
RAW_CONTENT_TYPES = (
    "text/css text/csv text/html text/plain text/xml application/atom+xml application/json "
    "application/octet-stream application/soap+xml application/x-www-form-urlencoded "
    "application/xhtml+xml application/xml"
)
# The seconds that AWS waited before each of eight retries with delays from 2 to 64 seconds.
RECORDED_DELAYS = {
    "linear": [2, 10, 19, 28, 37, 46, 55, 63],
    "arithmetic": [2, 4, 8, 15, 24, 35, 48, 64],
    "geometric": [2, 3, 6, 12, 20, 32, 46, 64],
    "exponential": [2, 2, 4, 6, 11, 20, 35, 63],
}
# A request is timed when the server has read it, which on a busy machine is after it was sent.
EARLY_SECONDS_MAX = 0.1


def content_type(value: str) -> dict:
    return {"requestPolicy": {"headerContentType": value}}


def for_topic(policy: dict, **more) -> dict:
    renamed = {f"default{name[0].upper()}{name[1:]}": it for name, it in policy.items()}
    return {"http": renamed | more}


def effective(hook) -> dict:
    return json.loads(hook.subscription.attributes()["EffectiveDeliveryPolicy"])


@pytest.mark.sns("6.10 12.2 12.13")
def test_the_default_effective_policy(pending):
    assert effective(pending()) == {
        "healthyRetryPolicy": DEFAULT_RETRIES,
        "sicklyRetryPolicy": None,
        "throttlePolicy": None,
        **content_type("text/plain; charset=UTF-8"),
        "guaranteed": False,
    }


@pytest.mark.sns("12.14")
@pytest.mark.parametrize(
    ("own_policy", "overrides_disabled", "expected_retries"),
    [("", False, 1), (immediate_retries(2), False, 2), (immediate_retries(2), True, 1)],
    ids=["inherited", "overridden", "overrides disabled"],
)
def test_the_effective_policy_sets_the_number_of_attempts(
    topic, subscriber, dead, own_policy, overrides_disabled, expected_retries
):
    hook = subscriber(DeliveryPolicy=own_policy, RedrivePolicy=redrive_to(dead))
    policy = for_topic(immediate_retries(1), disableSubscriptionOverrides=overrides_disabled)
    topic.set(DeliveryPolicy=policy)
    assert effective(hook)["healthyRetryPolicy"]["numRetries"] == expected_retries
    hook.answer(Response(500))
    topic.publish()
    dead_letter(dead)
    assert len(hook.requests()) == 1 + expected_retries


@pytest.mark.sns("12.16")
def test_the_delays_may_add_up_to_one_hour(topic, pending):
    made = pending(DeliveryPolicy=retries(60, 60)).subscription
    made.set(DeliveryPolicy=retries(100, 3600, numNoDelayRetries=99))
    reason = "Total policy retry time cannot be greater than 3600 seconds"
    with invalid(f"DeliveryPolicy: healthyRetryPolicy: {reason}"):
        made.set(DeliveryPolicy=retries(61, 60))
    with invalid(f"Attributes Reason: DeliveryPolicy: healthyRetryPolicy: {reason}"):
        pending(DeliveryPolicy=retries(61, 60))
    with refused("InvalidParameter", f"…{reason}…"):
        topic.set(DeliveryPolicy=for_topic(retries(61, 60)))


@pytest.mark.sns("12.7")
def test_the_phases_cannot_have_more_retries_than_the_policy(pending):
    with invalid("DeliveryPolicy: …"):
        pending().subscription.set(DeliveryPolicy=retries(3, numNoDelayRetries=4))


@pytest.mark.sns("12.21")
def test_other_content_types_need_raw_delivery(pending):
    made = pending().subscription
    with invalid(NEEDS_RAW):
        made.set(DeliveryPolicy=content_type("text/csv"))
    with invalid(f"Attributes Reason: {NEEDS_RAW}"):
        pending(DeliveryPolicy=content_type("text/csv"))
    made = pending(DeliveryPolicy=content_type("text/csv"), **RAW).subscription
    with refused("InvalidParameter", "…Content-Type can only be set to application/json or…"):
        made.set(RawMessageDelivery="false")


@pytest.mark.sns("12.23")
def test_the_content_types_of_raw_delivery(topic, subscriber):
    hook = subscriber(**RAW)
    for count, value in enumerate(RAW_CONTENT_TYPES.split(), 1):
        hook.subscription.set(DeliveryPolicy=content_type(value))
        topic.publish()
        assert hook.wait_for(count)[-1].headers["Content-Type"] == value
    for value in ("image/png", "text/plain; a=b\r\nX-Injected: 1"):
        with invalid("DeliveryPolicy: …"):
            hook.subscription.set(DeliveryPolicy=content_type(value))


@pytest.mark.sns("9.4")
def test_the_content_type_also_applies_to_confirmations(topic, subscriber):
    topic.set(DeliveryPolicy=for_topic(content_type("application/json")))
    hook = subscriber()
    topic.publish()
    requests = hook.wait_for(1, CONFIRMATION) + hook.wait_for(1)
    assert [it.headers["Content-Type"] for it in requests] == ["application/json"] * 2


@pytest.mark.sns("12.7-8")
def test_retries_follow_the_four_phases(topic, subscriber, dead):
    phases = {"numNoDelayRetries": 1, "numMinDelayRetries": 1, "numMaxDelayRetries": 1}
    policy = retries(5, maxDelayTarget=2, **phases)
    hook = subscriber(DeliveryPolicy=policy, RedrivePolicy=redrive_to(dead))
    hook.answer(Response(500))
    topic.publish()
    dead_letter(dead)
    requests = hook.requests()
    assert len({(it.body, it.headers["x-amz-sns-message-id"]) for it in requests}) == 1
    for gap, target in zip(gaps(requests), [0, 1, 1, 2, 2], strict=True):
        assert gap > target - EARLY_SECONDS_MAX
        assert not LONG or gap < target + 0.9


@pytest.mark.sns("12.2 12.9")
@pytest.mark.long("waits for retry schedules of more than four minutes")
@pytest.mark.timeout(600)
def test_backoff_functions_match_the_delays_of_aws(topic, subscriber):
    hooks = {
        name: subscriber(DeliveryPolicy=retries(8, 2, maxDelayTarget=64, backoffFunction=name))
        for name in RECORDED_DELAYS
    }
    hooks["default"] = subscriber()
    for hook in hooks.values():
        hook.answer(Response(500))
    topic.publish()
    hooks["linear"].wait_for(9, seconds=400)
    for name, delays in (RECORDED_DELAYS | {"default": [20, 20, 20]}).items():
        assert gaps(hooks[name].requests()) == pytest.approx(delays, abs=1.5), name


@pytest.mark.sns("12.10")
def test_a_throttle_policy_paces_the_requests(topic, subscriber):
    hook = subscriber(DeliveryPolicy={"throttlePolicy": {"maxReceivesPerSecond": 5}})
    started = time.monotonic()
    for _ in range(2):
        topic.publish_batch(*[{}] * 10)
    # Even if the first five requests were sent at once, the other 15 would take three seconds.
    assert hook.wait_for(20)[-1].time - started > 3 - EARLY_SECONDS_MAX
