"""Backups in a bucket of a real S3 server."""

import subprocess

import pytest

from squorum_tests.backup import backlog, seaweedfs
from squorum_tests.backup.repository import Repository
from squorum_tests.backup.seaweedfs import BUCKET, KEY
from squorum_tests.nodes.node import binary
from squorum_tests.programs.documents import blocks

pytestmark = pytest.mark.skipif(
    not seaweedfs.PROGRAM.exists(), reason="run scripts/install-seaweedfs"
)


@pytest.fixture(scope="module")
def s3(tmp_path_factory):
    with seaweedfs.running(tmp_path_factory.mktemp("seaweedfs")) as client:
        yield client


@pytest.fixture
def bucket(s3, tmp_path):
    def make(path, key_id=KEY.id, secret=KEY.secret, prefix="SQUORUM_S3"):
        credentials = {f"{prefix}_ACCESS_KEY_ID": key_id, f"{prefix}_SECRET_ACCESS_KEY": secret}
        endpoint = s3.meta.endpoint_url
        return Repository(f"s3://{path}", tmp_path, SQUORUM_S3_ENDPOINT=endpoint, **credentials)

    return make


def objects(s3, prefix):
    listed = s3.list_objects_v2(Bucket=BUCKET, Prefix=prefix).get("Contents", [])
    return {it["Key"]: it["Size"] for it in listed}


def test_create_verify_prune_and_restore(s3, bucket, start_node):
    # The prefix has characters that must be encoded in a signed request.
    repository, neighbor = bucket(f"{BUCKET}/site a/prod+1"), bucket(f"{BUCKET}/site a/prod+10")
    backlog.send(source := start_node(), range(60))
    first = repository.create(source)
    second = repository.create(source)
    assert second["written_bytes"] < first["written_bytes"] / 20
    backlog.consume(source, range(60))
    backlog.send(source, range(60, 100))
    neighbor.create(source)
    newest = repository.create(source)["backup"]["id"]
    assert repository.verify() == [first["backup"]["id"], second["backup"]["id"], newest]

    before = sum(objects(s3, "site a/prod+1/chunks/").values())
    freed = repository.prune("--keep", "1")["freed_bytes"]
    assert freed > 60 * backlog.BODY_BYTES
    assert sum(objects(s3, "site a/prod+1/chunks/").values()) == before - freed
    assert objects(s3, "site a/prod+1/locks/") == {}
    assert (repository.verify(), len(neighbor.verify())) == ([newest], 1)
    repository.restore(target := start_node())
    backlog.consume(target, range(60, 100))


def test_salvage_with_standard_aws_credentials(bucket, start_node):
    repository = bucket(f"{BUCKET}/salvaged", prefix="AWS")
    backlog.send(source := start_node(), range(10))
    source.kill()
    repository.salvage(source.data_dir)
    repository.restore(target := start_node())
    backlog.consume(target, range(10))


def test_damaged_and_missing_objects_are_named(s3, bucket, ten_messages):
    repository = bucket(f"{BUCKET}/damaged")
    repository.create(ten_messages)
    key, length = max(objects(s3, "damaged/chunks/").items(), key=lambda it: it[1])
    s3.put_object(Bucket=BUCKET, Key=key, Body=bytes(length))
    assert f"s3://{BUCKET}/{key}: its contents do not match" in repository.fail("verify")
    s3.delete_object(Bucket=BUCKET, Key=key)
    assert f"s3://{BUCKET}/{key} is missing" in repository.fail("verify")


def test_wrong_settings_fail_clearly(s3, bucket, ten_messages):
    for repository, code in (
        (bucket(f"{BUCKET}/denied", secret="not-the-secret"), "SignatureDoesNotMatch"),
        (bucket(f"{BUCKET}/denied", key_id="unknown"), "InvalidAccessKeyId"),
    ):
        for command in ("create", "list", "verify", "prune", "restore"):
            error = repository.fail(command, node=ten_messages)
            assert code in error
            assert repository.location in error
            assert repository.environment["SQUORUM_S3_SECRET_ACCESS_KEY"] not in error
    assert objects(s3, "denied") == {}
    assert "NoSuchBucket" in bucket("absent/prefix").fail("list")


@pytest.mark.documented("export SQUORUM_S3_", "squorum backup create s3:")
def test_the_commands_in_the_manual(s3, bucket, start_node, tmp_path):
    (script,) = [it for it in blocks("docs/operate/backups.md", "sh") if "s3://" in it]
    # The script must never run against any server but the test's own.
    assert "SQUORUM_S3_ENDPOINT=https://s3.example.com\n" in script
    script = script.replace("https://s3.example.com", s3.meta.endpoint_url)
    backlog.send(source := start_node(), range(10))
    (tmp_path / "squorum").symlink_to(binary("squorum", "SQUORUM_BINARY"))
    environment = {
        "PATH": f"{tmp_path}:/usr/bin:/bin",
        "HOME": str(tmp_path),
        "AWS_EC2_METADATA_DISABLED": "true",
        "SQUORUM_ADMIN": f"http://{source.place.host}:{source.admin_port}",
    }
    subprocess.run(["bash", "-euc", script], cwd=tmp_path, env=environment, check=True, timeout=200)
    bucket(f"{BUCKET}/squorum").restore(target := start_node())
    backlog.consume(target, range(10))
