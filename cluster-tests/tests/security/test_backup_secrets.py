"""A backup reveals secrets only to a caller who has the permission `squorum:BackupSecrets`."""

import json

import pytest

from squorum_tests.backup.contents import connect
from squorum_tests.backup.repository import Repository
from squorum_tests.nodes import keys
from squorum_tests.nodes.commands import run_as_user
from squorum_tests.nodes.node import Node
from squorum_tests.sqs.access_keys import ROOT, AccessKey
from squorum_tests.sqs.identities import new_user, printed_key
from squorum_tests.sqs.policies import allow
from squorum_tests.sqs.signatures import call_admin
from squorum_tests.waiting import wait_for

REMEDIES = ("--master-key-file", "squorum:BackupSecrets")


def add_user(node: Node, *arguments: str):
    urls = {
        "AWS_ENDPOINT_URL": node.endpoint,
        "SQUORUM_ADMIN": f"http://127.0.0.1:{node.admin_port}",
    }
    command = ("user", "add", *arguments, "-o", "json")
    return run_as_user(node.directory, *command, **urls, **ROOT.environment)


def backups_of(added, path) -> Repository:
    assert added.returncode == 0, added.stderr
    return backups_with(printed_key(json.loads(added.stdout)), path)


def backups_with(key: AccessKey, path) -> Repository:
    no_owner_token = {"SQUORUM_DATA_DIR": str(path / "absent")}
    return Repository(path, path.parent, **no_owner_token, **key.environment)


def begin(node: Node) -> dict[str, str] | None:
    """Begins a backup as the root user, and returns the parameters for its metadata."""
    answer = call_admin(ROOT, node, "/backup", {"step": "begin", "max_pause_ms": 3000})
    if answer.status == 503:
        return None
    begun = json.loads(answer.body)
    return {"snapshot": begun["snapshot"], "node": begun["groups"][0]["node"], "group": "0"}


def test_without_a_master_key_a_backup_needs_the_permission(start_node, tmp_path):
    node = start_node(Node.found_closed)
    refused, iam = add_user(node, "job", "--backup"), connect(node, "iam")
    assert refused.returncode == 1
    assert all(it in refused.stderr for it in (*REMEDIES, "--read-secrets"))
    assert iam.list_users()["Users"] == []

    # These include the policies that version 0.4.0 stored for --backup and --on-call.
    key = new_user(iam, "job", allow(["squorum:Backup", "squorum:Get*", "iam:Get*", "sns:Get*"]))
    error = backups_with(key, tmp_path / "refused").fail("create", node=node)
    assert all(it in error for it in REMEDIES)
    place = wait_for(lambda: begin(node))
    for path in ("/backup/chunks", "/backup/chunk"):
        assert [call_admin(it, node, path, **place).status for it in (key, ROOT)] == [403, 200]

    trusted = add_user(node, "trusted", "--backup", "--read-secrets")
    backups_of(trusted, tmp_path / "trusted").create(node)
    Repository(tmp_path / "owner", tmp_path).create(node)


@pytest.mark.long("restarts three nodes")
def test_a_snapshot_from_before_the_master_key_stays_hidden(start_cluster, tmp_path):
    """A cluster starts to encrypt once its last node has the key, so another can hold a snapshot."""
    cluster = start_cluster(3, Node.found_closed)
    key = new_user(connect(cluster.nodes[0], "iam"), "job", allow("squorum:Backup"))

    def add_master_key(node: Node) -> None:
        assert node.stop() == 0
        keys.use_master_keys(node, "one")
        node.start()
        cluster.wait_until_well()

    for node in cluster.nodes[:2]:
        add_master_key(node)
    first, last = cluster.nodes[0], cluster.nodes[2]
    assert REMEDIES[1] in backups_with(key, tmp_path / "early").fail("create", node=first)
    assert add_user(first, "early", "--backup").returncode == 1

    assert last.stop() == 0
    place = wait_for(lambda: begin(first))
    keys.use_master_keys(last, "one")
    last.start()
    keys.wait_until_sealed(first, "one")
    chunks = json.loads(call_admin(key, first, "/backup/chunks", **place).body)
    starts = [it["start"] for it in chunks["chunks"]]
    while chunks["next"]:
        chunks = json.loads(
            call_admin(key, first, "/backup/chunks", **place, start=chunks["next"]).body
        )
        starts += [it["start"] for it in chunks["chunks"]]
    for caller, is_revealed in ((ROOT, True), (key, False)):
        bodies = [
            call_admin(caller, first, "/backup/chunk", **place, start=it).body for it in starts
        ]
        assert any(ROOT.secret.encode() in it for it in bodies) == is_revealed

    cluster.wait_until_well()
    backups_of(add_user(first, "late", "--backup"), tmp_path / "late").create(first)
    assert keys.files_with(tmp_path / "late", ROOT.secret.encode()) == []
