"""A cluster that takes anybody gets access keys and closes, or is founded closed."""

from pathlib import Path

import pytest

from squorum_tests.nodes.cluster import Cluster
from squorum_tests.nodes.load import loading
from squorum_tests.nodes.node import Node
from squorum_tests.nodes.peer_port import refusal
from squorum_tests.nodes.securing import root_keys, run_secure, secure
from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.access_keys import ANY, OTHER_ACCOUNTS, ROOT, AccessKey
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.policies import allow, document
from squorum_tests.sqs.queue import code_of
from squorum_tests.sqs.signatures import Request, Signer, admin_request


def send_code(node: Node, key: AccessKey, url: str) -> str | None:
    sqs = client.of_service("sqs", node.endpoint, key)
    return code_of(lambda: sqs.send_message(QueueUrl=url, MessageBody="x"))


def test_a_cluster_closes_under_load(open_cluster, unique):
    """Users who have keys by then do not notice."""
    cluster = open_cluster
    first, *others = cluster.nodes
    url = client.sqs(first.endpoint).create_queue(QueueName=unique())["QueueUrl"]
    of_other = client.sqs(first.endpoint, account=OTHER_ACCOUNTS[0])
    of_other.create_queue(QueueName=unique())
    roots = root_keys(secure(cluster, "--prepare"))
    assert roots.keys() == {ACCOUNT, OTHER_ACCOUNTS[0]}
    root = roots[ACCOUNT]
    iam = client.of_service("iam", first.endpoint, root)
    ana = new_user(iam, "ana", allow("sqs:*"))
    with loading("pipeline", cluster.nodes, access_key=ana, rate=200):
        # Whoever has no key yet is served, and named.
        assert send_code(others[0], ANY, url) is None
        report = secure(cluster, "--check")
        assert report["authentication"] == "prepared"
        refused = {denial["access_key_id"] for denial in report["denials"]}
        assert refused == {ANY.id}
        assert secure(cluster) == {"root_keys": []}
        for node in cluster.nodes:
            assert send_code(node, ANY, url) == "InvalidClientTokenId"
            assert send_code(node, ana, url) is None
    assert secure(cluster, "--check")["authentication"] == "enabled"


def test_no_stranger_is_there_first(own_node):
    """SeaweedFS: everything was open until the first identity, which anybody could make."""
    cluster = Cluster([own_node])
    host = f"{own_node.place.host}:{own_node.port}"
    for step in ("prepare", "enable"):
        for token in ({}, {"x_squorum_owner": ""}, {"x_squorum_owner": "x"}):
            request = admin_request(own_node, "/access", {"step": step})
            assert request.having(**token).send().status == 403
    strangers = [ANY, AccessKey(ACCOUNT, "x"), AccessKey("root", "x" * 40), AccessKey("", "")]
    for stranger in strangers[:-1]:
        iam = client.of_service("iam", own_node.endpoint, stranger)
        assert code_of(lambda iam=iam: iam.create_user(UserName="mine")) == "AccessDenied"
        assert code_of(iam.create_access_key) == "AccessDenied"
    root = root_keys(secure(cluster))[ACCOUNT]
    iam = client.of_service("iam", own_node.endpoint, root)
    assert iam.list_users()["Users"] == []
    assert len(iam.list_access_keys()["AccessKeyMetadata"]) == 1
    for stranger in strangers:
        answer = (
            Signer(stranger).sign(Request("GET", host, query=(("Action", "ListQueues"),))).send()
        )
        assert answer.status in (400, 403), answer


def test_what_a_stranger_leaves_behind_is_named(own_node):
    cluster = Cluster([own_node])
    secure(cluster, "--prepare")
    iam = client.of_service("iam", own_node.endpoint, ANY)
    assert code_of(lambda: iam.create_user(UserName="mine")) == "InvalidClientTokenId"
    home = {"IpAddress": {"aws:SourceIp": "192.0.2.7"}}
    policy = document(
        allow("sqs:*", Sid="All", Principal="*"),
        allow("sqs:*", Sid="Mine", Principal="*", Condition=home),
    )
    client.sqs(own_node.endpoint).create_queue(QueueName="jobs", Attributes={"Policy": policy})
    report = secure(cluster, "--check")
    assert [found["statement"] for found in report["public_policies"]] == ["All"]
    assert [found["statement"] for found in report["conditional_policies"]] == ["Mine"]


def test_a_new_root_key_takes_the_place_of_the_older_of_two(own_node):
    cluster = Cluster([own_node])
    made = [root_keys(secure(cluster))[ACCOUNT]]
    made.append(root_keys(secure(cluster, "--new-root-key"))[ACCOUNT])
    refused = run_secure(cluster, "--new-root-key")
    assert (refused.returncode, made[0].id in refused.stderr) == (1, True)
    made.append(root_keys(secure(cluster, "--new-root-key", "--yes"))[ACCOUNT])
    codes = [code_of(client.of_service("sqs", own_node.endpoint, key).list_queues) for key in made]
    assert codes == ["InvalidClientTokenId", None, None]
    other = secure(cluster, "--new-root-key", "--account", OTHER_ACCOUNTS[0])
    sts = client.of_service("sts", own_node.endpoint, root_keys(other)[OTHER_ACCOUNTS[0]])
    assert sts.get_caller_identity()["Account"] == OTHER_ACCOUNTS[0]


def test_a_cluster_that_is_founded_with_keys_was_never_open(make_cluster):
    cluster = make_cluster()
    for node in cluster.nodes:
        node.found_closed()
    cluster.spawn()
    statuses = set()
    while not all(node.is_ready() for node in cluster.nodes):
        statuses |= {status_of_a_stranger(node) for node in cluster.nodes}
    statuses |= {status_of_a_stranger(node) for node in cluster.nodes}
    assert 403 in statuses
    assert statuses <= {0, 403, 503}
    for node in cluster.nodes:
        assert client.of_service("sqs", node.endpoint, ROOT).list_queues()


def status_of_a_stranger(node: Node) -> int:
    host = f"{node.place.host}:{node.port}"
    request = Request("GET", host, query=(("Action", "CreateQueue"), ("QueueName", "mine")))
    try:
        return request.send().status
    except OSError:
        return 0


def found_with(node: Node, directory: Path, *given: AccessKey) -> None:
    file = access_keys.write(directory / f"{node.port}-{node.place.host}", *given)
    node.environment["SQUORUM_ROOT_CREDENTIALS_FILE"] = str(file)
    node.use_cluster_secret()


def test_seeds_with_different_keys_found_nothing(make_cluster, tmp_path):
    cluster = make_cluster()
    for node in cluster.nodes:
        found_with(node, tmp_path, ROOT)
    found_with(cluster.nodes[2], tmp_path, AccessKey(ROOT.id, "y" * 40))
    cluster.spawn()
    for node in cluster.nodes:
        node.wait_for_log("and this node have different root credentials")
    assert not any(node.is_ready() for node in cluster.nodes)
    # Once they are the same, they do.
    cluster.kill(2)
    found_with(cluster.nodes[2], tmp_path, ROOT)
    cluster.nodes[2].spawn()
    for node in cluster.nodes:
        node.wait_until_ready()


@pytest.mark.parametrize("text", [None, "", f"[a]\naws_access_key_id={ROOT.id}\n", "short"])
def test_no_node_starts_with_a_file_of_no_use(make_node, tmp_path, text):
    """RustFS CVE-2025-68926, CVE-2026-45039: without a secret there was a default one."""
    node = make_node()
    file = tmp_path / "keys"
    if text == "short":
        access_keys.write(file, AccessKey(ROOT.id, "x" * 15))
    elif text is not None:
        file.touch(0o600)
        file.write_text(text)
    node.environment["SQUORUM_ROOT_CREDENTIALS_FILE"] = str(file)
    assert f"cannot use --root-credentials-file {file}" in refusal(node)
