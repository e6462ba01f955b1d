"""The areas of `make test-long`. Every crate and every test file belongs to exactly one of them."""

from dataclasses import dataclass, field

from runner import Step

TESTS = "cluster-tests/tests"
PLANTED_BUGS = ["python3", "scripts/planted_bugs"]
LOG_MUTANTS = Step("planted bugs in the log", [*PLANTED_BUGS, "log"])
SIMULATION = Step("simulation", ["scripts/simulate"])
PEER_LOAD = "scripts/bench-peers/peer-load/Cargo.toml"


@dataclass(frozen=True)
class Area:
    description: str
    # Package names without the prefix `squorum-`.
    crates: list[str] = field(default_factory=list)
    # Paths below cluster-tests/tests. A file that an area names is excluded from its directory.
    tests: list[str] = field(default_factory=list)
    # These run before the cluster tests.
    steps: list[Step] = field(default_factory=list)
    # The cluster tests run once for each of these lists of pytest options. At full size most of them
    # measure time, so by default they run one at a time.
    runs: list[list[str]] = field(default_factory=lambda: [[]])


AREAS = {
    "api": Area(
        "the SQS and SNS APIs",
        crates=["aws", "aws-protocol", "http", "proto", "topics", "types"],
        tests=["acceptance", "topics"],
        runs=[["--numprocesses=4"], ["--numprocesses=2", "--squorum-nodes=6"]],
    ),
    "functions": Area(
        "event source mappings and Lambda runtimes",
        crates=["function-runner", "functions", "push"],
        tests=["functions", "runtimes"],
        runs=[["--numprocesses=2"]],
    ),
    "controls": Area(
        "pauses, retry delays, limits and the causes of dead letters", tests=["controls"]
    ),
    "schedules": Area(
        "the Scheduler API, including node kills and a million schedules",
        crates=["schedules"],
        tests=["schedules"],
    ),
    "resources": Area(
        "resources files, and the commands that apply and export them",
        crates=["resources"],
        tests=["resources"],
        runs=[["--numprocesses=2"]],
    ),
    "migration": Area(
        "migration from moto and from another cluster",
        crates=["migrate"],
        tests=["migration"],
        runs=[["--numprocesses=2"]],
    ),
    "state": Area(
        "the queue and metadata state machines",
        crates=["meta", "queue"],
        steps=[Step("planted bugs in the queue", [*PLANTED_BUGS, "queue"])],
    ),
    "disks": Area(
        "the log and the state store; power cuts; full, slow and damaged disks",
        crates=["log", "store", "store-rocksdb", "uncached"],
        tests=[
            *(f"cluster/test_{name}_disks.py" for name in ("damaged", "full", "slow")),
            *(f"cluster/test_{name}.py" for name in ("multiplied_bytes", "power_cut")),
            *(f"faults/test_{name}.py" for name in ("failed_flush", "full_disk", "interrupted")),
            *(f"faults/test_{name}.py" for name in ("log_size", "power_cut")),
        ],
        steps=[LOG_MUTANTS],
    ),
    "cluster": Area(
        "consensus and membership; crashes, hangs, network partitions and wrong clocks",
        crates=[
            "admin",
            "admin-api",
            "cli",
            "client",
            "cluster",
            "consensus",
            "host",
            "management",
            "node",
            "peer",
            "records",
            "server",
            "status",
        ],
        tests=["cluster", "commands", "faults", "checker"],
    ),
    "repair": Area(
        "scrubbing, and the repair of damaged bodies and files",
        tests=["repair"],
        runs=[["--numprocesses=3"]],
    ),
    "partial": Area("slow nodes, cut links, long round trips and stop permits", tests=["partial"]),
    "scale": Area(
        "clusters with more nodes than replicas: rebalancing, zones, throughput and storage",
        tests=["scale"],
    ),
    "chaos": Area("`squorum chaos`, including twenty full runs", crates=["chaos"], tests=["chaos"]),
    "console": Area("the web console in Chromium", tests=["console"], runs=[["--numprocesses=2"]]),
    "simulation": Area(
        "deterministic simulation of whole clusters",
        crates=["simulation"],
        steps=[SIMULATION, Step("planted bugs in the cluster", [*PLANTED_BUGS, "cluster"])],
    ),
    "backup": Area(
        "backup, restore and salvage",
        crates=["backup", "repository"],
        tests=["backup"],
    ),
    "security": Area(
        "authentication, authorization, TLS and encryption at rest",
        crates=[
            "audit",
            "aws-client",
            "outbound",
            "aws-control",
            "encryption",
            "identities",
            "shares",
            "oidc",
            "pipeline",
            "policy",
            "rsa",
            "sigv4",
            "tls",
        ],
        tests=["security", "neighbors"],
    ),
    "compatibility": Area("data and binaries of released versions", tests=["released"]),
    "clients": Area(
        "every client of docs/develop/clients.md, with and without authentication and TLS",
        tests=["clients"],
        steps=[Step("install every client", ["scripts/install-clients", "--all"])],
        runs=[
            ["--squorum-every-client"],
            ["--squorum-every-client", "--squorum-secured", "--squorum-encrypted"],
        ],
    ),
    "containers": Area("the Docker Compose cluster", tests=["compose"]),
    "packages": Area(
        "the packages of `make package`, including an installation on a bare system",
        tests=["packages"],
        steps=[Step("build the binary for packages", ["scripts/build-distribution"])],
    ),
    "kubernetes": Area(
        "the Helm chart on real kubelets",
        tests=["kubernetes"],
        steps=[Step("install Kubernetes", ["scripts/install-kubernetes", "cluster"])],
    ),
    "arm": Area(
        "the aarch64 packages under QEMU",
        tests=["arm"],
        steps=[Step("cross-compile for aarch64", ["scripts/build-distribution", "aarch64"])],
    ),
    "docs": Area("the commands in the manual, and the examples", tests=["documents", "examples"]),
    "performance": Area(
        "memory, rates, idle CPU and instruction counts",
        crates=["allocator", "bench", "load"],
        tests=["speed", "faults/test_memory.py", "cluster/test_idle.py"],
        steps=[
            Step(
                "lint the load generator for other brokers",
                f"cargo clippy --release --locked --manifest-path {PEER_LOAD} -- -Dwarnings".split(),
            )
        ],
    ),
    "fuzz": Area(
        "half an hour of fuzzing for each request parser", steps=[Step("fuzz", ["scripts/fuzz"])]
    ),
}


def selection(area: Area) -> list[str]:
    """The pytest arguments that select the cluster tests of an area."""
    foreign = [
        path
        for other in AREAS.values()
        for path in other.tests
        if "/" in path and path.split("/")[0] in area.tests
    ]
    return [f"{TESTS}/{path}" for path in area.tests] + [f"--ignore={TESTS}/{p}" for p in foreign]
