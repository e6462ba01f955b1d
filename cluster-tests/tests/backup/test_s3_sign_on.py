"""The backup commands get their credentials from a profile with single sign-on."""

import hashlib
import json
import shutil

import pytest

from squorum_tests.backup.bucket import Bucket
from squorum_tests.backup.fake_s3 import FakeS3
from squorum_tests.backup.seaweedfs import KEY
from squorum_tests.backup.services import S3
from squorum_tests.machines.http_server import QuietHandler, serving

CONFIG = """\
[default]
sso_session = company
sso_account_id = 111122223333
sso_role_name = backup

[sso-session company]
sso_region = us-east-1
sso_start_url = https://company.test/start
"""
TOKEN = {"accessToken": "signed-in", "expiresAt": "2100-01-01T00:00:00Z"}


@pytest.fixture
def portal():
    """Returns the URL of a stand-in for IAM Identity Center, and the tokens that it has received."""
    tokens = []

    class Handler(QuietHandler):
        def do_GET(self):
            tokens.append(self.headers["x-amz-sso_bearer_token"])
            key = {"accessKeyId": KEY.id, "secretAccessKey": KEY.secret, "sessionToken": "session"}
            body = json.dumps({"roleCredentials": key | {"expiration": 4_102_444_800_000}}).encode()
            self.reply(200, [], body)

    with serving(Handler) as port:
        yield f"http://127.0.0.1:{port}", tokens


@pytest.fixture
def bucket(tmp_path):
    with FakeS3(S3) as s3:
        bucket = Bucket(s3, tmp_path)
        del bucket.environment["SQUORUM_S3_ACCESS_KEY_ID"]
        del bucket.environment["SQUORUM_S3_SECRET_ACCESS_KEY"]
        (cache := bucket.home / ".aws/sso/cache").mkdir(parents=True)
        (cache / f"{hashlib.sha1(b'company').hexdigest()}.json").write_text(json.dumps(TOKEN))
        (bucket.home / ".aws/config").write_text(CONFIG)
        yield bucket


def test_a_profile_with_single_sign_on_is_used(bucket, portal):
    bucket.environment["AWS_ENDPOINT_URL_SSO"], tokens = portal
    assert bucket.ids() == []
    assert tokens == [TOKEN["accessToken"]]


def test_the_token_is_not_sent_to_a_general_endpoint(bucket, portal):
    bucket.environment["AWS_ENDPOINT_URL"], tokens = portal
    assert "refusing to send the single sign-on token" in bucket.fail("list")
    assert tokens == []


def test_a_missing_token_leads_to_the_login_command(bucket, portal):
    bucket.environment["AWS_ENDPOINT_URL_SSO"], _ = portal
    shutil.rmtree(bucket.home / ".aws/sso")
    assert "run `aws sso login`" in bucket.fail("list")


def test_a_mistyped_profile_is_not_replaced_by_the_credentials_of_the_container(bucket, portal):
    bucket.environment["AWS_CONTAINER_CREDENTIALS_FULL_URI"], requests = portal
    bucket.environment["AWS_PROFILE"] = "missing"
    assert "the profile missing is in neither" in bucket.fail("list")
    assert requests == []
