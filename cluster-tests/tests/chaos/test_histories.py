"""`squorum chaos --check` on constructed histories. `Chaos.result` also runs the Python checker."""

import copy
import json
import random

import pytest

from squorum_tests.browser.console import chromium
from squorum_tests.programs.chaos import Chaos
from squorum_tests.size import seed, size

ACTIONS = ("send", "receive", "delete")
TIMEOUT = {"status": 0, "code": "Timeout", "message": "request timed out"}


class History:
    """A history that passes. In each queue, message n is sent, received and deleted in second n."""

    def __init__(self, seconds=120):
        self.run = {"format": 1, "endpoints": 3, "visibility_timeout": 5}
        self.records = [{"drained": {"at": seconds}}]
        self.calls = {}
        for queue in ("standard", "fifo"):
            for n in range(seconds):
                order = {"group": "g", "sequence": 2**64 + n} if queue == "fifo" else {}
                for step, action in enumerate(ACTIONS):
                    self.calls[queue, action, n] = {
                        **{
                            "action": action,
                            "queue": queue,
                            "endpoint": "a",
                            "outcome": "succeeded",
                        },
                        **{"started": n + step / 4, "ended": n + step / 4 + 0.125},
                        "messages": [{"tag": f"m{n}", "id": f"id{n}", **order}],
                    }
        self.fault = self.add_fault("kill", 50)

    def add_fault(self, name, at):
        times = {"started": at, "injected": at, "ended": at + 5, "recovered": at + 6}
        fault = {"name": name, "majority": True, "aborted": False, **times}
        status = {"at": at + 1, "leader": f"{name}{at % 3}", "problems": [f"{name} is down"]}
        self.records += [{"status": status}, {"fault": fault}]
        return fault

    def repeat(self, key, started, ended, **message):
        call = self.calls[*key, len(self.calls)] = copy.deepcopy(self.calls[key])
        call.update(started=started, ended=ended)
        call["messages"][0].update(message)
        return call

    def remove(self, queue, numbers, actions=ACTIONS):
        for key in [(queue, action, n) for n in numbers for action in actions]:
            del self.calls[key]

    def check(self, directory, verdict=None):
        records = [{"run": self.run}, *({"call": c} for c in self.calls.values()), *self.records]
        (directory / "h.jsonl").write_text("".join(json.dumps(r) + "\n" for r in records))
        return Chaos(directory, "--check", "h.jsonl").result(verdict)


def reverse_one_response(history):
    history.calls["fifo", "receive", 8]["messages"] += history.calls.pop(("fifo", "receive", 7))[
        "messages"
    ]
    history.calls["fifo", "delete", 7].update(started=8.5, ended=8.6)


def overtake(history):
    history.calls["fifo", "receive", 7].update(started=8.7, ended=8.8)
    history.calls["fifo", "delete", 7].update(started=8.8, ended=8.9)


def reject(history, action, message):
    error = {"status": 400, "code": "InvalidParameterValue", "message": message}
    history.repeat(("fifo", action, 7), 20, 21).update(outcome="failed", error=error)


def application(history, exit_code, connections):
    record = {"exit_code": exit_code, "connections": connections, "lost_responses": 0}
    history.records.append({"application": record})


VIOLATIONS = [
    ("lost", lambda h: h.remove("standard", [7], ACTIONS[1:])),
    ("unexpected", lambda h: h.calls["fifo", "send", 7].update(outcome="failed")),
    ("doubled", lambda h: h.repeat(("standard", "receive", 7), 30, 31, id="other")),
    ("exclusive", lambda h: h.repeat(("standard", "receive", 7), 7.4, 7.45)),
    ("resurrected", lambda h: h.repeat(("standard", "receive", 7), 30, 31)),
    ("send order", lambda h: h.calls["fifo", "send", 8].update(started=6.5, ended=6.6)),
    ("delivery order", overtake),
    ("delivery order", reverse_one_response),
    ("group lock", lambda h: h.calls["fifo", "delete", 7].update(started=8.9, ended=9)),
    ("deduplication", lambda h: h.repeat(("fifo", "send", 7), 30, 31, id="other")),
    ("honest errors", lambda h: reject(h, "send", "The queue does not exist.")),
    ("progress", lambda h: h.remove("fifo", range(50, 55))),
    ("stall", lambda h: h.run.update(max_stall=0.9)),
    ("crash", lambda h: h.records.append({"crash": {"at": 3, "node": "a", "status": "signal 6"}})),
    ("application", lambda h: application(h, exit_code=1, connections=1)),
]


@pytest.mark.core
@pytest.mark.parametrize(("rule", "damage"), VIOLATIONS)
def test_each_rule_is_reported_by_name(tmp_path, rule, damage):
    history = History()
    damage(history)
    assert history.check(tmp_path, "violated")["rules"] == {rule}
    assert f"1 violation of the rule “{rule}”" in (tmp_path / "h.html").read_text()


def test_a_history_that_was_saved_on_windows_is_read(tmp_path):
    History().check(tmp_path, "passed")
    text = (tmp_path / "h.jsonl").read_text()
    (tmp_path / "saved.jsonl").write_text(text, encoding="utf-8-sig", newline="\r\n")
    with Chaos(tmp_path, "--check", "saved.jsonl", "-o", "json", as_json=False) as chaos:
        output, _ = chaos.process.communicate(timeout=60)
    assert json.loads(output)["verdict"] == "passed"


def test_legal_anomalies_pass_and_are_counted(tmp_path):
    history = History()
    # The response to an earlier delivery arrives after the redelivery has been deleted.
    history.calls["standard", "send", 7].update(started=0, ended=1)
    history.repeat(("standard", "receive", 7), 1, 9)
    # A send that timed out had stored a copy.
    history.repeat(("standard", "send", 20), 18, 19).update(outcome="unknown", error=TIMEOUT)
    history.repeat(("standard", "receive", 20), 30, 31, id="copy")
    reject(history, "delete", "Reason: The receipt handle has expired.")
    history.remove("fifo", [51, 52])
    result = history.check(tmp_path, "passed")
    account = result["queues"]["standard"]
    assert (account["redelivered"], account["duplicated_by_retries"]) == (1, 1)
    assert (
        result["summary"]
        == "238 messages acknowledged across 1 fault, none lost; longest stall 3.00 s."
    )


@pytest.mark.parametrize(
    ("reason", "damage"),
    [
        ("not drained", lambda h: (h.records.pop(0), h.remove("fifo", [7], ACTIONS[1:]))),
        ("left no trace", lambda h: h.records.pop(1)),
        ("every node", lambda h: (h.run.update(endpoints=1), h.remove("fifo", range(50, 55)))),
        ("may still be in effect", lambda h: h.fault.update(recovered=None)),
        ("No fault", lambda h: h.records.pop(2)),
        ("only 60 messages", lambda h: h.remove("fifo", range(60, 120))),
        ("never connected", lambda h: application(h, exit_code=0, connections=0)),
        ("stopped before", lambda h: application(h, exit_code=None, connections=1)),
    ],
)
def test_a_weak_run_is_inconclusive(tmp_path, reason, damage):
    history = History()
    damage(history)
    (found,) = history.check(tmp_path, "inconclusive")["inconclusive_reasons"]
    assert reason in found


def test_the_checkers_agree_on_randomly_damaged_histories(tmp_path):
    print("seed", chosen := seed())
    generator = random.Random(chosen)
    for _ in range(size(25, 2000)):
        history = History(seconds=8)
        for key in generator.sample(list(history.calls), generator.randint(1, 5)):
            started = generator.uniform(0, 14)
            changes = generator.choice([{}, {}, {}, {"id": "other"}])
            call = history.repeat(key, started, started + generator.expovariate(0.5), **changes)
            if key[1] != "receive":
                call["outcome"] = generator.choice(["succeeded", "unknown", "failed"])
            if generator.random() < 0.5:
                del history.calls[key]
            if generator.random() < 0.2:
                call["messages"] = []
        history.check(tmp_path)


def test_the_report_of_an_hour_is_small_and_self_contained(tmp_path):
    markup = '<img src="x"></title>'
    history = History(seconds=3600)
    for at in range(60, 3590, 10):
        history.add_fault(markup, at)
    history.remove("standard", range(0, 3600, 2), ACTIONS[1:])
    history.check(tmp_path, "violated")
    report = tmp_path / "h.html"
    assert report.stat().st_size < 1_000_000
    with chromium() as browser:
        page, requests = browser.new_page(offline=True), []
        page.on("request", lambda request: requests.append(request.url))
        page.goto(report.as_uri())
        assert "1,800 lost" in page.locator("h1").inner_text()
        assert page.locator("svg path").first.bounding_box()["width"] > 500
        assert markup in page.locator("main").inner_text()
        assert (page.locator("img, script").count(), requests) == (0, [report.as_uri()])
