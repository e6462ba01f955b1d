"""Backups on network file systems, and in a target whose mount is missing."""

import errno
import os

import pytest

from squorum_tests.backup.network_share import on_share
from squorum_tests.backup.services import S3

NO_BACKUPS = "no backups"


def test_salvage_warns_about_a_new_target(repository, start_node):
    (node := start_node()).kill()
    first, second = (repository.run("salvage", node.data_dir) for _ in range(2))
    assert (first.returncode, second.returncode) == (0, 0)
    assert NO_BACKUPS in first.stderr
    assert NO_BACKUPS not in second.stderr


@pytest.mark.parametrize(
    "folders",
    [(), (".",), ("lost+found", "backups/old", "chunks", "locks")],
    ids=["missing", "empty", "no manifest"],
)
def test_existing_refuses_a_directory_without_backups(repository, ten_messages, folders):
    for folder in folders:
        (repository.path / folder).mkdir(parents=True)
    repository.may_be_new = False
    before = {path: path.stat().st_mode for path in repository.home.rglob("*")}
    message = repository.fail("create", "--existing", node=ten_messages)
    assert repository.location in message
    assert "--existing" in message
    assert {path: path.stat().st_mode for path in repository.home.rglob("*")} == before


def test_existing_refuses_a_prefix_without_backups(bucket_of, ten_messages):
    bucket, methods = bucket_of(S3), set()
    bucket.may_be_new = False
    bucket.s3.handle = lambda request: methods.add(request.method) or bucket.s3.serve(request)
    assert "--existing" in bucket.fail("create", "--existing", node=ten_messages)
    assert methods == {"GET"}


def calls(*cases):
    def name(errors):
        return "-".join(f"{call}={errno.errorcode[code]}" for call, code in errors.items())

    return pytest.mark.parametrize("errors", cases, ids=name)


@calls(
    {"directory_sync": errno.EINVAL, "chmod": errno.EPERM},
    {"directory_sync": errno.ENOENT, "chmod": errno.EACCES},
    {"directory_sync": errno.ENOTSUP, "file_sync": errno.ENOTSUP, "chmod": errno.ENOTSUP},
)
def test_calls_that_a_share_does_not_support_are_skipped(repository, ten_messages, errors):
    repository.under = on_share(**errors)
    old, new = repository.create_id(ten_messages), repository.create_id(ten_messages, "--full")
    assert repository.prune("--keep", "1")["deleted"] == [old]
    assert (repository.verify(), repository.locks()) == ([new], [])


@calls({"file_sync": errno.EIO}, {"file_sync": errno.ENOSPC}, {"directory_sync": errno.EIO})
def test_a_failed_sync_fails_the_backup(repository, ten_messages, errors):
    repository.under = on_share(**errors)
    (code,) = errors.values()
    assert os.strerror(code) in repository.fail("create", node=ten_messages)
    assert list(repository.path.glob("backups/*")) == []
