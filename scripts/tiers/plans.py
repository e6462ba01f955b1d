"""The steps of each tier, and what each tier leaves to the others."""

import os
from dataclasses import dataclass
from pathlib import Path

from areas import AREAS, LOG_MUTANTS, SIMULATION, TESTS, selection
from runner import Stage, Step

# Every build uses the same profile and the same packages, so Cargo compiles each crate once.
WORKSPACE = ["--release", "--locked", "--workspace"]
NEXTEST = ["scripts/cargo", "nextest", "run", *WORKSPACE]
BUILD_TOOLS = Step("install the build tools", ["scripts/install-build-tools"])
# Cargo also builds the server here, because the server has integration tests.
COMPILE = Step(
    "compile the server and the tests", ["scripts/cargo", "test", *WORKSPACE, "--tests", "--no-run"]
)
TEST_TOOLS = Step("install the test tools", ["scripts/install-test-tools"])
CLIENTS = Step("install the clients", ["scripts/install-clients"])
RELEASES = Step("install the released versions", ["scripts/install-released"])
# Tests that start nodes spend most of their time waiting, so several run on each core.
CORES = len(os.sched_getaffinity(0))
RUST_IN_PARALLEL = f"--test-threads={2 * CORES}"
# This is an upper bound: squorum_tests/admission.py starts a test only if CPU time is left over.
IN_PARALLEL = [f"--numprocesses={min(3 * CORES, 16)}", "--dist=loadgroup"]


@dataclass(frozen=True)
class Plan:
    stages: list[Stage]
    # What the tier does not attempt, each with the reason.
    left_out: list[str]


class Pytest:
    """Creates pytest steps, each of which writes its own JUnit report into `reports`."""

    def __init__(self, reports: Path, extra_arguments: list[str]) -> None:
        self._reports = reports
        self._extra_arguments = extra_arguments
        self._steps = 0

    def step(self, name: str, *arguments: str) -> Step:
        self._steps += 1
        python = f"{os.environ['SQUORUM_VENV']}/bin/python"
        report = f"--junitxml={self._reports}/{self._steps}.xml"
        return Step(name, [python, "-m", "pytest", report, *arguments, *self._extra_arguments])


def quick(pytest: Pytest) -> Plan:
    units = [*WORKSPACE, "--lib", "--bins"]
    build = Step("build the server", ["scripts/cargo", "build", *WORKSPACE, "--bin", "squorum"])
    tools = [
        Step("install cargo-nextest", ["scripts/install-tool", "cargo-nextest"]),
        Step("install the Python packages", ["scripts/install-python-environment"]),
    ]
    stages = [
        Stage([BUILD_TOOLS]),
        Stage([build], background=tools, yields_cpu=False),
        Stage([Step("unit tests", ["scripts/cargo", "nextest", "run", *units])]),
        Stage([pytest.step("acceptance tests", f"{TESTS}/acceptance", *IN_PARALLEL)]),
    ]
    left_out = [
        "Rust integration tests and the simulation, which take longer: `make test`",
        "cluster, fault, security, topic, client, container, package and compatibility tests, "
        "most of which need root or system packages: `make test`",
        "campaigns at full size, which take hours: `make test-long`",
    ]
    return Plan(stages, left_out)


def standard(pytest: Pytest) -> Plan:
    rust_tests = Step("Rust tests", [*NEXTEST, "--tests", RUST_IN_PARALLEL])
    cluster_tests = pytest.step("cluster tests", TESTS, *IN_PARALLEL)
    stages = [
        *preparation(needs_docker=True),
        Stage([rust_tests, cluster_tests], background=[SIMULATION, LOG_MUTANTS]),
    ]
    left_out = [
        "campaigns at full size, and strict limits on rates and latency, which need an idle machine: "
        "`make test-long`",
        "the simulation with debug assertions, and its planted bugs, which need their own builds: "
        "`make test-long AREA=simulation`",
        "planted bugs in the queue, which need their own build: `make test-long AREA=state`",
        "fuzzing beyond the stored inputs, which takes hours: `make test-long AREA=fuzz`",
    ]
    return Plan(stages, left_out)


def long(pytest: Pytest, names: list[str]) -> Plan:
    steps = [step for name in names for step in area_steps(pytest, name)]
    left_out = [
        f"area {name}, which was not selected: {area.description}"
        for name, area in AREAS.items()
        if name not in names
    ]
    stages = preparation(needs_docker="containers" in names)
    return Plan([*stages, Stage(steps, stops_on_failure=False)], left_out)


def preparation(needs_docker: bool) -> list[Stage]:
    # Installing system packages may ask for a password, which a background step cannot do.
    installs = [TEST_TOOLS, CLIENTS]
    if os.geteuid() != 0:
        return [Stage([BUILD_TOOLS, *installs, COMPILE, RELEASES])]
    if needs_docker:
        installs.append(Step("start Docker", ["scripts/start-docker-engine"]))
    return [
        Stage([BUILD_TOOLS]),
        Stage([COMPILE], background=installs, yields_cpu=False),
        Stage([RELEASES]),
    ]


def area_steps(pytest: Pytest, name: str) -> list[Step]:
    area = AREAS[name]
    steps = []
    if area.crates:
        packages = " | ".join(f"package(=squorum-{crate})" for crate in area.crates)
        command = [*NEXTEST, "--tests", "--profile", "long", "--filterset", packages]
        steps.append(Step(f"{name}: Rust tests", command))
    steps += [Step(f"{name}: {step.name}", step.command) for step in area.steps]
    for options in area.runs if area.tests else []:
        title = " ".join([f"{name}: cluster tests", *options])
        steps.append(pytest.step(title, *selection(area), *options))
    return steps
