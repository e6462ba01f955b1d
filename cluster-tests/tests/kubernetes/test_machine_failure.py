"""Disconnects a worker while clients use the pods on the other workers."""

import json
import time

import pytest

from squorum_tests.workloads import continuity
from squorum_tests.workloads.profile import Profile
from squorum_tests.workloads.workload import judge, running

pytestmark = [pytest.mark.long("runs the chart on Kubernetes"), pytest.mark.timeout(1200)]

PROFILES = [Profile(name, send_period_seconds=0.1) for name in ("load", "load.fifo")]
# Kubernetes marks a silent worker and its pods as not ready after 50 s, and evicts them 300 s later.
OUTAGE_SECONDS = 80
GAP_SECONDS_MAX = 5


def pods_behind_the_service(release) -> set[str]:
    slices = release.get("endpointslices --selector kubernetes.io/service-name=squorum")["items"]
    endpoints = [endpoint for it in slices for endpoint in it["endpoints"] or []]
    return {it["targetRef"]["name"] for it in endpoints if it["conditions"]["ready"]}


def unreachable_members(release, pod: str) -> list[str]:
    status = json.loads(release.shell(f"kubectl exec {pod} -- squorum status -o json || true"))
    return [node["name"] for node in status["nodes"] if node["state"] == "unreachable"]


def containers(release) -> dict[str, str]:
    pods = release.pods().items()
    return {name: pod["status"]["containerStatuses"][0]["containerID"] for name, pod in pods}


def test_the_other_pods_keep_serving_while_a_machine_is_down(release):
    release.install()
    status, pods, before = release.settle(3), release.pods(), containers(release)
    assert len({pod["spec"]["nodeName"] for pod in pods.values()}) == 3
    (leader,) = (it["name"] for it in status["nodes"] if it["id"] == status["groups"][0]["leader"])
    others = sorted(pods.keys() - {leader})
    # The clients bypass the Service, which keeps the lost pod until Kubernetes notices the failure.
    endpoints = [f"http://{pods[name]['status']['podIP']}:9324" for name in others]

    with running(endpoints, PROFILES, 1, release.connector()) as workloads:
        for workload in workloads:
            workload.wait_for_sends(100)
        started = time.monotonic()
        with release.kubernetes.link_down(pods[leader]["spec"]["nodeName"]):
            time.sleep(OUTAGE_SECONDS)
            assert pods_behind_the_service(release) == set(others)
            assert unreachable_members(release, others[0]) == [leader]
        release.settle(3)
        # This period includes the pod's return, which must not interrupt the others either.
        period = continuity.Period(started, time.monotonic())
        judge(workloads, acked_min=1000)

    histories = [workload.history for workload in workloads]
    continuity.assert_none(continuity.check_exceptions(histories))
    for history in histories:
        for endpoint in endpoints:
            gap = continuity.longest_gap([history], period, {endpoint})
            print(f"{history.queue} through {endpoint}: at most {gap:.2f} s without a send")
            assert gap <= GAP_SECONDS_MAX
    assert containers(release) == before, "a pod restarted"
