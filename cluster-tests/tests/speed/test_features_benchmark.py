"""`scripts/bench-peers/run features` covers the whole product, and judges its figures correctly."""

import json
import os
import random
import subprocess
import sys

import pytest

from squorum_tests.nodes.commands import commands
from squorum_tests.nodes.node import binary
from squorum_tests.repository import ROOT
from squorum_tests.size import seed
from squorum_tests.sqs.declared import admin_routes, declared_actions

sys.path.insert(0, str(ROOT / "scripts/bench-peers"))

from features import figures, wire
from features.figures import Bar, Baseline, Figure
from features.jobs import GROUPS
from features.survey import actions, routes, samples
from features.survey import commands as command_cases
from features.survey.samples import Sample


@pytest.mark.parametrize("service", actions.SERVICES)
def test_every_action_is_timed(service):
    assert {case.action for case in actions.SERVICES[service].cases} == declared_actions(service)


def test_every_route_is_timed_or_excused():
    listed = [*{case.action for case in routes.CASES}, *routes.ELSEWHERE]
    assert sorted(listed) == sorted(f"{method} {path}" for method, path in admin_routes())


def test_every_command_that_talks_to_a_cluster_is_timed_or_excused():
    listed = [*{case.action for case in command_cases.CASES}, *command_cases.ELSEWHERE]
    clients = [name for name, flags in commands().items() if {"--admin", "--output"} <= flags]
    assert sorted(listed) == sorted(clients)


def cells(table: str) -> list[list[str]]:
    rows = [line for line in table.splitlines()[2:] if line.startswith("|")]
    return [[cell.strip() for cell in row.strip("|").split("|")] for row in rows]


@pytest.mark.parametrize(
    ("bar", "verdict"),
    [(Bar(2), "yes"), (Bar(1.9), "NO"), (Bar(2, True), "yes"), (Bar(2.1, True), "NO"), (None, "-")],
)
def test_a_bar_applies_to_the_median_of_the_ratios_within_each_round(bar, verdict):
    rounds = [(100, 100), (400, 200), (900, 100)]
    found = [Figure("job", value, Baseline("base", base, "ms"), bar) for value, base in rounds]
    (row,) = cells(figures.render(found))
    assert row[3:6] == ["400 (100 to 900)", "100 (100 to 200)", "2.00 (1.00 to 9.00)"]
    assert row[-1] == verdict


@pytest.mark.parametrize(
    ("small", "large", "elapsed", "reason", "expected"),
    [
        (2, 5, 5, "", ["", "yes"]),
        (6, 6, 1, "", ["CPU", "NO"]),
        (1, 1, 6, "", ["time", "NO"]),
        (1, 3, 1, "", ["growth", "NO"]),
        (0.1, 0.9, 1, "", ["", "yes"]),
        (6, 6, 1, "signs with RSA", ["CPU", "explained"]),
    ],
)
def test_the_survey_flags_gaps(small, large, elapsed, reason, expected):
    found = [
        Sample("job", is_large, cpu, 1, elapsed, 1, reason)
        for is_large, cpu in ((False, small), (True, large))
    ]
    table = samples.render(found)
    assert cells(table)[0][1:3] == expected
    assert reason in table


def test_a_response_is_complete_only_with_its_last_byte():
    print(f"seed {(chosen := seed())}")
    chance = random.Random(chosen)
    for _ in range(50):
        chunks = [bytes(chance.choices(b"0\r\na", k=chance.randint(1, 40))) for _ in range(3)]
        body = b"".join(chunks)
        framed = b"".join(b"%x\r\n%s\r\n" % (len(chunk), chunk) for chunk in [*chunks, b""])
        for data in (
            b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body),
            b"HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n" + framed,
        ):
            assert wire.parse(data) == wire.Response(200, body)
            assert not any(wire.parse(data[:length]) for length in range(len(data)))


@pytest.mark.long("runs every job, which takes minutes even with tiny inputs")
@pytest.mark.timeout(1800)
def test_every_job_runs(tmp_path):
    saved = tmp_path / "results.json"
    done = subprocess.run(
        [ROOT / "scripts/bench-peers/run", "features", "--size-percent=1", "--json", saved],
        env={**os.environ, "SQUORUM_BINARY": str(binary("squorum", "SQUORUM_BINARY"))},
        capture_output=True,
        text=True,
    )
    assert done.returncode == 0, done.stdout + done.stderr[-2000:]
    results = json.loads(saved.read_text())
    jobs = {name for group in GROUPS if group.name != "survey" for name in group.jobs}
    assert {figure["name"].split(",")[0] for figure in results["figures"]} == jobs
    assert {sample["is_large"] for sample in results["samples"]} == {False, True}
