"""Installs, upgrades and resizes the chart while clients use its Service."""

import time

import pytest

from squorum_tests.kubernetes import manual
from squorum_tests.kubernetes.cluster import ZONES
from squorum_tests.workloads.profile import Profile
from squorum_tests.workloads.workload import judge, running

pytestmark = [pytest.mark.long("runs the chart on Kubernetes"), pytest.mark.timeout(1800)]

PROFILES = [Profile(name, send_period_seconds=0.1) for name in ("load", "load.fifo")]
BACKLOG = {f"message {number}" for number in range(500)}


def delete_the_leader(release):
    status = release.settle(3)
    (leader,) = (it["name"] for it in status["nodes"] if it["id"] == status["groups"][0]["leader"])
    release.shell(f"kubectl delete pod {leader}")
    release.settle(3)


def upgrade_the_image(release):
    release.follow("image.tag=next")
    images = [pod["spec"]["containers"][0]["image"] for pod in release.pods().values()]
    assert images == ["squorum:next"] * 3
    release.settle(3)


def grow(release):
    release.follow("replicas=6")
    nodes = release.settle(6)["nodes"]
    assert sorted(node["zone"] for node in nodes) == sorted([*ZONES.values()] * 2)
    assert all(node["replica_count"] > 0 for node in nodes)


def shrink(release):
    release.upgrade("--set=replicas=3")
    release.settle(3)


def grow_on_the_retained_volumes(release):
    volumes = {pod: release.volume(pod) for pod in ("squorum-3", "squorum-4", "squorum-5")}
    grow(release)
    for pod, volume in volumes.items():
        assert release.volume(pod) == volume
        assert [entry.name for entry in volume.iterdir()] == ["data"]


def test_no_message_is_lost_and_no_call_fails(release):
    release.follow("helm install")
    assert release.settle(3)["placement"]["replication_factor"] == 3
    assert release.follow("squorum status").startswith("HEALTHY: 3 of 3")
    sqs = release.connector()(release.endpoint())
    backlog = sqs.create_queue(QueueName="backlog")["QueueUrl"]
    for body in BACKLOG:
        sqs.send_message(QueueUrl=backlog, MessageBody=body)

    with running(release.endpoint(), PROFILES, 1, release.connector()) as workloads:
        for step in (
            delete_the_leader,
            upgrade_the_image,
            grow,
            shrink,
            grow_on_the_retained_volumes,
        ):
            started, sends = time.monotonic(), len(workloads[0].history.sends)
            step(release)
            print(f"{step.__name__}: {time.monotonic() - started:.0f} s")
            assert len(workloads[0].history.sends) > sends
        judge(workloads, acked_min=1000)
    assert [failure for it in workloads for failure in it.history.failures] == []

    received = set()
    options = {"MaxNumberOfMessages": 10, "WaitTimeSeconds": 5, "VisibilityTimeout": 600}
    while messages := sqs.receive_message(QueueUrl=backlog, **options).get("Messages"):
        received |= {message["Body"] for message in messages}
    assert received == BACKLOG


def test_the_chaos_plan_passes(release):
    release.install()
    release.settle(3)
    command = manual.block("sh", "squorum chaos")
    for service in ("squorum", "squorum-admin"):
        address = release.get(f"service {service}")["spec"]["clusterIP"]
        command = command.replace(f"{service}.default.svc", address)
    assert ".svc" not in command
    print(release.as_root(command))
    assert "delete all pods" in (release.directory / "chaos-report.html").read_text()
