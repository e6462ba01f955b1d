"""Checks the manifests for service meshes, workload identity, IPv6, Argo CD and OpenShift."""

import json
import shutil

import pytest

from squorum_tests.kubernetes import manual, programs
from squorum_tests.kubernetes.manifests import containers, jobs, pod, render, variables
from squorum_tests.repository import ROOT

MISSING = programs.why_missing("helm")
pytestmark = pytest.mark.skipif(MISSING is not None, reason=str(MISSING))

ALL_JOBS = ("secure.yaml", "queues.yaml", "backup-s3.yaml")
NODES = "StatefulSet/squorum"
VALUES_OF_0_3_0 = "8dc903d0:deploy/helm/squorum/values.yaml"


def options(name: str) -> dict:
    pairs = {name: "set", "contested": name}
    return {
        **dict.fromkeys(("labels", "annotations", "podLabels", "podAnnotations"), pairs),
        "serviceAccountName": name,
        "extraEnv": [{"name": key, "value": value} for key, value in pairs.items()],
        "extraVolumes": [{"name": name, "emptyDir": {}}],
        "extraVolumeMounts": [{"name": name, "mountPath": f"/{name}"}],
    }


@pytest.mark.parametrize("section", ["secrets", "resize", "apply", "backup"])
def test_each_job_gets_the_shared_options_and_its_own(tmp_path, section):
    objects = render(tmp_path, *ALL_JOBS, jobs={**options("shared"), section: options("own")})
    assert jobs(objects).keys() == {"secrets", "resize", "apply", "backup", "restore"}
    for name, job in jobs(objects).items():
        is_selected = name.replace("restore", "backup") == section
        names = ["shared", "own"] if is_selected else ["shared"]
        maps = [
            metadata[key]
            for metadata in (job["metadata"], job["spec"]["template"]["metadata"])
            for key in ("labels", "annotations")
        ]
        for found in [*maps, *map(variables, containers(job))]:
            assert found.keys() & {"shared", "own"} == set(names)
            assert found["contested"] == names[-1]
        for container in containers(job):
            assert [it["name"] for it in container["env"]].count("contested") == 1
            assert [it["name"] for it in container["volumeMounts"][1:]] == names
        assert [it["name"] for it in pod(job)["volumes"] if "emptyDir" in it] == names
        assert pod(job)["serviceAccountName"] == names[-1]
    assert "contested" not in json.dumps(objects[NODES])


def test_the_labels_and_hooks_that_the_chart_needs_cannot_be_overridden(tmp_path):
    given = {"podLabels": {"app.kubernetes.io/name": "a"}, "annotations": {"helm.sh/hook": "test"}}
    resize = jobs(render(tmp_path, jobs=given))["resize"]
    assert resize["spec"]["template"]["metadata"]["labels"]["app.kubernetes.io/name"] == "squorum"
    assert resize["metadata"]["annotations"]["helm.sh/hook"] == "pre-upgrade,pre-rollback"


def test_an_existing_service_account_can_read_the_stateful_set(tmp_path):
    objects = render(tmp_path, *ALL_JOBS, jobs={"serviceAccountName": "mine"})
    assert [it for it in objects if it.startswith("ServiceAccount/")] == ["ServiceAccount/squorum"]
    assert [it["name"] for it in objects["RoleBinding/squorum-resize"]["subjects"]] == ["mine"]
    for name, job in jobs(objects).items():
        assert pod(job)["automountServiceAccountToken"] == (name in ("secrets", "resize"))


def test_only_the_apply_job_joins_a_strict_mesh(tmp_path):
    for name, job in jobs(render(tmp_path, *ALL_JOBS, "mesh.yaml", "strict-mesh.yaml")).items():
        metadata = job["spec"]["template"]["metadata"]
        istio = metadata["labels"]["sidecar.istio.io/inject"]
        linkerd = metadata["annotations"]["linkerd.io/inject"]
        expected = ("true", "enabled") if name == "apply" else ("false", "disabled")
        assert (istio, linkerd) == expected


def test_only_backups_and_restores_get_the_role(tmp_path):
    objects = render(tmp_path, "secure.yaml", "queues.yaml", "backup-role.yaml")
    account = objects["ServiceAccount/squorum-backup"]
    assert "eks.amazonaws.com/role-arn" in account["metadata"]["annotations"]
    assert {name: pod(job).get("serviceAccountName") for name, job in jobs(objects).items()} == {
        "secrets": "squorum-secrets",
        "resize": "squorum-resize",
        "apply": None,
        "backup": "squorum-backup",
        "restore": "squorum-backup",
    }


def test_every_backup_command_gets_the_s3_settings(tmp_path):
    s3 = {"addressingStyle": "virtual", "encryption": "aws:kms", "kmsKey": "alias/backups"}
    found = jobs(render(tmp_path, "backup-ca.yaml", backup={"s3": s3}))
    for container in containers(found["backup"]) + containers(found["restore"]):
        assert variables(container)["SQUORUM_S3_ADDRESSING_STYLE"] == "virtual"
        assert variables(container)["SQUORUM_S3_ENCRYPTION"] == "aws:kms"
        assert variables(container)["SQUORUM_S3_KMS_KEY"] == "alias/backups"
        directory = container["volumeMounts"][-1]["mountPath"]
        assert variables(container)["SQUORUM_S3_CA"] == f"{directory}/ca.crt"
        assert "--existing" not in container["args"]


def test_every_service_gets_the_address_families(tmp_path):
    objects = render(tmp_path, "dual-stack.yaml", service={"ipFamilies": ["IPv6", "IPv4"]})
    for name in ("squorum", "squorum-admin", "squorum-peers"):
        spec = objects[f"Service/{name}"]["spec"]
        assert (spec["ipFamilyPolicy"], spec["ipFamilies"]) == ("PreferDualStack", ["IPv6", "IPv4"])


def references(value) -> dict[str, bool]:
    """Returns the Secrets and ConfigMaps that a pod uses, and whether each is optional."""
    if isinstance(value, list):
        return {name: flag for item in value for name, flag in references(item).items()}
    if not isinstance(value, dict):
        return {}
    found = references(list(value.values()))
    for key in value.keys() & {"secret", "configMap", "secretKeyRef", "configMapKeyRef"}:
        found[value[key].get("name") or value[key]["secretName"]] = value[key].get(
            "optional", False
        )
    return found


def test_only_the_early_hooks_start_without_their_secrets(tmp_path):
    def variable(name: str, kind: str, **more) -> dict:
        return {"name": name, "valueFrom": {kind: {"name": name, "key": "key", **more}}}

    given = {
        "extraEnv": [
            variable("proxy", "configMapKeyRef"),
            variable("needed", "secretKeyRef", optional=False),
        ],
        "extraVolumes": [
            {"name": "a", "secret": {"secretName": "token"}},
            {"name": "b", "projected": {"sources": [{"configMap": {"name": "ca"}}]}},
        ],
    }
    objects = render(tmp_path, *ALL_JOBS, extraEnv=[variable("kms", "secretKeyRef")], jobs=given)
    others = jobs(objects)
    assert references(others.pop("resize")) == {
        **dict.fromkeys(("squorum-root", "squorum-tls", "kms", "proxy", "token", "ca"), True),
        **dict.fromkeys(("needed", "squorum-resize"), False),
    }
    assert references(others.pop("secrets")) == {
        **dict.fromkeys(("squorum-tls", "proxy", "token", "ca"), True),
        "needed": False,
    }
    assert not any(references([others, objects[NODES]]).values())


def test_argo_cd_runs_the_early_hooks_in_the_wave_before_the_nodes(tmp_path):
    for name, found in render(tmp_path, *ALL_JOBS).items():
        annotations = found["metadata"].get("annotations", {})
        step = [annotations.get(f"argocd.argoproj.io/{key}") for key in ("hook", "sync-wave")]
        early = dict.fromkeys(("squorum-secrets", "squorum-resize"), ("Sync", "-1"))
        steps = {**early, "squorum-apply": ("PostSync", None)}
        assert tuple(step) == steps.get(found["metadata"]["name"], (None, None)), name


def test_openshift_can_assign_the_ids_of_every_pod(tmp_path):
    objects = render(tmp_path, *ALL_JOBS, "openshift.yaml")
    for workload in [objects[NODES], *jobs(objects).values()]:
        assert pod(workload)["securityContext"] == {
            "runAsNonRoot": True,
            "fsGroupChangePolicy": "OnRootMismatch",
            "seccompProfile": {"type": "RuntimeDefault"},
        }
        assert "runAsUser" not in json.dumps(workload)


def test_the_values_of_version_0_3_0_can_be_reused(tmp_path):
    """`helm upgrade --reuse-values` replaces the chart's defaults with those of the old release."""
    chart = shutil.copytree(manual.CHART, tmp_path / "chart")
    old = programs.run(tmp_path, "git", f"--git-dir={ROOT / '.git'}", "show", VALUES_OF_0_3_0)
    (chart / "values.yaml").write_text(old)
    changed_defaults = {"maxRoundTripMs": 100, "backup": {"timeoutSeconds": 0}}
    for added in ((), ("mesh.yaml", "backup-role.yaml", "dual-stack.yaml", "openshift.yaml")):
        reused = render(tmp_path, *ALL_JOBS, *added, chart=chart, **changed_defaults)
        assert reused == render(tmp_path, *ALL_JOBS, *added)
