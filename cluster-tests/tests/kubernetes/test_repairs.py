"""Lost volumes, pods that cannot start, and upgrades that go wrong."""

import json
import secrets
import time

import pytest

from squorum_tests.kubernetes.programs import CommandError, eventually

pytestmark = [pytest.mark.long("runs the chart on Kubernetes"), pytest.mark.timeout(1200)]


@pytest.fixture(autouse=True)
def a_message_survives(release):
    release.install()
    release.as_root("squorum queue create jobs; squorum queue send jobs precious")
    yield
    assert "precious" in release.squorum("queue peek jobs")


def take_down(release, pod: str) -> str:
    """Keeps a pod pending, and returns the command that lets it start again."""
    worker = release.pods()[pod]["spec"]["nodeName"]
    release.shell(f"kubectl cordon {worker}; kubectl delete pod {pod}")
    return f"kubectl uncordon {worker}"


def test_a_lost_volume_is_replaced_only_on_request(release):
    lost = release.members()["squorum-1"]["id"]
    release.follow("kubectl delete pvc data-squorum-1")
    eventually(lambda: "is waiting to join" in release.squorum("status || true"), "the new pod")
    release.upgrade("--wait=hookOnly")
    assert release.members()["squorum-1"]["id"] == lost
    release.follow("node replace")
    assert lost not in [node["id"] for node in release.settle(3)["nodes"]]


def test_a_member_that_is_down_blocks_shrinking_and_keeps_its_data(release):
    release.upgrade("--set=replicas=4")
    release.settle(4)
    old = release.members()["squorum-3"]["id"]
    start_again = take_down(release, "squorum-3")
    with pytest.raises(CommandError, match="pre-upgrade"):
        release.upgrade("--set=replicas=3,drainTimeoutSeconds=5")
    assert "squorum node remove" in release.shell("kubectl logs job/squorum-resize")
    assert release.get("statefulset squorum")["spec"]["replicas"] == 4

    release.squorum("node remove squorum-3")
    release.shell(start_again)
    release.settle(4)
    assert list((release.volume("squorum-3") / f"data.removed-{old}/log").iterdir())


def test_a_drained_pod_stays_out_until_the_next_upgrade_and_a_rollback_drains(release):
    release.upgrade("--set=replicas=4")
    release.squorum("node drain squorum-3")
    eventually(
        lambda: "this pod has left" in release.shell("kubectl logs squorum-3"), "the restart"
    )
    assert len(release.members()) == 3
    release.upgrade()
    release.settle(4)
    release.shell("helm rollback squorum 1 --wait")
    release.settle(3)


def test_a_second_pod_does_not_stop_while_the_first_is_down(release):
    release.settle(3)
    start_again = take_down(release, "squorum-1")
    pod = release.pods()["squorum-2"]
    with pytest.raises(CommandError, match="disruption budget"):
        release.shell(
            f"kubectl drain {pod['spec']['nodeName']} --delete-emptydir-data --timeout 8s"
        )
    release.shell(f"kubectl uncordon {pod['spec']['nodeName']}")
    release.shell("kubectl delete pod squorum-2 --wait=false")
    # A pod that is not needed stops after five seconds.
    time.sleep(20)
    assert release.pods()["squorum-2"]["metadata"]["uid"] == pod["metadata"]["uid"]
    release.as_root("squorum queue send jobs available")
    release.shell(start_again)
    eventually(
        lambda: release.get("pod squorum-2")["metadata"]["uid"] != pod["metadata"]["uid"],
        "the new pod",
    )
    release.settle(3)


def applied_indexes(release, pod: str) -> list[int]:
    status = json.loads(release.shell(f"kubectl exec {pod} -- squorum status -o json || true"))
    replicas = (replica for group in status["groups"] for replica in group["replicas"])
    return [it["applied_index"] for it in replicas if it["node"] == status["this_node"]]


def test_a_pod_is_ready_only_when_it_has_caught_up(release):
    """The pod needs a slow snapshot, during which /health/ready already succeeds."""
    release.upgrade("--set=config=log-retention-mib=1\ncheckpoint-mib=4\nsnapshot-mib-per-second=1")
    start_again = take_down(release, "squorum-2")
    sqs = release.connector()(release.endpoint())
    queue = sqs.create_queue(QueueName="large")["QueueUrl"]
    for _ in range(80):
        sqs.send_message(QueueUrl=queue, MessageBody=secrets.token_urlsafe(750_000))
    missed = applied_indexes(release, "squorum-0")
    release.shell(f"{start_again}; kubectl wait pod squorum-2 --for condition=Ready --timeout 10m")
    reached = applied_indexes(release, "squorum-2")
    assert all(index >= target for index, target in zip(reached, missed, strict=True))
    log = release.shell("kubectl logs squorum-2")
    assert log.rindex("installing a snapshot") < log.index("pod startup: started")


def test_invalid_settings_never_reach_the_nodes(release):
    with pytest.raises(CommandError, match="pre-upgrade"):
        release.upgrade("--set=config=mistake=1")
    assert "`mistake`" in release.shell("kubectl logs job/squorum-resize --container check-config")
    assert "mistake" not in release.get("configmap squorum")["data"]["squorum.toml"]


def test_invalid_resources_never_reach_the_nodes(release):
    with pytest.raises(CommandError, match="pre-upgrade"):
        release.upgrade("--set=declaredResources.queues.jobs.mistake=1")
    assert "`mistake`" in release.shell(
        "kubectl logs job/squorum-resize --container check-resources"
    )
    assert "mistake" not in release.get("configmap squorum")["data"]["resources.json"]


def test_an_invalid_setting_can_be_rolled_back(release):
    release.upgrade('--set=config=master-key-file="/mistake"', "--wait=hookOnly")
    eventually(lambda: "/mistake" in release.shell("kubectl logs squorum-2"), "the error")
    release.shell("helm rollback squorum --wait")
    release.settle(3)
