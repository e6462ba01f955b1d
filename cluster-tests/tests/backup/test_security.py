"""Authentication and encryption, when the original and the new cluster are configured differently."""

import pytest

from squorum_tests.backup import contents
from squorum_tests.backup.contents import connect, new_queue, queue_of
from squorum_tests.backup.kms import StrictKms
from squorum_tests.backup.repository import Repository
from squorum_tests.faults.admin_proxy import admin_proxy
from squorum_tests.nodes import keys
from squorum_tests.sqs.access_keys import ANY, ROOT
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.policies import allow
from squorum_tests.sqs.queue import code_of
from squorum_tests.variants import long_variant
from squorum_tests.waiting import wait_for

SECRET_BODY = "sent after the restore"


def master_keys(*ids):
    return lambda node: keys.use_master_keys(node, *ids)


def test_a_backup_needs_its_master_key_even_after_a_rotation(start_node, repository):
    source = start_node(master_keys("old"))
    keys.wait_until_sealed(source, "old")
    new_queue(source, "jobs").send("restored")
    (name,) = repository.create(source)["backup"]["master_keys"]
    assert name.startswith("old/")
    assert repository.succeed("list")["backups"][0]["master_keys"] == [name]

    def same_id(node):
        keys.use_master_keys(node, "old").write_text(f"old:{'A' * 43}=\n")

    for setup in ([], [master_keys("new")], [same_id]):
        target = start_node(*setup)
        assert f"encrypted with the master key {name}" in repository.fail("restore", node=target)
        new_queue(target, "usable").send()
        target.kill()
    repository.restore(target := start_node(master_keys("new", "old")))
    assert queue_of(target, "jobs").bodies(wait=20) == ["restored"]


def test_a_backup_needs_its_kms(start_node, repository):
    with StrictKms() as kms, StrictKms() as other:
        keys.wait_until_sealed(source := start_node(kms.configure), "kms-1")
        repository.create(source)
        assert "protected by a KMS" in repository.fail("restore", node=start_node())
        error = repository.fail("restore", node=start_node(other.configure))
        assert "the KMS cannot decrypt the backup's master key kms-1" in error


@pytest.mark.long("test_under_load.py covers one restore with a KMS")
def test_a_restored_cluster_can_be_backed_up_and_restored(
    start_node, secured, function, repository
):
    """Each cluster has its own ID, but the KMS accepts only the ID that a key was created with."""
    with StrictKms() as kms:
        node = start_node(secured, kms.configure)
        keys.wait_until_sealed(node, "kms-1")
        filled = contents.fill(node)
        new_queue(node, "keyed.fifo", KmsMasterKeyId="own")
        for generation in "12":
            queue_of(node, "keyed.fifo").send(generation, group="g", id=generation)
            backup = repository.create(node)["backup"]
            node.kill()
            node = start_node(secured, kms.configure)
            keys.wait_until_sealed(node, "kms-1")
            assert repository.restore(node, "--id", backup["id"])["backup"] == backup
        assert len(repository.verify()) == 2
        assert queue_of(node, "keyed.fifo").bodies(wait=5) == ["1", "2"]
        contents.check(node, filled, function)


@pytest.mark.parametrize("encryption", [long_variant("file"), "kms"])
def test_an_unencrypted_backup_is_restored_into_an_encrypted_cluster(
    start_node, secured, repository, encryption
):
    """The backup turns encryption off for a moment, during which sends must be rejected."""
    new_queue(source := start_node(secured), "jobs").send("restored")
    repository.create(source)
    with StrictKms() as kms:
        setup, key = (kms.configure, "kms-1") if encryption == "kms" else (master_keys("a"), "a")
        keys.wait_until_sealed(target := start_node(secured, setup), key)
        jobs = queue_of(target, "jobs")

        def send_at_once(step):
            if '"finish"' in step:
                wait_for(lambda: code_of(lambda: jobs.send(SECRET_BODY)) is None)
            return True

        with admin_proxy(target, send_at_once) as url:
            repository.restore(target, "--admin", url)
        keys.wait_until_sealed(target, key)
        target.kill()
        assert keys.files_with(target.data_dir, SECRET_BODY.encode()) == []
        target.start()
        assert sorted(queue_of(target, "jobs").all_bodies()) == [
            "restored",
            SECRET_BODY,
        ]


def test_keys_are_rotated_after_a_restore(start_node, secured, repository):
    """The first rotation replaces the KMS key that is bound to the original cluster's ID."""
    with StrictKms() as kms:
        keys.wait_until_sealed(source := start_node(secured, kms.configure), "kms-1")
        new_queue(source, "jobs").send("restored")
        repository.create(source)
        repository.restore(target := start_node(secured, lambda it: kms.configure(it, "other")))
        keys.wait_until_sealed(target, "kms-2")
        keys.rotate(target, *keys.SIGNING_KEYS)
        assert keys.run_keys(target, "rotate").returncode == 0
        queue_of(target, "jobs").send("new")
        target.kill()
        target.start()
        assert sorted(queue_of(target, "jobs").all_bodies()) == ["new", "restored"]


def test_access_keys_authorize_the_commands(start_node, secured, repository):
    """The last step of the restore deletes the user who runs it."""

    def as_user(node, name, action):
        key = new_user(connect(node, "iam"), name, allow(action))
        no_owner_token = {"SQUORUM_DATA_DIR": str(repository.home / "absent")}
        return Repository(repository.path, repository.home, **no_owner_token, **key.environment)

    source, target = start_node(secured), start_node(secured)
    new_queue(source, "jobs").send("restored")
    assert "squorum:Backup" in as_user(source, "wrong", "squorum:Restore").fail(
        "create", node=source
    )
    both = ["squorum:Backup", "squorum:BackupSecrets"]
    assert as_user(source, "right", both).create(source)["warning"] is None
    assert "squorum:Restore" in as_user(target, "a", "squorum:Backup").fail("restore", node=target)
    restored = as_user(target, "b", "squorum:Restore").restore(target)
    assert {key["user"] for key in restored["access_keys"]} == {None, "right", "wrong"}
    assert queue_of(target, "jobs").bodies(wait=20) == ["restored"]


def test_the_backup_determines_whether_authentication_is_enabled(start_node, secured, repository):
    def consenting(node):
        node.environment["SQUORUM_ALLOW_UNAUTHENTICATED"] = "true"

    for source, target, code in (
        (start_node(secured), start_node(), "InvalidClientTokenId"),
        (start_node(), start_node(secured, consenting), None),
    ):
        new_queue(source, "jobs").send("restored")
        chosen = ("--id", repository.create_id(source))
        if code is None:
            assert "--disable-authentication" in repository.fail("restore", *chosen, node=target)
            assert code_of(connect(target, "sqs", ANY).list_queues) == "InvalidClientTokenId"
        repository.restore(target, *chosen, "--disable-authentication")
        assert code_of(connect(target, "sqs", ANY).list_queues) == code
        target.kill()
        target.start()
        assert code_of(connect(target, "sqs", ANY).list_queues) == code
        assert queue_of(target, "jobs", ROOT).bodies(wait=20) == ["restored"]
