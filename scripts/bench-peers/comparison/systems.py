"""The systems under test, and the commands that start them and generate their load."""

import os
import sys
from dataclasses import dataclass

from comparison.workloads import WORKLOADS

REPLICAS = 3
BASELINE = os.environ.get("BASELINE_BINARY", "")
PEER_LOAD = os.environ.get("PEER_LOAD", "peer-load")
BENCH = (PEER_LOAD, "sqs")

WITH_NODES = ("scripts/with-nodes", str(REPLICAS))
WITH_NATS = ("scripts/bench-peers/with-nats", str(REPLICAS))
WITH_RABBITMQ = ("scripts/bench-peers/with-rabbitmq", str(REPLICAS))
WITH_CROWD = (*WITH_NODES, sys.executable, "-m", "comparison.crowd")
TARGET_CROWD = (
    "env",
    f"AWS_ENDPOINT_URL_SQS={os.environ.get('CROWDED_ENDPOINTS', '')}",
    f"SQUORUM_SERVER_PIDS={os.environ.get('CROWDED_PIDS', '')}",
)

PIPELINES = frozenset(("pipeline-1", "pipeline-10"))
# The peers have no message groups, and the idle workload creates its queues through the SQS API.
PEER_WORKLOADS = frozenset(name for name in WORKLOADS if not name.startswith(("fifo", "idle")))


@dataclass(frozen=True)
class System:
    name: str
    title: str
    # A command prefix that starts a cluster, runs the rest of the command and stops the cluster.
    launcher: tuple[str, ...]
    load_generator: tuple[str, ...] = BENCH
    workloads: frozenset[str] = frozenset(WORKLOADS)
    # Whether SQUORUM_ADMIN describes the measured nodes, and needs no key or certificate.
    shows_leaders: bool = False


SYSTEMS = {
    system.name: system
    for system in (
        System("squorum", "Squorum", WITH_NODES, shows_leaders=True),
        System(
            "squorum-closed",
            "Squorum, authenticated",
            ("scripts/with-nodes", "--closed", str(REPLICAS)),
            workloads=PIPELINES,
        ),
        System(
            "squorum-encrypted",
            "Squorum, encrypted",
            ("scripts/with-nodes", "--encrypted", str(REPLICAS)),
            workloads=PIPELINES,
        ),
        System(
            "squorum-baseline",
            "Squorum, baseline",
            ("env", f"SQUORUM_BINARY={BASELINE}", *WITH_NODES),
            shows_leaders=True,
        ),
        # The crowded cluster is filled once and keeps running while fresh nodes are measured. For
        # symmetry, an idle fresh cluster runs while the crowded one is measured.
        System(
            "squorum-crowded",
            "Squorum, crowded",
            (*WITH_NODES, *TARGET_CROWD),
            workloads=PIPELINES | {"fifo-10"},
        ),
        System("nats", "NATS", WITH_NATS, (PEER_LOAD, "nats"), PEER_WORKLOADS),
        # This variant retains acknowledged messages, so it does less work than a queue. It differs
        # from the work queue only if there are consumers.
        System(
            "nats-limits",
            "NATS, retaining all",
            WITH_NATS,
            (PEER_LOAD, "nats-limits"),
            PEER_WORKLOADS - {"send-1", "send-10"},
        ),
        System("rabbitmq", "RabbitMQ", WITH_RABBITMQ, (PEER_LOAD, "rabbitmq"), PEER_WORKLOADS),
    )
}
PEERS = ("nats", "rabbitmq")
DEFAULT_SYSTEMS = ["squorum", *PEERS]
