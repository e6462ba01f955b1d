"""Checks the chart without running it."""

import tomllib

import pytest

from squorum_tests.kubernetes import manual, programs
from squorum_tests.kubernetes.manual import CHART, VALUE_SETS
from squorum_tests.repository import ROOT

MISSING = programs.why_missing("helm")
pytestmark = pytest.mark.skipif(MISSING is not None, reason=str(MISSING))

CUSTOM_KINDS = {
    "Certificate": "cert-manager.io/v1",
    "PodMonitor": "monitoring.coreos.com/v1",
    "PrometheusRule": "monitoring.coreos.com/v1",
    "ScaledObject": "keda.sh/v1alpha1",
    "TriggerAuthentication": "keda.sh/v1alpha1",
}
OPEN = "authentication.allowUnauthenticated=true"
DRY_RUN = ("kubectl", "create", "--dry-run=server", "--validate=strict", "--warnings-as-errors")


def render(directory, *flags: str) -> str:
    return programs.run(directory, "helm", "template", "squorum", CHART, *flags)


@pytest.mark.parametrize("name", VALUE_SETS)
def test_documented_values_pass_lint(tmp_path, name):
    flags = manual.values(tmp_path, *VALUE_SETS[name])
    programs.run(tmp_path, "helm", "lint", "--strict", CHART, *flags)
    assert (render(tmp_path, *flags) == render(tmp_path)) == (name == "defaults")


@pytest.mark.parametrize(
    ("values", "error"),
    [
        ("replicas=2", "replicas"),
        ("replicaCount=5", "replicaCount"),
        ("tls.secret=tls", "secret"),
        ("replicationFactor=5", "at least replicationFactor"),
        ("maxRoundTripMs=99", "maxRoundTripMs"),
        ("maxRoundTripMs=501", "maxRoundTripMs"),
        ("backup.enabled=true", "exactly one of"),
        ("backup.s3.addressingStyle=host", "'virtual'"),
        ("service.ipFamilies={IPv6,IPv4}", "PreferDualStack or RequireDualStack"),
        ("backup.schedule=hourly", "schedule"),
        ("jobs.extraVolumes[0].name=files", "two volumes named files"),
        ("jobs.extraVolumeMounts[0].name=a", "not in its extraVolumes"),
        ("jobs.extraEnv[0].name=A,jobs.extraEnv[0].value=5", "want string"),
        ("jobs.apply.env=a", "'extraEnv'"),
        ("jobs.podLabels.inject=false", "want string"),
        (
            "jobs.backup.serviceAccountName=a,jobs.backup.serviceAccountAnnotations.a=b",
            "set either",
        ),
        ("backup.s3.url=s3://backups", "set backup.enabled=true"),
        ("backup.claimName=a", "set backup.enabled=true"),
        (f"{OPEN},backup.secretName=a", "backup.secretName requires a root key"),
        ("backup.secretName=squorum-root", "holds the root key"),
        ("backup.secretName=a,authentication.secretName=a", "holds the root key"),
        (f"{OPEN},authentication.serviceAccounts.enabled=true", "requires a root key"),
        ("podMonitor.enabled=true", "podMonitor.secretName"),
        ("podMonitor.enabled=true,authentication.secretName=a", "podMonitor.secretName"),
    ],
)
def test_invalid_values_are_rejected(tmp_path, values, error):
    with pytest.raises(programs.CommandError) as raised:
        render(tmp_path, f"--set={values}")
    _command, _, output = str(raised.value).partition("\n")
    assert error in output


def test_resizing_does_not_change_the_pod_template(tmp_path):
    only = "--show-only=templates/statefulset.yaml"
    three, six = render(tmp_path, only), render(tmp_path, only, "--set=replicas=6")
    assert six == three.replace("replicas: 3", "replicas: 6") != three


def test_a_backup_can_require_an_existing_target(tmp_path):
    values = "--set=backup.enabled=true,backup.claimName=a"
    assert "--existing" not in render(tmp_path, values)
    assert render(tmp_path, values, "--set=backup.existing=true").count("--existing") == 1


def test_a_new_target_and_the_cluster_to_restore_can_be_chosen(tmp_path):
    values = "--set=backup.enabled=true,backup.claimName=a"
    default = render(tmp_path, values)
    assert ("--new-target" in default, "--cluster=" in default) == (False, False)
    choices = "--set=backup.newTarget=true,backup.existing=true,backup.restoreCluster=1a2b3c4d"
    chosen = render(tmp_path, values, choices)
    flags = ("--new-target", "--existing", "- --cluster=1a2b3c4d\n")
    assert [chosen.count(flag) for flag in flags] == [1, 0, 1]


def test_the_pod_of_a_job_cannot_pass_for_a_node(tmp_path):
    label = r"--set=jobs.podLabels.app\.kubernetes\.io/component=node"
    assert render(tmp_path, label) == render(tmp_path)


def test_the_nodes_get_the_maximum_round_trip(tmp_path):
    only = "--show-only=templates/statefulset.yaml"
    setting = '- {name: SQUORUM_MAX_ROUND_TRIP_MS, value: "%d"}\n'
    assert setting % 100 in render(tmp_path, only)
    assert setting % 500 in render(tmp_path, only, "--set=maxRoundTripMs=500")
    # The values of a release that an older chart installed do not have the key.
    assert "ROUND_TRIP" not in render(tmp_path, only, "--set=maxRoundTripMs=null")


@pytest.mark.parametrize("is_open", [False, True])
def test_the_notes_name_the_root_key_or_say_that_the_cluster_is_open(tmp_path, is_open):
    flags = ["--dry-run=client", *([f"--set={OPEN}"] if is_open else [])]
    output = programs.run(tmp_path, "helm", "install", "squorum", CHART, *flags)
    _manifest, notes = output.split("\nNOTES:\n")
    assert ("delete all messages" in notes, "squorum-root" in notes) == (is_open, not is_open)


def test_the_backup_key_replaces_the_root_key_only_in_the_backup_job(tmp_path):
    files = ("secure.yaml", "queues.yaml", "backup-s3.yaml")
    before = render(tmp_path, *manual.values(tmp_path, *files))
    after = render(tmp_path, *manual.values(tmp_path, *files, "backup-key.yaml"))
    (job,) = (it for it in before.split("\n---\n") if "name: squorum-backup\n" in it)
    assert "squorum-root" in job
    assert after == before.replace(job, job.replace("squorum-root", "squorum-backup-key"))


def test_values_from_a_chart_without_the_backup_key_still_work(tmp_path):
    flags = manual.values(tmp_path, "secure.yaml", "backup-s3.yaml")
    assert render(tmp_path, *flags, "--set=backup.secretName=null") == render(tmp_path, *flags)


def test_the_chart_has_the_current_alerts():
    """A chart cannot refer to a file outside its directory, so it has a copy."""
    original = ROOT / "examples/monitoring/alerts.yml"
    assert (CHART / "files/alerts.yml").read_text() == original.read_text()


def test_the_chart_has_the_version_of_the_binary():
    version = tomllib.loads((ROOT / "Cargo.toml").read_text())["workspace"]["package"]["version"]
    assert f"\nversion: {version}\nappVersion: {version}\n" in (CHART / "Chart.yaml").read_text()


@pytest.fixture(scope="module")
def server(kubernetes):
    """An API server that knows the operators' kinds, but accepts any fields in them."""
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    for kind, api in CUSTOM_KINDS.items():
        (group, version), plural = api.split("/"), f"{kind.lower()}s"
        definition = {
            "apiVersion": "apiextensions.k8s.io/v1",
            "kind": "CustomResourceDefinition",
            "metadata": {"name": f"{plural}.{group}"},
            "spec": {
                "group": group,
                "scope": "Namespaced",
                "names": {"kind": kind, "plural": plural},
                "versions": [{"name": version, "served": True, "storage": True, "schema": schema}],
            },
        }
        kubernetes.create(definition)
    kubernetes.run("kubectl", "wait", "crd", "--all", "--for=condition=Established", "--timeout=2m")
    metadata = {"name": "dry-run", "labels": {"pod-security.kubernetes.io/warn": "restricted"}}
    kubernetes.create({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})
    return kubernetes


@pytest.mark.long("starts Kubernetes")
@pytest.mark.parametrize("name", VALUE_SETS)
def test_documented_values_pass_a_server_side_dry_run(server, tmp_path, name):
    """Helm's own dry run does not submit the hooks, so kubectl submits every object too."""
    flags = ["--namespace=dry-run", *manual.values(tmp_path, *VALUE_SETS[name])]
    server.run("helm", "install", "squorum", CHART, "--dry-run=server", *flags)
    manifest = render(tmp_path, *flags)
    created = server.run(*DRY_RUN, "--filename=-", text=manifest)
    assert created.count("(server dry run)") == manifest.count("\nkind: ")


@pytest.mark.long("starts Kubernetes")
def test_the_keda_example_is_well_formed(server):
    created = server.run(*DRY_RUN, "--filename", ROOT / "deploy/keda/worker.yaml")
    assert created.count("(server dry run)") == 2
