import pytest

from squorum_tests.kubernetes import programs
from squorum_tests.kubernetes.cluster import Kubernetes
from squorum_tests.kubernetes.release import Release
from squorum_tests.nodes.released import RELEASES


@pytest.fixture(scope="session")
def kubernetes(tmp_path_factory):
    if reason := programs.why_no_cluster():
        pytest.skip(reason)
    previous = {f"squorum:{RELEASES[-1]}": RELEASES[-1].binary()}
    with Kubernetes(tmp_path_factory.mktemp("kubernetes"), previous) as cluster:
        yield cluster


@pytest.fixture(scope="session")
def early_token(kubernetes) -> str:
    """A token with the shortest life that the API server allows."""
    kubernetes.run("kubectl", "create", "serviceaccount", "worker")
    return kubernetes.run(
        "kubectl", "create", "token", "worker", "--audience=squorum", "--duration=10m"
    ).strip()


@pytest.fixture
def release(kubernetes, request, tmp_path):
    # Issue the token now, so that it expires while the other tests run.
    request.getfixturevalue("early_token")
    release = Release(kubernetes, tmp_path)
    release.shell(
        "kubectl label --overwrite namespace default pod-security.kubernetes.io/enforce=restricted"
    )
    yield release
    (tmp_path / "pods.log").write_text(release.describe())
    release.delete()
