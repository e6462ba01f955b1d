"""Runs the chart with authentication, TLS, a master key, declared resources and backups."""

import pytest

from squorum_tests.kubernetes import manual
from squorum_tests.kubernetes.programs import CommandError, eventually

pytestmark = [pytest.mark.long("runs the chart on Kubernetes"), pytest.mark.timeout(1200)]

VALUES = ("secure.yaml", "queues.yaml", "backup-volume.yaml")
BODY = "a-confidential-message"


def as_root(release, arguments: str, port: int = 9325) -> str:
    """Runs a command on this machine, through a forwarded port as in the manual."""
    return release.shell(f"""
        {manual.block("sh", "get secret squorum-root")}
        {manual.block("sh", "export AWS_CA_BUNDLE")}
        coproc {{ exec kubectl port-forward squorum-0 :{port}; }}
        trap "kill $! || true" EXIT
        read -r _ _ address _ <&"$COPROC"
        url=https://localhost:${{address#*:}}
        SQUORUM_ADMIN=$url AWS_ENDPOINT_URL=$url squorum {arguments}
    """)


def assert_secured(release) -> None:
    # kube-proxy learns of a ready pod a moment after Helm does.
    status = (
        "kubectl exec squorum-0 -- squorum status --admin https://squorum-admin.default.svc:9325"
    )
    eventually(
        lambda: "requires authentication" in release.shell(f"! {status} 2>&1"), "the admin Service"
    )
    with pytest.raises(CommandError, match=r"HTTPS|TLS"):
        release.squorum("status --admin http://localhost:9325")
    as_root(release, f"queue send orders {BODY}")
    search = (
        f"grep --recursive --files-with-matches {release.volume('squorum-0')}/data/log --regexp"
    )
    assert release.shell(f"{search} orders")
    assert release.shell(f"{search} {BODY} || true") == ""


def test_a_secured_cluster_is_resized_backed_up_and_restored(release):
    for secret in ("squorum-master-keys", "squorum-tls"):
        release.follow(f"secret generic {secret}")
    release.apply(manual.block("yaml", "kind: PersistentVolumeClaim"))
    release.install(*VALUES)
    assert_secured(release)

    release.upgrade("--set=replicas=4,declaredResources.queues.added.visibility-timeout=77")
    release.settle(4)
    release.upgrade("--set=replicas=3,declaredResources.queues.added.visibility-timeout=88")
    assert [
        finding["what"]
        for finding in release.settle(3)["findings"]
        if finding["code"] != "resources-differ"
    ] == []
    assert "visibility-timeout = 88" in as_root(release, "export", port=9324)
    assert "with 1 message in 3 queues" in release.follow("job first-backup")

    release.follow("helm uninstall")
    release.install(*VALUES)
    assert BODY not in as_root(release, "queue peek orders")
    assert "Restored backup" in release.follow("job restore")
    release.settle(3)
    assert BODY in as_root(release, "queue peek orders")


def test_an_existing_cluster_is_secured(release):
    release.install("open.yaml", "queues.yaml")
    assert release.secrets().keys() == {"squorum-cluster-secret"}
    release.upgrade("--set=replicas=4")
    release.upgrade("--set=replicas=3")
    release.follow("secret generic squorum-root")
    release.settle(3)
    for secret in ("squorum-master-keys", "squorum-tls"):
        release.follow(f"secret generic {secret}")
    release.upgrade(*manual.values(release.directory, "secure.yaml"))
    release.settle(3)
    assert_secured(release)
