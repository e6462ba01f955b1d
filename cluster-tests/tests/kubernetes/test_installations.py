"""Installs the chart anew, on kept volumes, and over the previous release's chart."""

import base64
import contextlib
import urllib.error
import urllib.request

import pytest
from botocore.exceptions import ClientError

from squorum_tests.kubernetes import manual
from squorum_tests.kubernetes.programs import CommandError, eventually
from squorum_tests.kubernetes.release import WAIT
from squorum_tests.nodes.released import RELEASES
from squorum_tests.repository import ROOT
from squorum_tests.sqs import access_keys, client
from squorum_tests.workloads.profile import Profile
from squorum_tests.workloads.workload import judge, running

pytestmark = [pytest.mark.long("runs the chart on Kubernetes"), pytest.mark.timeout(1800)]

PREVIOUS = RELEASES[-1]
PROFILES = [Profile(name, send_period_seconds=0.1) for name in ("load", "load.fifo")]
NEW_IMAGE = "--set=image.tag=latest"


def assert_closed(release) -> None:
    with pytest.raises(ClientError, match="InvalidClientTokenId"):
        client.sqs_of_users(release.endpoint()).list_queues()


def assert_refused(release, reason: str, *flags: str) -> None:
    """Checks that an upgrade fails, says why, and changes neither a pod nor a Secret."""

    def state() -> tuple:
        pods = [pod["metadata"]["uid"] for pod in release.pods().values()]
        return pods, release.get("statefulset squorum")["spec"], release.secrets()

    before = state()
    with pytest.raises(CommandError, match="pre-upgrade") as raised:
        release.upgrade(*flags)
    assert reason in str(raised.value).partition("\n")[2]
    assert state() == before


def test_a_plain_installation_is_closed_and_continues_on_kept_volumes(release):
    release.follow("helm install")
    cluster = release.settle(3)["cluster_id"]
    release.as_root(manual.block("sh", "queue create jobs"))
    assert_closed(release)
    secrets = release.secrets()
    assert secrets.keys() == {"squorum-root", "squorum-cluster-secret"}

    release.upgrade("--set=declaredResources.queues.orders.visibility-timeout=77")
    release.shell("helm uninstall squorum --wait")
    eventually(lambda: not release.pods(), "the pods to stop")
    release.install()
    assert release.settle(3)["cluster_id"] == cluster
    assert release.secrets() == secrets
    assert_closed(release)
    assert "hello" in release.as_root("squorum queue peek jobs")
    assert_the_documented_keys_work(release)


def assert_the_documented_keys_work(release) -> None:
    release.as_root(manual.block("sh", "user add prometheus"))
    request = urllib.request.Request(
        f"http://{release.pods()['squorum-0']['status']['podIP']}:9325/metrics"
    )
    with pytest.raises(urllib.error.HTTPError, match="401"):
        urllib.request.urlopen(request)
    pair = "{username}:{password}".format(**release.secret("squorum-metrics"))
    request.add_header("Authorization", f"Basic {base64.b64encode(pair.encode()).decode()}")
    assert b"squorum_" in urllib.request.urlopen(request).read()

    # The test cluster does not run KEDA.
    release.as_root(manual.block("sh", "user add keda").partition("kubectl apply")[0])
    keda = release.secret("squorum-keda")
    key = access_keys.AccessKey(keda["AWS_ACCESS_KEY_ID"], keda["AWS_SECRET_ACCESS_KEY"])
    found = client.make(release.endpoint(), None, key).get_queue_attributes(
        QueueUrl=f"{release.endpoint()}/{client.ACCOUNT}/orders", AttributeNames=["All"]
    )
    assert found["Attributes"]["VisibilityTimeout"] == "77"


def install_previous(release, *flags: str) -> None:
    archive = f"git --git-dir={ROOT / '.git'} archive {PREVIOUS.commit}:deploy/helm squorum"
    release.shell(f"mkdir previous; {archive} | tar --extract --directory previous")
    chart, image = release.directory / "previous/squorum", f"--set=image.tag={PREVIOUS}"
    release.kubernetes.run("helm", "install", "squorum", chart, image, *flags, *WAIT)
    release.settle(3)


def create_root_secret(release, name: str) -> None:
    key = access_keys.ROOT
    text = f"[default]\naws_access_key_id = {key.id}\naws_secret_access_key = {key.secret}\n"
    (release.directory / "own").write_text(text)
    release.shell(f"kubectl create secret generic {name} --from-file credentials=own")


@contextlib.contextmanager
def no_failed_request(release, connect):
    with running(release.endpoint(), PROFILES, 1, connect) as workloads:
        yield
        judge(workloads, acked_min=500)
    assert [failure for it in workloads for failure in it.history.failures] == []


def upgrade_and_roll_back(release, *flags: str) -> None:
    """Ends on the new version. The second upgrade must find the Secret that the first created."""

    def versions() -> set[str]:
        return {node["version"] for node in release.settle(3)["nodes"]}

    release.upgrade(NEW_IMAGE, *flags)
    assert PREVIOUS.version not in versions()
    secrets = release.secrets()
    release.kubernetes.run("helm", "rollback", "squorum", "1", *WAIT)
    assert versions() == {PREVIOUS.version}
    release.upgrade(NEW_IMAGE, *flags)
    release.squorum("upgrade finish")
    assert PREVIOUS.version not in versions()
    assert release.secrets() == secrets


def test_an_open_release_is_upgraded_only_if_the_values_allow_it(release):
    install_previous(release)
    create_root_secret(release, "own")
    with no_failed_request(release, client.sqs_of_users):
        assert_refused(release, "authentication.allowUnauthenticated=true", NEW_IMAGE)
        assert_refused(release, "squorum secure", NEW_IMAGE, "--set=authentication.secretName=own")
        upgrade_and_roll_back(release, "--set=authentication.allowUnauthenticated=true")
    assert release.secrets().keys() == {"own", "squorum-cluster-secret"}
    closing = "--set=authentication.allowUnauthenticated=false,authentication.secretName=own"
    assert_refused(release, "squorum secure", closing)


def test_a_secured_release_is_upgraded_with_its_own_key(release):
    create_root_secret(release, "own")
    before = release.secrets()["own"]
    install_previous(release, "--set=authentication.secretName=own")
    with no_failed_request(release, lambda url: client.make(url, None, access_keys.ROOT)):
        unnamed = "--set=authentication.secretName="
        assert_refused(release, "authentication.secretName=own", NEW_IMAGE, unnamed)
        upgrade_and_roll_back(release)
    assert release.secrets().keys() == {"own", "squorum-cluster-secret"}
    assert release.secrets()["own"] == before
    assert_closed(release)
