"""Presigned URLs without an expiry, and what the error for a wrong signature reveals."""

import datetime
import hashlib
import html
from dataclasses import replace

import pytest

from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.identities import session_of
from squorum_tests.sqs.signatures import Request, Signer

pytestmark = pytest.mark.core

LIST = (("Action", "ListQueues"),)


@pytest.mark.parametrize(("age_minutes", "status"), [(0, 200), (10, 200), (16, 403)])
def test_a_presigned_url_without_expiry_is_valid_for_15_minutes(node, age_minutes, status):
    signer = Signer(ROOT, age=datetime.timedelta(minutes=age_minutes))
    request = Request("GET", f"127.0.0.1:{node.port}", query=LIST)
    answer = signer.presign(request, expires_seconds=None).send()
    assert answer.status == status
    assert (b"Signature expired" in answer.body) == (status == 403)


@pytest.mark.parametrize(
    ("service", "signed_host", "signed_path"),
    [
        ("sqs", "proxy.test:80", "/"),
        ("sqs", None, "/sqs/"),
        ("squorum", "proxy.test:80", "/status"),
    ],
)
def test_the_error_shows_the_canonical_request(node, service, signed_host, signed_path):
    port, path = (node.port, "/") if service == "sqs" else (node.admin_port, "/status")
    host = f"127.0.0.1:{port}"
    signed = Signer(ROOT, service).sign(Request("GET", signed_host or host, signed_path, LIST))
    answer = replace(signed, host=host, path=path).send()
    date = signed.headers["x-amz-date"]
    canonical = (
        f"GET\n{path}\nAction=ListQueues\nhost:{host}\nx-amz-date:{date}\n\nhost;x-amz-date\n"
        + hashlib.sha256(b"").hexdigest()
    )
    assert answer.status == 403
    assert (
        f"The Canonical String for this request should have been\n'{canonical}'\n\n"
        f"The String-to-Sign should have been\n'AWS4-HMAC-SHA256\n{date}\n"
        f"{date[:8]}/us-east-1/{service}/aws4_request\n"
        f"{hashlib.sha256(canonical.encode()).hexdigest()}'"
    ) in html.unescape(answer.body.decode())


def test_the_error_names_a_header_that_a_proxy_removed(node):
    request = Request("GET", f"127.0.0.1:{node.port}", query=LIST).having(x_trace="1")
    answer = Signer(ROOT).sign(request).without("x-trace").send()
    assert "header 'x-trace', which did not reach" in html.unescape(answer.body.decode())


def test_the_explanation_leaks_no_secret(serve, tmp_path):
    audit_log = tmp_path / "audit.log"
    node = serve("--audit-log", str(audit_log), closed=True)
    session = session_of(client.of_service("sts", node.endpoint, ROOT).get_session_token())
    signer = Signer(replace(session, secret="wrong"))
    query = (("Action", "SendMessage"), ("MessageBody", "confidential"))
    request = Request("GET", f"127.0.0.1:{node.port}", query=query).having(x_proxy_key="private")
    for signed in (signer.sign(request), signer.presign(request)):
        body = signed.send().body.decode()
        assert "Canonical String" in body
        assert session.token[:16] not in body
        assert "private" not in body
    assert node.stop() == 0
    logs = audit_log.read_text() + node.log_path.read_text()
    assert logs.count('"errorCode":"SignatureDoesNotMatch"') == 2
    for secret in ("Canonical String", "confidential", session.token[:16]):
        assert secret not in logs
