"""The steps of each tier."""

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
DOCKER = Step("start Docker", ["scripts/start-docker-engine"])
# Tests that start nodes spend most of their time waiting, so several run on each core.
CORES = len(os.sched_getaffinity(0))
RUST_IN_PARALLEL = f"--test-threads={2 * CORES}"
# This is an upper bound: squorum_tests/admission.py starts a test only if CPU time is left over.
IN_PARALLEL = [f"--numprocesses={min(3 * CORES, 16)}", "--dist=loadgroup"]


@dataclass(frozen=True)
class Plan:
    stages: list[Stage]
    # One sentence that says where the remaining tests run.
    remainder: str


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


def core(pytest: Pytest) -> Plan:
    tools = [
        Step("install cargo-nextest", ["scripts/install-tool", "cargo-nextest"]),
        Step("install the Python packages", ["scripts/install-python-environment"]),
    ]
    tests = [
        Step("Rust tests", [*NEXTEST, "--tests", RUST_IN_PARALLEL]),
        pytest.step("core cluster tests", TESTS, "--squorum-tier=core", *IN_PARALLEL),
    ]
    stages = [Stage([BUILD_TOOLS]), compile_beside(tools), Stage(tests)]
    return Plan(stages, "`make test-system` and `make test-long` run the remaining tests.")


def system(pytest: Pytest) -> Plan:
    tests = pytest.step("system cluster tests", TESTS, "--squorum-tier=system", *IN_PARALLEL)
    stages = [
        *preparation(needs_docker=True),
        Stage([tests], background=[SIMULATION, LOG_MUTANTS]),
    ]
    return Plan(stages, "`make test` and `make test-long` run the remaining tests.")


def long(pytest: Pytest, names: list[str]) -> Plan:
    steps = [step for name in names for step in area_steps(pytest, name)]
    stages = [
        *preparation(needs_docker="containers" in names),
        Stage([RELEASES]),
        Stage(steps, stops_on_failure=False),
    ]
    others = ", ".join(name for name in AREAS if name not in names)
    return Plan(stages, f"Areas that were not selected: {others or 'none'}.")


def preparation(needs_docker: bool) -> list[Stage]:
    docker = [DOCKER] if needs_docker and os.geteuid() == 0 else []
    return [Stage([BUILD_TOOLS]), compile_beside([TEST_TOOLS, CLIENTS, *docker])]


def compile_beside(installs: list[Step]) -> Stage:
    # Installing system packages may ask for a password, which a background step cannot do.
    if os.geteuid() != 0:
        return Stage([*installs, COMPILE])
    return Stage([COMPILE], background=installs, yields_cpu=False)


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
