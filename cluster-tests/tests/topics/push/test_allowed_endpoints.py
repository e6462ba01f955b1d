"""The endpoints that `--push-allow` admits.

Every URL in these tests refers to a loopback listener or a node that the test has started. The rules
for other addresses are covered by unit tests.
"""

import dataclasses
import socket
import time
import urllib.request

import pytest

from squorum_tests import needs
from squorum_tests.machines.name_server import TTL_SECONDS, NameServer
from squorum_tests.nodes.cluster import started
from squorum_tests.nodes.node import Node, free_port
from squorum_tests.programs.web_endpoint import Response, WebEndpoint
from squorum_tests.sqs import client
from squorum_tests.sqs.queue import code_of, refused
from squorum_tests.sqs.topic import Topic, invalid, queue_at, sns_at
from squorum_tests.sqs.web_subscriber import (
    WebSubscriber,
    dead_letter,
    immediate_retries,
    redrive_to,
    retries,
    subscribe,
)
from squorum_tests.waiting import wait_for

NAME = "hooks.test"


class ChangingNameServer(NameServer):
    def point_to(self, address: str) -> None:
        self._addresses = [socket.inet_aton(address)]


def not_allowed():
    return refused("AuthorizationError", "…--push-allow…", 403)


def internal():
    return refused("AuthorizationError", "Not authorized to subscribe internal endpoints…", 403)


@pytest.fixture(scope="module")
def listener():
    with WebEndpoint() as endpoint:
        yield endpoint


@pytest.fixture(scope="module")
def guarded(tmp_path_factory, listener):
    """A topic on a node that may call the path /sns of the listener."""
    node = Node(
        tmp_path_factory.mktemp("guarded"), arguments=("--push-allow", f"{listener.url}/sns")
    )
    with started(node):
        yield Topic(sns_at(node.endpoint), "t")
        assert node.unexpected_errors() == []


@pytest.mark.sns("6.18")
def test_no_endpoint_is_allowed_by_default(own_node):
    topic = Topic(sns_at(own_node.endpoint), "t")
    with WebEndpoint() as endpoint, not_allowed():
        subscribe(topic, endpoint.url)
    assert (endpoint.connections, topic.subscriptions()) == (0, [])


@pytest.mark.parametrize(
    ("path", "requested"),
    [("/sns", "/sns"), ("/sns/a/b?next=/../c", "/sns/a/b"), ("/sns/x/../c", "/sns/c")],
)
def test_paths_under_the_prefix_are_allowed(guarded, listener, path, requested):
    WebSubscriber(guarded, listener.route(requested), listener.url + path).confirm()


@pytest.mark.parametrize(
    "path",
    [
        *("", "/", "/snsx", "/SNS", "/other/sns", "?/sns", "/sns/..", "/sns/../other"),
        *("/sns/%2e%2E/other", "/sns/..%2fother", "/sns/..%5Cother"),
        "/sns/..;/other",
    ],
)
def test_paths_outside_the_prefix_are_rejected(guarded, listener, path):
    with not_allowed():
        subscribe(guarded, listener.url + path)


def test_a_backslash_is_not_taken_for_a_slash(guarded, listener):
    with refused("InvalidParameter"):
        subscribe(guarded, listener.url + "/sns/..\\other")


def test_scheme_host_and_port_must_be_equal(guarded, listener):
    with WebEndpoint() as other_port, WebEndpoint("127.0.0.2", listener.port) as other_host:
        for origin in (
            listener.url.replace("http", "https"),
            listener.url.replace("127.0.0.1", "localhost"),
            other_port.url,
            other_host.url,
            f"{listener.url}@127.0.0.1:{other_port.port}",
        ):
            with not_allowed():
                subscribe(guarded, f"{origin}/sns")
    assert (other_port.connections, other_host.connections) == (0, 0)


@pytest.mark.sns("6.17")
def test_the_url_must_match_the_protocol(guarded, listener):
    url = f"{listener.url}/sns"
    for protocol, endpoint in (
        ("https", url),
        ("http", url.replace("http", "https")),
        ("http", "x"),
    ):
        with invalid("Endpoint must match the specified protocol"):
            guarded.sns.subscribe(TopicArn=guarded.arn, Protocol=protocol, Endpoint=endpoint)


def test_malformed_urls_are_rejected(guarded, listener):
    for url in ("http://", "http://[/sns", f"{listener.url}/sns/a\r\nX-Injected: 1"):
        assert code_of(lambda url=url: subscribe(guarded, url)) == "InvalidParameter", url


@pytest.mark.sns("6.18")
def test_the_ports_of_members_are_rejected_even_if_listed(make_local_cluster):
    cluster = make_local_cluster()
    urls = []
    for node in cluster.nodes:
        peer_port = node.arguments[1].rpartition(":")[2]
        urls += [f"http://127.0.0.1:{port}/" for port in (node.port, node.admin_port, peer_port)]
    urls.append(f"http://localhost:{cluster.nodes[0].admin_port}/")
    for node in cluster.nodes:
        node.environment["SQUORUM_PUSH_ALLOW"] = ",".join(urls)
    cluster.start()
    cluster.wait_until_well()
    topic = Topic(sns_at(cluster.endpoints[0]), "t")
    for url in urls:
        with internal():
            subscribe(topic, url)


def test_a_subscription_that_is_no_longer_allowed_keeps_its_backlog(serve, web, route):
    kept, removed = route(), route()
    node = serve("--push-allow", web.url)
    topic = Topic(sns_at(node.endpoint), "t")
    witness = WebSubscriber(topic, kept).confirm()
    hook = WebSubscriber(topic, removed, DeliveryPolicy=retries(0)).confirm()
    node.stop()
    node.arguments = ("--push-allow", kept.url)
    node.start()
    topic.publish("kept")
    witness.wait_for(1)
    wait_for(lambda: "push-idle" in node.admin_get("/status", 30)[1])
    assert hook.requests() == []
    node.stop()
    node.arguments = ("--push-allow", web.url)
    node.start()
    assert hook.messages(1) == ["kept"]


@needs.NAMESPACES
@pytest.mark.sns("6.19")
def test_a_name_must_resolve(make_node, web, route):
    known, unknown = (f"http://{name}:{web.port}" for name in (NAME, "unknown.test"))
    with NameServer(NAME, [web.host]) as names:
        node = make_node(arguments=("--push-allow", f"{known},{unknown}"))
        node.under = names.enter
        node.start()
        topic, made = Topic(sns_at(node.endpoint), "t"), route()
        with invalid("Unreachable Endpoint"):
            subscribe(topic, unknown)
        WebSubscriber(topic, made, made.url.replace(web.url, known)).confirm()
    assert made.requests[0].headers["Host"] == f"{NAME}:{web.port}"


@needs.NAMESPACES
@pytest.mark.long("starts a name server and a node")
def test_a_name_that_changes_its_address_never_reaches_a_member(make_node):
    """After the subscription has been confirmed, its name and port come to refer to the node.

    The node starts on another port, because its own port is rejected on every loopback address.
    """
    node, port = make_node(), free_port()
    query = "/?Action=CreateQueue&Version=2012-11-05&QueueName="
    with (
        WebEndpoint("127.0.0.2", port) as first,
        ChangingNameServer(NAME, [first.host]) as names,
    ):
        origin = f"http://{NAME}:{port}"
        # Without --allowed-hosts, the node would reject the request even if it were sent.
        node.arguments = ("--push-allow", origin, "--allowed-hosts", NAME)
        node.under = names.enter
        node.start()
        topic, dead = Topic(sns_at(node.endpoint), "t"), queue_at(node.endpoint, "dead")
        topic.may_send_to(dead)
        made = first.route("/", lambda _request: Response(200, headers={"Connection": "close"}))
        policies = {"DeliveryPolicy": immediate_retries(2), "RedrivePolicy": redrive_to(dead)}
        hook = WebSubscriber(topic, made, f"{origin}{query}reached", **policies).confirm()
        topic.publish()
        hook.wait_for(1)
        names.point_to(node.place.host)
        node.stop()
        node.place = dataclasses.replace(node.place, port=port)
        node.start()
        time.sleep(TTL_SECONDS + 1)
        Topic(sns_at(node.endpoint), "t").publish()
        dead_letter(queue_at(node.endpoint, "dead"))
    # The same request from any other client does create a queue.
    headers = {"Content-Type": "text/plain; charset=UTF-8", "Host": f"{NAME}:{node.port}"}
    control = urllib.request.Request(
        f"{node.endpoint}{query}control", made.requests[-1].body, headers
    )
    urllib.request.urlopen(control, timeout=30).close()
    urls = client.sqs(node.endpoint).list_queues()["QueueUrls"]
    assert sorted(url.rpartition("/")[2] for url in urls) == ["control", "dead"]
