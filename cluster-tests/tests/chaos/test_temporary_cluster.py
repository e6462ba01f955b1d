"""`squorum chaos` with its own cluster, with and without an application."""

import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import pytest

from squorum_tests.nodes.node import binary
from squorum_tests.programs.chaos import SECONDS_MAX, Chaos
from squorum_tests.programs.documents import blocks, commands
from squorum_tests.repository import ROOT
from squorum_tests.size import LONG, size

FAULTS = [
    "kill",
    "pause",
    "isolate",
    "cut-link",
    "one-way",
    "slow-node",
    "lossy",
    "flap",
    "starve",
    "delay",
    "lost-responses",
    "rolling-restart",
    "kill-all",
]
NOBODY = 65534
LIGHT = ("--rate", 40, "--fault-duration", "1s")


@pytest.fixture
def unprivileged():
    """A directory with a copy of the binary, and the options that run it with an empty PATH."""
    with tempfile.TemporaryDirectory() as name:
        program = shutil.copy(binary("squorum", "SQUORUM_BINARY"), name)
        # A development build loads RocksDB from its builder's home directory.
        for word in subprocess.check_output(["ldd", program], text=True).split():
            if word.startswith("/") and not word.startswith(("/lib", "/usr")):
                shutil.copy(word, name)
        environment = {"PATH": "", "LD_LIBRARY_PATH": name, "SQUORUM_CONFIG": "/must/be/ignored"}
        options = {"executable": program, "environment": environment}
        if os.geteuid() == 0:
            os.chown(name, NOBODY, NOBODY)
            options.update(user=NOBODY, group=NOBODY, extra_groups=[])
        yield Path(name), options


def without_numbers(text: str) -> str:
    return re.sub(r"\d[\d,.]*", "N", text).strip()


@pytest.mark.documented("squorum chaos")
@pytest.mark.parametrize("run", range(size(1, 20)))
def test_every_fault_passes_for_an_unprivileged_user(unprivileged, run):
    directory, options = unprivileged
    started = time.monotonic()
    with Chaos(directory, *(() if LONG else LIGHT), as_json=False, **options) as chaos:
        output = chaos.process.communicate(timeout=SECONDS_MAX)[0].decode()
    seconds = time.monotonic() - started
    assert chaos.process.returncode == 0, chaos.log + output
    assert (chaos.processes(), list(directory.glob("squorum-chaos-*"))) == ({}, [])
    (documented,) = blocks("docs/develop/chaos-testing.md", "text")
    assert without_numbers(output) == without_numbers(documented)

    result = Chaos(directory, "--check", "chaos-report.jsonl").result("passed")
    print(f"run {run}, seed {result['seed']}, {seconds:.0f} s: {result['summary']}")
    assert not LONG or seconds < 180
    assert sorted(fault["name"] for fault in result["faults"]) == sorted(FAULTS)
    assert result["summary"] in output


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL], ids=lambda number: number.name)
@pytest.mark.parametrize("fault", FAULTS if LONG else ["pause"])
def test_no_process_survives(tmp_path, fault, number):
    stubborn = "trap '' TERM INT; setsid sleep 600 & touch started; sleep 600"
    with Chaos(tmp_path, "--rate", 40, "--faults", fault, "--", "sh", "-c", stubborn) as chaos:
        chaos.wait_until(lambda: "Injecting" in chaos.log and (tmp_path / "started").exists())
        chaos.wait_until(lambda: list(chaos.processes().values()).count("sleep 600 ") == 2)
        os.killpg(chaos.process.pid, number)
        if number == signal.SIGINT:
            assert (
                "The run was interrupted." in chaos.result("inconclusive")["inconclusive_reasons"]
            )
            assert chaos.processes() == {}
        chaos.wait_until(lambda: not chaos.processes())


def test_a_node_that_exits_by_itself_is_a_violation(tmp_path):
    with Chaos(tmp_path, "--faults", "delay") as chaos:
        chaos.wait_until(lambda: "Sending" in chaos.log)
        (pid,) = (pid for pid, line in chaos.processes().items() if "--name node2" in line)
        os.kill(pid, signal.SIGKILL)
        result = chaos.result("violated")
    assert result["rules"] == {"crash"}
    assert (Path(result["logs"]) / "node2.log").stat().st_size > 0


@pytest.mark.long("runs two more campaigns")
@pytest.mark.parametrize(
    ("index", "rules"), [(0, {"application"}), (1, set())], ids=["naive", "idempotent"]
)
def test_the_example_needs_idempotent_handling(tmp_path, index, rules):
    line = commands("examples/chaos/README.md")[index].replace(
        "python ", f"{sys.executable} {ROOT}/"
    )
    chaos = Chaos(tmp_path, *(() if LONG else ("--rate", 40)), *line.split()[2:])
    result = chaos.result("violated" if rules else "passed")
    assert result["rules"] == rules
    assert result["application"]["lost_responses"] > 0
    balance = int(chaos.log.partition("the balance is ")[2].partition(".")[0])
    assert balance > 600 if rules else balance == 600


def test_an_application_gets_no_real_credentials_and_must_connect(tmp_path):
    names = ("AWS_PROFILE", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_ENDPOINT_URL_STS")
    environment = dict.fromkeys(names, "production")
    chaos = Chaos(tmp_path, *LIGHT, "--faults", "kill", "--", "env", environment=environment)
    (reason,) = chaos.result("inconclusive")["inconclusive_reasons"]
    assert "never connected" in reason
    assert "AWS_ENDPOINT_URL=http://127.0.0.1:" in chaos.log
    assert "production" not in chaos.log


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("-- no-such-program", 'cannot run "no-such-program"'),
        ("--report missing/report.html", "directory that does not exist"),
        ("--check a.html --report a.html", "would overwrite"),
        ("--check /dev/null", "not a valid history"),
    ],
)
def test_mistakes_are_reported_before_a_cluster_starts(tmp_path, arguments, message):
    with Chaos(tmp_path, *arguments.split()) as chaos:
        assert chaos.process.wait(60) == 2
    assert message in json.loads(chaos.log)["error"]
    assert "Starting" not in chaos.log
