"""Backups work with the addressing, the operations and the errors of each storage service."""

import dataclasses
import json
import time

import pytest

from squorum_tests.backup import backlog
from squorum_tests.backup.bucket import PREFIX
from squorum_tests.backup.services import GCS, MINIO, OSS, R2, S3, SERVICES, error, web_page
from squorum_tests.variants import long_variant


def each(*services):
    return pytest.mark.parametrize("service", services, ids=lambda it: it.name)


def assert_works(bucket, node):
    """Runs the commands of a scheduled backup, which send every kind of request."""
    old = bucket.create_id(node)
    bucket.s3.put(unused := f"{PREFIX}/chunks/00/{'0' * 64}")
    new = bucket.create_id(node)
    assert bucket.keys("locks") == set()
    pruned = bucket.prune("--keep", "1")
    assert pruned["deleted"] == [old]
    assert unused not in bucket.keys("chunks")
    assert (bucket.verify(), bucket.keys("locks")) == ([new], set())
    return pruned


@each(S3, GCS, OSS, long_variant(R2), long_variant(MINIO))
def test_backups_are_created_pruned_and_verified(bucket_of, ten_messages, service):
    pruned = assert_works(bucket_of(service), ten_messages)
    assert (pruned["is_versioned"], pruned["retained"], pruned["retained_chunks"]) == (False, [], 0)


@pytest.mark.parametrize(
    ("path", "ending", "is_virtual"),
    [
        ("/storage/v1/s3", "", False),
        long_variant("/storage/v1/s3", "/", True),
        long_variant("", "/", False),
    ],
)
def test_an_endpoint_can_have_a_path(bucket_of, ten_messages, path, ending, is_virtual):
    bucket = bucket_of(OSS if is_virtual else MINIO, path)
    bucket.environment["SQUORUM_S3_ENDPOINT"] += ending
    assert_works(bucket, ten_messages)


def test_the_addressing_style_is_also_a_flag(bucket_of, ten_messages, start_node):
    bucket = bucket_of(OSS)
    flag = ("--s3-addressing-style", bucket.environment.pop("SQUORUM_S3_ADDRESSING_STYLE"))
    bucket.create(ten_messages, *flag)
    bucket.restore(target := start_node(), *flag)
    backlog.consume(target, range(10))


@pytest.mark.parametrize("code", ["SecondLevelDomainForbidden", "PathStyleDomainForbidden"])
def test_a_rejected_path_style_names_the_setting(bucket_of, ten_messages, code):
    bucket = bucket_of(dataclasses.replace(OSS, path_style=error(403, code)), is_virtual=False)
    for command in ("create", "list"):
        message = bucket.fail(command, node=ten_messages)
        assert code in message
        assert "--s3-addressing-style" in message
        assert "lock" not in message


def test_an_ip_address_cannot_have_a_bucket_in_front_of_it(bucket_of):
    bucket = bucket_of(OSS)
    bucket.environment["SQUORUM_S3_ENDPOINT"] = f"http://127.0.0.1:{bucket.s3.port}"
    assert "--s3-addressing-style" in bucket.fail("list")


@each(S3, R2, MINIO)
def test_a_wrong_region_names_the_right_one(bucket_of, service):
    bucket = bucket_of(service)
    bucket.environment["SQUORUM_S3_REGION"] = "us-west-2"
    message = bucket.fail("list")
    assert service.region in message
    assert "&apos;" not in message


def test_a_missing_bucket_is_not_an_empty_target(bucket, ten_messages):
    bucket.location = "s3://absent/prefix"
    message = bucket.fail("create", node=ten_messages)
    assert "NoSuchBucket" in message
    assert "lock" not in message


def test_a_web_page_is_not_an_empty_target(bucket_of):
    """MinIO's console, on the port next to its S3 port, serves a page at every path."""
    bucket = bucket_of(MINIO)
    bucket.s3.handle = lambda _request: web_page(200)
    assert bucket.location in bucket.fail("list")


@pytest.mark.parametrize(("status", "code"), [(403, "AccessDenied"), (501, "NotImplemented")])
def test_a_permanent_error_is_reported_at_once(bucket_of, status, code):
    bucket, requests = bucket_of(GCS), []
    refusal = error(status, code, "A summary.", Details="The cause.")
    bucket.s3.handle = lambda request: requests.append(request) or refusal
    message = bucket.fail("list")
    assert len(requests) == 1
    assert all(part in message for part in (bucket.location, code, "A summary", "The cause"))


@each(*SERVICES)
def test_temporary_errors_are_retried(bucket_of, ten_messages, service):
    bucket, pending, failed = bucket_of(service), list(service.temporary_errors), set()

    def fail_each_request_once(request):
        identity = (request.method, request.path, request.query.get("prefix"))
        if not pending or identity in failed:
            return bucket.s3.serve(request)
        failed.add(identity)
        return pending.pop()

    bucket.s3.handle = fail_each_request_once
    assert [bucket.create_id(ten_messages)] == bucket.verify()
    assert pending == []


@pytest.mark.parametrize("method", [long_variant("GET"), long_variant("PUT"), "DELETE"])
def test_a_request_is_repeated_if_its_response_is_lost(bucket_of, ten_messages, method):
    """The repeated DELETE finds no object, which Google Cloud Storage reports as an error."""
    bucket, lost = bucket_of(GCS), []

    def lose_one_response(request):
        response = bucket.s3.serve(request)
        if request.method == method and request.path.endswith(".manifest") and not lost:
            return lost.append(request)
        return response

    bucket.s3.handle = lose_one_response
    assert_works(bucket, ten_messages)
    assert lost


@each(long_variant(S3), OSS)
def test_an_upload_that_was_corrupted_in_transit_is_repeated(bucket_of, ten_messages, service):
    bucket, corrupted = bucket_of(service), []

    def corrupt_one_chunk(request):
        if request.matches("PUT", "chunks") and not corrupted:
            corrupted.append(request)
            request.body = bytes(len(request.body))
        return bucket.s3.serve(request)

    bucket.s3.handle = corrupt_one_chunk
    assert [bucket.create_id(ten_messages)] == bucket.verify()
    assert corrupted


def test_retry_after_is_honored(bucket_of):
    bucket, times = bucket_of(R2), []

    def throttle_once(request):
        times.append(time.monotonic())
        throttled = error(429, "TooManyRequests", headers={"Retry-After": "1"})
        return throttled if len(times) == 1 else bucket.s3.serve(request)

    bucket.s3.handle = throttle_once
    assert bucket.ids() == []
    assert times[1] - times[0] >= 1


@pytest.mark.long("waits for a minute")
def test_retries_end_after_a_minute(bucket):
    started_at = time.monotonic()
    bucket.s3.handle = lambda _request: error(503, "SlowDown")
    assert "SlowDown" in bucket.fail("list")
    assert 30 < time.monotonic() - started_at < 120


def test_credentials_that_cannot_delete_are_reported(bucket, ten_messages):
    old, _ = bucket.create_id(ten_messages), bucket.create_id(ten_messages)

    def deny_deletion(request):
        is_denied = request.method in ("DELETE", "POST")
        return error(403, "AccessDenied") if is_denied else bucket.s3.serve(request)

    bucket.s3.handle = deny_deletion
    created = bucket.run("create", node=ten_messages)
    assert created.returncode == 0, created.stderr
    assert json.loads(created.stdout)["backup"]["id"] in bucket.verify()
    assert "lock" in created.stderr
    assert "AccessDenied" in created.stderr
    bucket.s3.age(130)
    message = bucket.fail("prune", "--keep", "1")
    assert "AccessDenied" in message
    assert old in bucket.ids()
