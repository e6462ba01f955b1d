"""Backups survive the faults of an S3 service and of the network in front of it."""

import dataclasses
import threading
import time

import pytest

from squorum_tests.backup.bucket import PREFIX
from squorum_tests.backup.seaweedfs import KEY
from squorum_tests.backup.services import S3, Response, error, web_page
from squorum_tests.variants import long_variant

UNANSWERED = Response(200, delivery="unanswered")
UNUSED_CHUNK = f"{PREFIX}/chunks/00/{'0' * 64}"
MINUTE = 60
WAITING = "locked by a running"


def is_listing(request, folder):
    return request.query.get("prefix") == f"{PREFIX}/{folder}/"


def once(bucket, is_wanted, respond):
    """Lets `respond` handle the first wanted request. Returns a list that then holds that request."""
    found, lock = [], threading.Lock()

    def handle(request):
        with lock:
            if is_first := not found and is_wanted(request):
                found.append(request)
        return respond(request) if is_first else bucket.s3.serve(request)

    bucket.s3.handle = handle
    return found


def test_an_unanswered_write_of_a_lock_is_repeated_in_time(bucket):
    bucket.s3.put(UNUSED_CHUNK)
    unanswered = once(bucket, lambda it: it.matches("PUT", "locks"), lambda _: UNANSWERED)
    assert bucket.prune()["deleted_chunks"] == 1
    assert unanswered


@pytest.mark.long("waits for a renewal and for its timeout")
@pytest.mark.parametrize("count", [1, 3])
def test_unanswered_renewals_do_not_lose_the_lock(bucket, ten_messages, count):
    writes, renewed = [], threading.Event()

    def handle(request):
        if request.matches("PUT", "locks"):
            writes.append(request)
            if 1 < len(writes) <= 1 + count:
                return UNANSWERED
            if len(writes) > 1:
                renewed.set()
        elif request.matches("PUT", "chunks"):
            renewed.wait(2 * MINUTE)
        return bucket.s3.serve(request)

    bucket.s3.handle = handle
    assert [bucket.create_id(ten_messages)] == bucket.verify()
    assert renewed.is_set()


@pytest.mark.long("outlasts a lock's validity")
def test_a_deletion_is_not_retried_after_the_lock_is_lost(bucket):
    deletions = []
    bucket.s3.put(UNUSED_CHUNK)

    def handle(request):
        if request.matches("DELETE", "chunks"):
            deletions.append(time.monotonic())
            return error(503, "SlowDown", headers={"Retry-After": "8"})
        is_renewal = request.matches("PUT", "locks") and deletions
        return error(503, "SlowDown") if is_renewal else bucket.s3.serve(request)

    bucket.s3.handle = handle
    assert "could not be renewed" in bucket.fail("prune")
    assert deletions[-1] - deletions[0] < MINUTE


@pytest.mark.parametrize(
    "refusal",
    [error(400, "ExpiredToken"), long_variant(error(403, "InvalidAccessKeyId"))],
)
def test_credentials_are_loaded_again_when_they_stop_working(bucket, ten_messages, refusal):
    del bucket.environment["SQUORUM_S3_ACCESS_KEY_ID"]
    del bucket.environment["SQUORUM_S3_SECRET_ACCESS_KEY"]
    file, tokens = bucket.home / "credentials", []
    bucket.environment["AWS_SHARED_CREDENTIALS_FILE"] = str(file)

    def issue(token):
        text = f"aws_access_key_id = {KEY.id}\naws_secret_access_key = {KEY.secret}\n"
        (new := file.with_suffix(".new")).write_text(
            f"[default]\n{text}aws_session_token = {token}\n"
        )
        new.rename(file)
        tokens.append(token)

    def handle(request):
        if request.headers["x-amz-security-token"] != tokens[-1]:
            return refusal
        if is_listing(request, "locks"):
            issue("second")
        return bucket.s3.serve(request)

    issue("first")
    bucket.s3.handle = handle
    assert [bucket.create_id(ten_messages)] == bucket.verify()
    assert tokens == ["first", "second"]


@pytest.mark.long("waits for the retries")
def test_a_token_that_stays_expired_is_reported(bucket):
    started_at = time.monotonic()
    bucket.s3.handle = lambda _request: error(400, "ExpiredToken")
    assert "ExpiredToken" in bucket.fail("list")
    assert time.monotonic() - started_at < MINUTE / 2


@pytest.mark.parametrize("minutes", [20, -20])
def test_the_clock_of_the_service_may_be_wrong(bucket, ten_messages, minutes):
    bucket.s3.clock_offset_seconds = minutes * MINUTE
    old, new = bucket.create_id(ten_messages), bucket.create_id(ten_messages)
    bucket.s3.put(f"{PREFIX}/locks/create-0123456789abcdef")
    with bucket.running("prune", "--keep", "1") as prune:
        assert WAITING in prune.stderr.readline()
        assert bucket.ids() == [old, new]
        bucket.s3.age(130)
        assert prune.wait(100) == 0
    assert bucket.verify() == [new]


def test_the_clock_of_the_service_may_jump(bucket, ten_messages):

    def handle(request):
        if request.matches("PUT", "locks"):
            bucket.s3.clock_offset_seconds = 20 * MINUTE
        elif request.matches("PUT", "backups"):
            bucket.s3.clock_offset_seconds = 0
        return bucket.s3.serve(request)

    bucket.s3.handle = handle
    assert [bucket.create_id(ten_messages)] == bucket.verify()


@pytest.mark.parametrize(
    ("options", "headers"),
    [
        (("--s3-encryption", "AES256"), {"": "AES256"}),
        (("--s3-kms-key", "alias/a"), {"": "aws:kms", "-aws-kms-key-id": "alias/a"}),
        long_variant(("--s3-encryption", "aws:kms:dsse"), {"": "aws:kms:dsse"}),
    ],
)
def test_a_bucket_can_require_encryption(bucket, ten_messages, options, headers):
    required = {f"x-amz-server-side-encryption{end}": it for end, it in headers.items()}
    bucket.s3.required_headers = required
    assert "--s3-encryption" in bucket.fail("create", node=ten_messages)
    assert [bucket.create_id(ten_messages, *options)] == bucket.verify()
    bucket.prune(*options)


def test_a_kms_key_needs_encryption_with_the_kms(bucket_of):
    options = ("--s3-encryption", "AES256", "--s3-kms-key", "alias/a")
    assert "cannot be combined" in bucket_of(S3).fail("list", *options)


@pytest.mark.parametrize("method", ["GET", "PUT", "DELETE"])
@pytest.mark.parametrize("response", [error(200, "InternalError"), long_variant(web_page(200))])
def test_the_status_200_alone_is_not_a_success(bucket, ten_messages, method, response):
    bucket.s3.put(UNUSED_CHUNK)
    found = once(bucket, lambda it: it.matches(method, "chunks"), lambda _: response)
    assert [bucket.create_id(ten_messages)] == bucket.verify()
    bucket.prune()
    assert UNUSED_CHUNK not in bucket.keys("chunks")
    assert found


@pytest.mark.parametrize(
    ("subject", "delivery"),
    [
        ("listing", "cut off without a length"),
        ("chunk", "cut off"),
        long_variant("listing", "cut off"),
        long_variant("chunk", "stalled"),
    ],
)
def test_an_incomplete_response_is_requested_again(bucket, ten_messages, subject, delivery):
    created = bucket.create_id(ten_messages)
    found = once(
        bucket,
        lambda it: it.matches("GET", "chunks") if subject == "chunk" else is_listing(it, "backups"),
        lambda request: dataclasses.replace(bucket.s3.serve(request), delivery=delivery),
    )
    assert bucket.verify() == [created]
    assert found


def test_a_character_that_xml_prohibits_does_not_end_a_listing(bucket, ten_messages):
    created = bucket.create_id(ten_messages)
    bucket.s3.put(f"{PREFIX}/backups/\x07")

    def handle(request):
        response = bucket.s3.serve(request)
        if "prefix" not in request.query:
            return response
        return dataclasses.replace(response, body=response.body.replace(b"&#x7;", b"\x07\xe9"))

    bucket.s3.handle = handle
    assert bucket.ids() == [created]


def test_a_listing_that_repeats_a_page_is_an_error(bucket):
    pages = []
    for number in range(20):
        bucket.s3.put(f"{PREFIX}/backups/{number}")

    def repeat_the_first_page(request):
        pages.append(pages[0] if pages else bucket.s3.serve(request))
        return pages[-1] if len(pages) < 10 else error(403, "AccessDenied")

    bucket.s3.handle = repeat_the_first_page
    assert "does not end" in bucket.fail("list")


@pytest.mark.long("waits for the service")
def test_a_backup_outlasts_a_restart_of_the_service(bucket, ten_messages):
    stopped_at = []

    def handle(request):
        if request.matches("PUT", "chunks"):
            stopped_at.append(time.monotonic())
        is_down = stopped_at and time.monotonic() < stopped_at[0] + 15
        return None if is_down else bucket.s3.serve(request)

    bucket.s3.handle = handle
    assert [bucket.create_id(ten_messages)] == bucket.verify()
