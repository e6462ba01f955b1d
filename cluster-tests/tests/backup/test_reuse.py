"""No command relies on a stored chunk that it has not read."""

import pytest

from squorum_tests.backup import backlog
from squorum_tests.backup.contents import connect, new_queue
from squorum_tests.backup.services import GCS, error
from squorum_tests.variants import long_variant


def largest_key(bucket) -> str:
    """Returns the key of a chunk that contains messages."""
    return max(bucket.keys("chunks"), key=lambda it: len(bucket.s3.objects[it].body))


def flipped(content: bytes) -> bytes:
    return content[:-1] + bytes([content[-1] ^ 1])


def damage(bucket, key: str, kind: str) -> None:
    body = bucket.s3.objects[key].body
    match kind:
        case "flipped":
            bucket.s3.put(key, flipped(body))
        case "truncated":
            bucket.s3.put(key, body[:-1])
        case _:
            bucket.s3.archive(key, kind)


def test_a_backup_replaces_a_damaged_file(repository, ten_messages):
    old = repository.create_id(ten_messages)
    chunk = max(repository.chunks(), key=lambda it: it.stat().st_size)
    chunk.write_bytes(flipped(chunk.read_bytes()))
    created = repository.create(ten_messages)
    assert repository.verify() == [old, created["backup"]["id"]]
    assert created["replaced_chunks"] == 1
    again = repository.create(ten_messages)
    assert again["replaced_chunks"] == 0
    assert again["written_bytes"] < backlog.BODY_BYTES


@pytest.mark.parametrize(
    "kind", [long_variant("flipped"), long_variant("truncated"), "GLACIER", "INTELLIGENT_TIERING"]
)
def test_a_backup_replaces_an_unusable_object_under_object_lock(bucket, ten_messages, kind):
    bucket.s3.retention_seconds = 3600
    old = bucket.create_id(ten_messages)
    damage(bucket, largest_key(bucket), kind)
    assert [old, bucket.create_id(ten_messages)] == bucket.verify()


def test_an_archived_chunk_is_replaced_while_it_is_temporarily_readable(bucket, ten_messages):
    bucket.create(ten_messages)
    bucket.s3.objects[key := largest_key(bucket)].storage_class = "DEEP_ARCHIVE"
    bucket.create(ten_messages)
    assert bucket.s3.objects[key].storage_class == "STANDARD"


@pytest.mark.parametrize("obstacle", ["retention", "permission"])
def test_a_backup_fails_if_a_chunk_stays_unusable(bucket_of, ten_messages, obstacle):
    bucket = bucket_of(GCS)
    old, key = bucket.create_id(ten_messages), largest_key(bucket)

    def deny_reading(request):
        is_denied = request.method == "GET" and request.path.endswith(key[-64:])
        return error(403, "AccessDenied") if is_denied else bucket.s3.serve(request)

    if obstacle == "retention":
        bucket.s3.retention_seconds = 3600
        damage(bucket, key, "flipped")
    else:
        bucket.s3.handle = deny_reading
    message = bucket.fail("create", node=ten_messages)
    assert key in message
    assert ("back up to a new target" if obstacle == "retention" else "AccessDenied") in message
    assert bucket.ids() == [old]


def test_a_restore_finds_an_unusable_chunk_before_it_changes_the_cluster(
    bucket, ten_messages, start_node
):
    bucket.create(ten_messages)
    own, key = new_queue(target := start_node(), "own"), largest_key(bucket)
    intact = bucket.s3.objects[key].body
    for kind in ("flipped", "truncated", "GLACIER"):
        damage(bucket, key, kind)
        message = bucket.fail("restore", node=target)
        assert connect(target).list_queues()["QueueUrls"] == [own.url]
        assert key in message
        assert "has not been changed" in message
        bucket.s3.put(key, intact)
    bucket.restore(target)
    backlog.consume(target, range(10))
