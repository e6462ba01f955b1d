"""The backup commands reach S3 through the proxy that the environment names."""

import contextlib
import os

import pytest

from squorum_tests.backup.bucket import Bucket
from squorum_tests.backup.fake_s3 import FakeS3
from squorum_tests.backup.forward_proxy import USER_AND_PASSWORD, forward_proxy
from squorum_tests.backup.seaweedfs import KEY
from squorum_tests.backup.services import S3, Response
from squorum_tests.machines.name_server import NameServer
from squorum_tests.nodes.keys import make_certificates
from squorum_tests.variants import long_variant

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="resolving the host name needs root")

# A loopback name would never be sent to a proxy.
HOST = "s3.squorum.test"


@pytest.fixture
def proxied(tmp_path):
    """Returns a bucket and its proxy. Only the proxy can reach it, unless `is_resolvable` is set."""
    with contextlib.ExitStack() as stack:

        def make(scheme, is_resolvable=False):
            tls = make_certificates(tmp_path / "tls", "s3", HOST) if scheme == "https" else None
            bucket = Bucket(stack.enter_context(FakeS3(S3, tls=tls)), tmp_path)
            proxy = stack.enter_context(forward_proxy(bucket.s3.port))
            names = NameServer(HOST, ["127.0.0.1"] if is_resolvable else [])
            bucket.under = stack.enter_context(names).enter
            bucket.environment[f"{scheme.upper()}_PROXY"] = proxy.url
            if tls:
                bucket.environment["SQUORUM_S3_CA"] = str(tls / "ca.pem")
            bucket.url = f"{scheme}://{HOST}:{bucket.s3.port}"
            return bucket, proxy

        yield make


@pytest.mark.parametrize("scheme", ["https", "http"])
def test_a_backup_goes_through_the_proxy(proxied, ten_messages, scheme):
    bucket, proxy = proxied(scheme)
    endpoint = ("--s3-endpoint", bucket.url)
    created = bucket.create_id(ten_messages, *endpoint)
    assert bucket.succeed("verify", *endpoint)["backups"][0]["id"] == created
    methods = {method for method, _ in proxy.requests}
    assert methods == ({"CONNECT"} if scheme == "https" else {"GET", "PUT", "DELETE"})


def test_exceptions_and_loopback_are_reached_directly(proxied):
    bucket, proxy = proxied("http", is_resolvable=True)
    assert bucket.ids() == []
    bucket.environment["no_proxy"] = "example.com, .squorum.test"
    bucket.succeed("list", "--s3-endpoint", bucket.url)
    assert proxy.requests == []


def test_a_role_is_assumed_through_the_proxy(proxied):
    bucket, proxy = proxied("http")
    (token := bucket.home / "token").write_text("token")
    del bucket.environment["SQUORUM_S3_ACCESS_KEY_ID"]
    del bucket.environment["SQUORUM_S3_SECRET_ACCESS_KEY"]
    bucket.environment |= {
        "AWS_ROLE_ARN": "arn:aws:iam::111122223333:role/backup",
        "AWS_WEB_IDENTITY_TOKEN_FILE": str(token),
        "AWS_ENDPOINT_URL_STS": bucket.url,
    }
    text = (
        f"<AccessKeyId>{KEY.id}</AccessKeyId><SecretAccessKey>{KEY.secret}</SecretAccessKey>"
        "<SessionToken>session</SessionToken><Expiration>2100-01-01T00:00:00Z</Expiration>"
    )
    action = "AssumeRoleWithWebIdentity"
    for element in ("Credentials", f"{action}Result", f"{action}Response"):
        text = f"<{element}>{text}</{element}>"
    session = Response(200, text.encode())
    bucket.s3.handle = lambda it: session if it.method == "POST" else bucket.s3.serve(it)
    assert bucket.ids() == []
    assert proxy.requests == [("POST", bucket.s3.port)]


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        ("http://", "socks5://", "HTTPS_PROXY is not a URL"),
        long_variant(USER_AND_PASSWORD, "ana:p%40ss-wrong", "proxy authorization required"),
    ],
)
def test_an_unusable_proxy_is_reported_without_its_password(proxied, old, new, expected):
    bucket, proxy = proxied("https")
    bucket.environment["HTTPS_PROXY"] = proxy.url.replace(old, new)
    message = bucket.fail("list", "--s3-endpoint", bucket.url)
    assert expected in message
    assert "ana:" not in message
