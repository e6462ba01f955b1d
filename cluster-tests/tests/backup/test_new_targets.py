"""Once a cluster has a backup, a target without backups needs `--new-target`."""

from squorum_tests.backup.contents import connect
from squorum_tests.backup.repository import Directory, Repository
from squorum_tests.backup.services import S3
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.policies import allow


def assert_refused(target, node) -> None:
    target.may_be_new = False
    message = target.fail("create", node=node)
    assert f"{target.location} contains no backups" in message
    assert "--new-target" in message


def test_only_the_first_backup_of_a_cluster_creates_a_target_by_itself(
    start_node, repository, bucket_of, tmp_path
):
    repository.may_be_new, node = False, start_node()
    first, second = (repository.run("create", node=node) for _ in range(2))
    assert (first.returncode, f"{repository.location} contains no" in first.stderr) == (0, True)
    assert (second.returncode, second.stderr) == (0, "")
    repository.create(node, "--existing")

    (mount_point := tmp_path / "mount").mkdir()
    for target in (Directory(mount_point), Directory(mount_point / "squorum")):
        assert_refused(target, node)
    assert list(mount_point.iterdir()) == []
    assert_refused(bucket := bucket_of(S3), node)
    assert bucket.s3.keys("") == set()

    created = target.run("create", "--new-target", node=node)
    assert (created.returncode, created.stderr) == (0, "")
    target.create(node)
    assert len(target.verify()) == 2


def test_a_restored_cluster_has_a_backup(start_node, repository, tmp_path):
    repository.create(start_node())
    repository.restore(restored := start_node())
    assert_refused(Directory(tmp_path / "mistyped"), restored)
    repository.may_be_new = False
    repository.create(restored)


def test_the_check_needs_only_the_permissions_for_backups(start_node, secured, tmp_path):
    key = new_user(connect(node := start_node(secured), "iam"), "job", allow("squorum:Backup*"))
    environment = {"SQUORUM_DATA_DIR": str(tmp_path / "absent"), **key.environment}
    first, second = (Repository(tmp_path / it, tmp_path, **environment) for it in ("one", "two"))
    first.may_be_new = False
    first.create(node)
    assert_refused(second, node)
