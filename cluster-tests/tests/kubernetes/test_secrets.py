"""Checks which Secrets the rendered chart creates, and which pods get them."""

import json

import pytest

from squorum_tests.kubernetes import programs
from squorum_tests.kubernetes.manifests import containers, jobs, pod, render, variables

MISSING = programs.why_missing("helm")
pytestmark = pytest.mark.skipif(MISSING is not None, reason=str(MISSING))

NODES = "StatefulSet/squorum"
READ_NODES = {
    "apiGroups": ["apps"],
    "resources": ["statefulsets"],
    "resourceNames": ["squorum"],
    "verbs": ["get"],
}
CREATE_SECRETS = {"apiGroups": [""], "resources": ["secrets"], "verbs": ["create"]}


def files(workload: dict) -> dict[str, str]:
    """Returns the name of the Secret behind each of a pod's files."""
    (volume,) = (it["projected"] for it in pod(workload)["volumes"] if it["name"] == "files")
    # A node accepts a secret file that belongs to root only if others cannot read it.
    assert volume["defaultMode"] == 0o440
    secrets = [it["secret"] for it in volume["sources"] or [] if "secret" in it]
    return {item["path"]: secret["name"] for secret in secrets for item in secret["items"]}


def hook_flags(objects: dict) -> list[str]:
    (container,) = containers(jobs(objects)["secrets"])
    return container["args"][4:]


def settings(objects: dict) -> dict[str, str]:
    return variables(containers(objects[NODES])[0])


def test_a_plain_installation_is_secured_with_secrets_that_the_hook_creates(tmp_path):
    objects = render(tmp_path)
    assert files(objects[NODES]) == {
        "credentials": "squorum-root",
        "cluster-secret": "squorum-cluster-secret",
    }
    assert settings(objects)["SQUORUM_ROOT_CREDENTIALS_FILE"] == "/etc/squorum/credentials"
    assert settings(objects)["SQUORUM_CLUSTER_SECRET_FILE"] == "/etc/squorum/cluster-secret"
    assert "UNAUTHENTICATED" not in json.dumps(objects).upper()
    assert hook_flags(objects) == [
        "--cluster-secret=squorum-cluster-secret",
        "--root-secret=squorum-root",
    ]
    assert [it for it in objects if it.startswith("Secret/")] == []
    assert objects["Role/squorum-secrets"]["rules"] == [READ_NODES, CREATE_SECRETS]
    assert objects["Role/squorum-resize"]["rules"] == [READ_NODES]


def test_the_hook_runs_before_everything_else(tmp_path):
    found = {name: it["metadata"]["annotations"] for name, it in jobs(render(tmp_path)).items()}
    assert found["secrets"]["helm.sh/hook"] == "pre-install,pre-upgrade,pre-rollback"
    weights = [int(found[name]["helm.sh/hook-weight"]) for name in ("secrets", "resize")]
    assert weights[0] < weights[1]


def test_the_other_jobs_get_the_generated_root_key_but_not_the_cluster_secret(tmp_path):
    found = jobs(render(tmp_path, "queues.yaml", "backup-s3.yaml"))
    assert files(found.pop("secrets")) == {}
    assert found.keys() == {"resize", "apply", "backup", "restore"}
    for name, job in found.items():
        assert files(job) == {"credentials": "squorum-root"}
        assert "/etc/squorum/credentials" in json.dumps(pod(job)["containers"]), name


def test_named_secrets_are_not_created(tmp_path):
    objects = render(
        tmp_path, authentication={"secretName": "a"}, clusterSecret={"secretName": "b"}
    )
    assert files(objects[NODES]) == {"credentials": "a", "cluster-secret": "b"}
    assert hook_flags(objects) == []
    assert objects["Role/squorum-secrets"]["rules"] == [READ_NODES]


@pytest.mark.parametrize("named", [{}, {"credentials": "a"}], ids=["no-key", "named-key"])
def test_an_open_cluster_gets_a_cluster_secret_but_no_generated_key(tmp_path, named):
    authentication = {"secretName": named.get("credentials", "")}
    objects = render(tmp_path, "open.yaml", authentication=authentication)
    assert files(objects[NODES]) == {"cluster-secret": "squorum-cluster-secret", **named}
    assert settings(objects)["SQUORUM_ALLOW_UNAUTHENTICATED"] == "true"
    assert ("SQUORUM_ROOT_CREDENTIALS_FILE" in settings(objects)) == bool(named)
    assert hook_flags(objects) == [
        "--cluster-secret=squorum-cluster-secret",
        "--allow-unauthenticated",
    ]


def test_plain_http_next_to_a_certificate_is_requested_explicitly(tmp_path):
    objects = render(tmp_path, "secure.yaml", tls={"required": False})
    assert settings(objects)["SQUORUM_REQUIRE_TLS"] == "false"
