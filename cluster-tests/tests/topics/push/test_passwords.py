"""Passwords in the URLs of subscriptions: Basic and Digest authentication, and keeping them secret."""

import base64
import contextlib
import hashlib
import urllib.request

import pytest
from botocore.exceptions import ClientError

from squorum_tests.nodes import keys
from squorum_tests.nodes.cluster import Cluster
from squorum_tests.programs.web_endpoint import Raw, Response
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.topic import Topic, queue_at, sns_at
from squorum_tests.sqs.web_subscriber import (
    CONFIRMATION,
    WebSubscriber,
    dead_letter,
    immediate_retries,
    redrive_to,
    retries,
    subscribe,
    with_masked_path,
)

PASSWORD = "no-line-has-this"
REALM, NONCE = "orders, and more", "dcd98b7102dd2f0e"


@pytest.fixture
def secure_route(route, tls_servers):
    return lambda handler=None: route(handler, tls_servers["valid"])


def with_password(url: str, password: str = PASSWORD) -> str:
    return url.replace("://", f"://ana:{password}@", 1)


def basic(password: str = PASSWORD) -> str:
    return "Basic " + base64.b64encode(f"ana:{password}".encode()).decode()


def requiring(challenge: str, is_valid, accepted: list):
    """Returns a handler that adds the requests with valid credentials to `accepted`."""

    def handle(request):
        if request.headers["Authorization"] is None or not is_valid(request):
            return Response(401, headers={"WWW-Authenticate": challenge})
        accepted.append(request)
        return None

    return handle


def requiring_basic(accepted: list, password: str = PASSWORD):
    def is_valid(request) -> bool:
        return request.headers["Authorization"] == basic(password)

    return requiring(f'Basic realm="{REALM}"', is_valid, accepted)


def is_valid_digest(request, algorithm: str, has_qop: bool) -> bool:
    """Follows RFC 7616, section 3.4.1."""

    def digest(*parts: str) -> str:
        return hashlib.new(algorithm, ":".join(parts).encode()).hexdigest()

    scheme, _, parameters = request.headers["Authorization"].partition(" ")
    given = urllib.request.parse_keqv_list(urllib.request.parse_http_list(parameters))
    expected = {"username": "ana", "realm": REALM, "nonce": NONCE, "uri": request.target}
    assert scheme == "Digest"
    assert given.items() >= (expected | {"opaque": "o"}).items()
    protection = (given["nc"], given["cnonce"], given["qop"]) if has_qop else ()
    secret, call = digest("ana", REALM, PASSWORD), digest("POST", request.target)
    return given["response"] == digest(secret, NONCE, *protection, call)


def assert_both_kinds_are_accepted(hook, accepted: list) -> None:
    hook.route.wait_until(lambda: accepted)
    hook.confirm()
    hook.topic.publish()
    hook.route.wait_until(lambda: len(accepted) == 2)
    assert [request.json()["Type"] for request in accepted] == [CONFIRMATION, "Notification"]
    assert hook.route.requests[0].headers["Authorization"] is None


@pytest.mark.sns("9.5")
def test_basic_authentication_after_a_challenge(topic, secure_route):
    made = secure_route(requiring_basic(accepted := [], "p@ss:/é"))
    url = with_password(made.url, "p%40ss%3A%2F%C3%A9")
    # Answering the challenge must not use up an attempt.
    hook = WebSubscriber(topic, made, url, DeliveryPolicy=retries(0))
    assert_both_kinds_are_accepted(hook, accepted)
    assert "ana" not in accepted[0].headers["Host"]


@pytest.mark.sns("9.5")
@pytest.mark.parametrize(
    ("parameters", "algorithm"),
    [("", "md5"), (', qop="auth,auth-int"', "md5"), (', qop="auth", algorithm=SHA-256', "sha256")],
    ids=["RFC 2069", "MD5", "SHA-256"],
)
def test_digest_authentication_after_a_challenge(topic, secure_route, parameters, algorithm):
    challenge = f'Digest realm="{REALM}", nonce="{NONCE}", opaque="o"{parameters}'
    accepted = []
    made = secure_route(
        requiring(challenge, lambda it: is_valid_digest(it, algorithm, bool(parameters)), accepted)
    )
    hook = WebSubscriber(topic, made, with_password(f"{made.url}?a=1"), DeliveryPolicy=retries(0))
    assert_both_kinds_are_accepted(hook, accepted)


def test_a_wrong_password_is_a_permanent_failure(topic, secure_route, dead):
    made = secure_route()
    policies = {"DeliveryPolicy": immediate_retries(5), "RedrivePolicy": redrive_to(dead)}
    hook = WebSubscriber(topic, made, with_password(made.url), **policies).confirm()
    made.handler = requiring_basic([], "another")
    topic.publish()
    dead_letter(dead)
    assert [request.headers["Authorization"] for request in hook.requests()] == [None, basic()]
    topic.publish()
    dead_letter(dead)
    assert [request.headers["Authorization"] for request in hook.requests()[2:]] == [basic()]


@pytest.mark.parametrize(
    "challenge", ["Basic", "BASIC realm=My Hooks", 'Basic realm="Büro"', "Negotiate YII=, basic"]
)
def test_any_basic_challenge_is_answered_and_remembered(topic, route, challenge):
    accepted = []
    made = route(requiring(challenge, lambda it: it.headers["Authorization"] == basic(), accepted))
    hook = WebSubscriber(topic, made, with_password(made.url), DeliveryPolicy=retries(0))
    made.wait_until(lambda: accepted, 20)
    assert_both_kinds_are_accepted(hook, accepted)
    assert [request.headers["Authorization"] for request in made.requests] == [None, *[basic()] * 2]


def test_a_challenge_is_remembered_only_for_its_own_endpoint(topic, route):
    protected, other = route(requiring_basic(accepted := [])), route()
    first = WebSubscriber(topic, protected, with_password(protected.url)).confirm()
    protected.wait_until(lambda: accepted)
    second = WebSubscriber(topic, other, with_password(other.url, "another")).confirm()
    topic.publish()
    first.wait_for(1)
    second.wait_for(1)
    assert [request.headers["Authorization"] for request in other.requests] == [None, None]


def test_an_endpoint_can_change_from_basic_to_digest(topic, route):
    made = route(requiring_basic(accepted := []))
    hook = WebSubscriber(topic, made, with_password(made.url), DeliveryPolicy=retries(0)).confirm()
    made.wait_until(lambda: accepted)

    def is_valid(request) -> bool:
        is_digest = request.headers["Authorization"] != basic()
        return is_digest and is_valid_digest(request, "md5", has_qop=False)

    challenge = f'Digest realm="{REALM}", nonce="{NONCE}", opaque="o"'
    made.handler = requiring(challenge, is_valid, accepted)
    for count in (2, 3):
        topic.publish()
        made.wait_until(lambda count=count: len(accepted) == count)
    assert hook.requests()[2].headers["Authorization"] is None


@pytest.mark.parametrize("scheme", ["Basic", "Digest"])
@pytest.mark.parametrize("is_secure", [False, True], ids=["http", "https"])
def test_a_server_may_close_the_connection_without_reading_the_body(
    topic, route, secure_route, scheme, is_secure
):
    made = secure_route() if is_secure else route()
    hook = WebSubscriber(topic, made, with_password(made.url), DeliveryPolicy=retries(0)).confirm()
    challenge = Response(401, headers={"WWW-Authenticate": f'{scheme} realm="r", nonce="n"'})
    made.before_body = lambda it: None if it["Authorization"] else Raw([challenge.encode()])
    for count in range(1, 6):
        # Each of these characters takes six bytes in the envelope.
        topic.publish("\x01" * 250_000)
        hook.wait_for(count, seconds=20)


@pytest.mark.sns("6.12")
def test_only_get_subscription_attributes_returns_the_password(sns, topic, secure_route):
    made = secure_route()
    hook = WebSubscriber(topic, made, with_password(made.url)).confirm()
    pages = sns.get_paginator("list_subscriptions").paginate()
    of_account = [it for it in pages.search("Subscriptions") if it["TopicArn"] == topic.arn]
    for (listed,) in (topic.subscriptions(), of_account):
        assert listed["Endpoint"] == with_password(made.url, "****")
    assert hook.subscription.attributes()["Endpoint"] == hook.url
    assert subscribe(topic, hook.url).arn == hook.subscription.arn


def test_the_password_is_in_no_output_and_no_file(
    make_node, tmp_path, secure_route, tls_servers, trusted_ca
):
    made, audit_log = secure_route(), tmp_path / "audit"
    arguments = ("--audit-log", str(audit_log), "--push-allow", tls_servers["valid"].url)
    node = make_node(arguments=arguments)
    node.environment["SSL_CERT_FILE"] = str(trusted_ca / "ca.pem")
    keys.use_master_keys(node, "one")
    node.start()
    keys.wait_until_sealed(node, "one")
    topic, dead = Topic(sns_at(node.endpoint), "t"), queue_at(node.endpoint, "dead")
    topic.may_send_to(dead)
    url = with_password(made.url)
    hook = WebSubscriber(topic, made, url, RedrivePolicy=redrive_to(dead)).confirm()
    hook.subscription.set(DeliveryPolicy=immediate_retries(1))
    # Failures are the most likely to put the URL into a log or an error message.
    hook.answer(Response(500))
    topic.publish()
    output = [dead_letter(dead)["Body"]]
    for rejected in (url.replace("https", "http"), url.replace("127.0.0.1", "[")):
        with pytest.raises(ClientError) as caught:
            subscribe(topic, rejected)
        output.append(str(caught.value))
    with contextlib.suppress(ClientError):
        topic.sns.subscribe(TopicArn=topic.arn, Protocol="http", Endpoint=url)
    for path in ("/status", "/metrics", "/topics", f"/topics/{ACCOUNT}/t"):
        status, text = node.admin_get(path, 30)
        assert status == 200, path
        output.append(text)
    output.append(Cluster([node]).command(0, "topic", "show", "t").stdout)
    assert [text for text in output if PASSWORD in text] == []
    assert node.stop() == 0
    assert with_masked_path(with_password(made.url, "****")) in audit_log.read_text()
    assert keys.files_with(tmp_path, PASSWORD.encode()) == []

    made.handler = requiring_basic(accepted := [])
    node.start()
    topic.publish()
    made.wait_until(lambda: accepted)
