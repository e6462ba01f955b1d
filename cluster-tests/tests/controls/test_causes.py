"""Every dead letter records why its last delivery failed. SQS clients see no difference."""

import pytest

from squorum_tests.nodes import keys
from squorum_tests.programs.web_endpoint import Response
from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import delete_all
from squorum_tests.sqs.controls import (
    FULL,
    causes,
    control_tags,
    controls_of,
    now_ms,
    report_error,
    set_controls,
    tags_of,
    through,
)
from squorum_tests.sqs.mapping import Mapping, lambda_at
from squorum_tests.sqs.queue import Queue, code_of, md5
from squorum_tests.sqs.redrive import move_back, send_dead_letters
from squorum_tests.sqs.selected import Browser
from squorum_tests.sqs.topic import Topic, sns_at, typed
from squorum_tests.sqs.web_subscriber import WebSubscriber, immediate_retries, redrive_to
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.dead_letters import make, policy

SECRET = "card-of-a-customer"


def function_error(text: str) -> Response:
    error = {"errorType": "DatabaseError", "errorMessage": text}
    return Response(200, error, {"X-Amz-Function-Error": "Unhandled"})


@pytest.fixture
def source(queue, dead):
    """A queue that allows one receive."""
    return queue(RedrivePolicy=policy(dead.name, 1))


def bury(source: Queue, dead: Queue, count: int = 1) -> None:
    """Polls until the messages that have used up their receives are dead letters."""
    wait_for(lambda: source.receive() == [] and dead.counters()[0] >= count)


def only_cause(node, dead: Queue, source: str | None) -> tuple[str, str]:
    """Checks that a peek and the summary agree about the only dead letter."""
    wait_for(lambda: dead.counters() == (1, 0, 0))
    (message,), (group,) = Browser(node, dead).messages(), causes(node, dead)
    cause = message["Cause"]
    assert group == {
        "id": cause["Id"],
        "kind": cause["Kind"],
        "pattern": cause["Pattern"],
        "text": cause["Text"],
        "source": source,
        "count": 1,
        "first_at_ms": cause["FailedAt"],
        "last_at_ms": cause["FailedAt"],
    }
    assert now_ms() - 300_000 < cause["FailedAt"] <= now_ms()
    return cause["Kind"], cause["Text"]


@pytest.mark.core
@pytest.mark.parametrize("suffix", ["", ".fifo"], ids=["standard", "fifo"])
def test_a_timeout_a_return_and_an_error_are_told_apart(node, sqs, unique, suffix):
    dead = make(sqs, unique(suffix))
    source = make(sqs, unique(suffix), dead.name)
    text = 'grüße 100% <b>"quoted"</b>'

    def receive(body: str, seconds: int = 600) -> dict:
        source.send(body, **({"group": body, "id": body} if suffix else {}))
        return source.receive_one(VisibilityTimeout=seconds)

    began = now_ms()
    source.change(receive("returned"), 0)
    report_error(source, text, receive("error"))
    report_error(source, "kept after the timeout", receive("postponed"), seconds=1)
    source.change(receive("extended"), 1)
    receive("timed-out", seconds=1)
    bury(source, dead, 5)
    found = {body: it["Cause"] for body, it in Browser(node, dead).by_body().items()}
    assert {body: (it["Kind"], it["Text"]) for body, it in found.items()} == {
        "returned": ("returned", ""),
        "error": ("error", text),
        "postponed": ("error", "kept after the timeout"),
        "extended": ("timed-out", ""),
        "timed-out": ("timed-out", ""),
    }
    assert all(began <= it["FailedAt"] <= now_ms() for it in found.values())


def test_only_the_last_delivery_counts(node, queue, dead):
    source = queue(RedrivePolicy=policy(dead.name, 2))
    source.send()
    report_error(source, "an earlier failure", source.receive_one())
    source.receive_one(VisibilityTimeout=1)
    bury(source, dead)
    assert only_cause(node, dead, source.arn) == ("timed-out", "")


def test_a_long_error_is_cut_between_characters(node, source, dead):
    source.send()
    report_error(source, "x" + "é" * 1000, source.receive_one())
    bury(source, dead)
    assert only_cause(node, dead, source.arn) == ("error", "x" + "é" * 511)


def test_the_error_of_a_mapped_function(node, source, dead, function, connect):
    name, _route = function(lambda _request: function_error("the database is down"))
    connect(source, name)
    source.set(VisibilityTimeout=1)
    source.send()
    kind, text = only_cause(node, dead, source.arn)
    assert kind == "error"
    assert "DatabaseError" in text
    assert "the database is down" in text


def test_the_error_of_a_handler_under_function_run(node, source, dead, run):
    source.set(VisibilityTimeout=1)
    source.send("raise")
    run(source)
    kind, text = only_cause(node, dead, source.arn)
    assert kind == "error"
    assert "ValueError: the handler failed" in text


@pytest.mark.parametrize(("status", "kind"), [(503, "error"), (404, "rejected")])
def test_the_status_and_the_response_of_a_webhook(node, topic, route, dead, status, kind):
    policies = {"DeliveryPolicy": immediate_retries(1), "RedrivePolicy": redrive_to(dead)}
    hook = WebSubscriber(topic, route(), **policies).confirm()
    hook.answer(Response(status, b"no such tenant \xff" + b"x" * 100_000))
    topic.publish()
    found, text = only_cause(node, dead, hook.subscription.arn)
    assert found == kind
    assert str(status) in text
    assert "no such tenant" in text
    assert len(text.encode()) <= 1024
    assert dead.receive_one()["Body"].encode() == hook.requests()[0].body


def test_the_missing_queue_of_a_subscription(node, topic, dead):
    subscription = topic.subscribe(f"{dead.arn}-absent", RedrivePolicy=redrive_to(dead))
    topic.publish()
    kind, text = only_cause(node, dead, subscription.arn)
    assert kind == "rejected"
    assert "does not exist" in text


@pytest.mark.parametrize("protocol", client.PROTOCOLS)
def test_a_receive_does_not_show_the_cause(node, source, dead, protocol):
    consumer = Queue(client.sqs(node.endpoint, protocol=protocol), source.url)
    sent = source.send("body", MessageAttributes=typed(a=1))
    before = consumer.receive_one()
    report_error(consumer, SECRET, before)
    bury(source, dead)
    assert only_cause(node, dead, source.arn) == ("error", SECRET)

    responses = []
    consumer.sqs.meta.events.register(
        "response-received", lambda response_dict, **_details: responses.append(response_dict)
    )
    after = Queue(consumer.sqs, dead.url).receive_one()
    assert SECRET not in str(responses)
    assert (after["Body"], after["MD5OfBody"]) == ("body", md5("body"))
    assert after["MessageAttributes"] == typed(a=1)
    assert after["MD5OfMessageAttributes"] == sent["MD5OfMessageAttributes"]
    assert after["Attributes"].keys() == {*before["Attributes"], "DeadLetterQueueSourceArn"}


@pytest.mark.parametrize("how", ["move task", "selection"])
def test_a_redrive_removes_the_cause(node, source, dead, how):
    source.send()
    report_error(source, "the first failure", source.receive_one())
    bury(source, dead)
    browser = Browser(node, dead)
    if how == "move task":
        move_back(dead)
    else:
        assert browser.act("redrive", browser.messages()) == ["done"]
    wait_for(lambda: source.counters() == (1, 0, 0))
    assert ["Cause" in it for it in Browser(node, source).messages()] == [False]
    source.change(source.receive_one(), 0)
    bury(source, dead)
    assert only_cause(node, dead, source.arn) == ("returned", "")


def test_each_group_can_be_redriven_or_deleted(shared_nodes, node, queue, source, dead):
    other = queue()
    send_dead_letters(other, dead)
    failures = [
        (source, "timeout", 5, "the database did not answer"),
        (source, "invalid", 3, "KeyError: the field is missing"),
        (other, "elsewhere", 2, "the database did not answer"),
    ]
    for origin, body, count, text in failures:
        for _ in range(count):
            origin.send(body)
        report_error(origin, text, *[origin.receive_one() for _ in range(count)])
        wait_for(lambda origin=origin: origin.receive() == [] and sum(origin.counters()) == 0)
    dead.send("direct")
    wait_for(lambda: dead.counters() == (11, 0, 0))

    groups = causes(node, dead)
    assert [(it["source"], it["count"], it["kind"], it["text"]) for it in groups] == [
        *((origin.arn, count, "error", text) for origin, _, count, text in failures),
        (None, 1, "unknown", ""),
    ]
    assert [causes(each, dead) for each in shared_nodes] == [groups] * 3
    browser = Browser(node, dead)
    selected = [browser.messages(cause=group["id"], limit=2) for group in groups]
    assert [[it["Body"] for it in messages] for messages in selected] == [
        *([body] * count for _, body, count, _ in failures),
        ["direct"],
    ]
    assert browser.act("redrive", selected[0]) == ["done"] * 5
    assert browser.act("delete", selected[1]) == ["done"] * 3
    assert causes(node, dead) == groups[2:]
    wait_for(lambda: source.counters() == (5, 0, 0))
    assert (source.all_bodies(wait=0), other.counters()) == (["timeout"] * 5, (0, 0, 0))


def test_errors_that_differ_only_in_an_id_form_one_group(node, source, dead):
    for number in (17, 4711, 99):
        source.send()
        report_error(source, f"order {number} was not found", source.receive_one())
    bury(source, dead, 3)
    (group,) = causes(node, dead)
    assert (group["count"], group["text"]) == (3, "order 99 was not found")
    assert group["first_at_ms"] < group["last_at_ms"]


def encrypt(node) -> None:
    keys.use_master_keys(node, "one")


def test_the_text_is_encrypted_and_appears_only_in_peeks(start_node, web, route, tmp_path):
    url, audit_log = route().url + "/invocations", tmp_path / "audit.json"
    web.route(url.removeprefix(web.url), lambda _request: function_error(SECRET))

    def configure(node) -> None:
        node.arguments += ("--push-allow", web.url, f"--function=f={url}")
        node.arguments += ("--audit-log", str(audit_log))

    node = start_node(encrypt, configure)
    keys.wait_until_sealed(node, "one")
    sqs = client.sqs(node.endpoint)
    dead = make(sqs, "dead")
    polled, mapped = (make(sqs, name, "dead") for name in ("polled", "mapped"))
    topic = Topic(sns_at(node.endpoint), "events")
    policies = {"DeliveryPolicy": immediate_retries(3), "RedrivePolicy": redrive_to(dead)}
    WebSubscriber(topic, route(), **policies).confirm().answer(Response(500, SECRET))
    Mapping(lambda_at(node.endpoint), mapped.arn, "f")
    mapped.set(VisibilityTimeout=1)

    topic.publish()
    mapped.send()
    polled.send()
    report_error(polled, SECRET, polled.receive_one())
    bury(polled, dead, 3)
    assert [SECRET in group["text"] for group in causes(node, dead)] == [True] * 3
    of_queue = f"/queues/{client.ACCOUNT}/dead"
    paths = ["/status", "/metrics", "/problems", "/queues", of_queue, f"{of_queue}/links"]
    for path in [*paths, "/functions", f"/topics/{client.ACCOUNT}/events"]:
        status, text = node.admin_get(path, 30)
        assert (status, SECRET in text) == (200, False), path
    assert node.stop() == 0
    # This directory also contains the node's log.
    assert keys.files_with(node.directory, SECRET.encode()) == []
    assert SECRET not in audit_log.read_text()
    node.start()
    assert [SECRET in group["text"] for group in causes(node, dead)] == [True] * 3


def test_causes_and_controls_survive_a_backup_and_a_restore(start_node, repository):
    node = start_node(encrypt)
    keys.wait_until_sealed(node, "one")
    sqs = client.sqs(node.endpoint)
    dead, limited = make(sqs, "dead"), make(sqs, "limited", VisibilityTimeout="3600")
    source = make(sqs, "source", "dead")
    source.send("buried")
    report_error(source, SECRET, source.receive_one())
    bury(source, dead)
    source.send("about to be buried")
    report_error(source, f"{SECRET} again", source.receive_one(), seconds=3600)
    set_controls(dead, paused="true")
    limits = {"retry_delay": "min=1h", "max_in_flight": 2, "max_messages": 5, "max_rate": "900/s"}
    set_controls(limited, **limits)
    for _ in range(5):
        limited.send()
    limited.change(limited.receive_one(), 0)
    held = limited.receive_one()
    groups, in_effect = causes(node, dead), controls_of(node, limited)
    repository.create(node)
    assert keys.files_with(repository.path, SECRET.encode()) == []
    node.kill()

    repository.restore(node := start_node(encrypt))
    dead, limited, source = (through(node, it) for it in (dead, limited, source))
    assert causes(node, dead) == groups
    assert (tags_of(limited), controls_of(node, limited)) == (control_tags(**limits), in_effect)
    assert (dead.receive(), dead.counters()) == ([], (1, 0, 0))
    assert (limited.counters(), code_of(limited.send)) == ((3, 1, 1), FULL)
    received = limited.receive(wait=20)
    assert (len(received), limited.receive()) == (1, [])
    delete_all(limited, [held, *received])
    assert len(limited.receive(wait=20)) == 2
    limited.send()

    browser = Browser(node, source)
    assert browser.act("release", browser.messages()) == ["done"]
    bury(source, dead, 2)
    texts = {body: it["Cause"]["Text"] for body, it in Browser(node, dead).by_body().items()}
    assert texts == {"buried": SECRET, "about to be buried": f"{SECRET} again"}


def test_codes_separate_causes_and_data_does_not(node, source, dead):
    frames = '  File "/app/jobs.py", line 7, in run\n    step()\n' * 40
    codes = ["status code 404", "status code 503", "ORA-00001", "ORA-12541"]
    codes += ["exit status 1", "exit status 137"]
    errors = [*codes, "no user ann@example.com", "no user bob@example.org"]
    errors += [f"Traceback (most recent call last):\n{frames}ValueError: order 7 is empty"]
    for error in errors:
        source.send()
        report_error(source, error, source.receive_one(), seconds=0)
    bury(source, dead, len(errors))
    groups = {group["pattern"]: group["count"] for group in causes(node, dead)}
    masked = {"no user <*>": 2, "ValueError: order <*> is empty": 1}
    assert groups == dict.fromkeys(codes, 1) | masked


def test_a_misspelled_error_header_is_rejected(source):
    def add_header(request, **_):
        request.headers["X-Squorum-Error"] = "failed"

    source.send()
    message = source.receive_one()
    source.sqs.meta.events.register("before-sign", add_header)
    try:
        assert code_of(lambda: source.change(message, 0)) == "InvalidParameterValue"
    finally:
        source.sqs.meta.events.unregister("before-sign", add_header)
