"""A web page cannot use a visitor's browser to call a node."""

import pytest

from squorum_tests.nodes.cluster import Cluster, peers_on_loopback
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.every_action import get_call, json_call
from squorum_tests.sqs.signatures import Request, Signer
from squorum_tests.sqs.topic import Topic, envelope_in, queue_at, sns_at
from squorum_tests.waiting import wait_for

# An image or a link, a form, and a form in a sandboxed frame.
FOREIGN = ({"sec_fetch_site": "cross-site"}, {"origin": "https://evil.example"}, {"origin": "null"})
PEEK = f"/queues/{ACCOUNT}/q/messages"


def hosts(node):
    return (f"{node.place.host}:{port}" for port in (node.port, node.admin_port))


def test_another_origin_changes_and_reads_nothing(own_node):
    (queue := queue_at(own_node.endpoint, "q")).send()
    host, admin = hosts(own_node)
    delete = get_call(host, "DeleteQueue", {"QueueUrl": queue.url})
    for headers in FOREIGN:
        # A cluster without authentication does not verify signatures, so one proves nothing.
        for request in (delete, Signer(ROOT).presign(delete), Request("GET", admin, PEEK)):
            answer = request.having(**headers).send()
            assert (answer.status, b"--allowed-hosts" in answer.body) == (403, True), answer
        assert Request("GET", admin, "/health/ready").having(**headers).send().status == 200
    assert queue.bodies() == ["body"]
    assert own_node.metric("squorum_access_denied", reason="browser") == 9


def test_dns_rebinding_reads_no_messages(own_node):
    (queue := queue_at(own_node.endpoint, "q")).send()
    host, admin = hosts(own_node)
    receive = json_call(host, "ReceiveMessage", {"QueueUrl": queue.url})
    assert receive.having(host="evil.example", origin="http://evil.example").send().status == 403
    assert Request("GET", admin, PEEK).having(host="evil.example").send().status == 403
    for name in ("localhost:9325", "127.0.0.1:9325", "[::1]:9325"):
        assert Request("GET", admin, PEEK).having(host=name).send().status == 200
    # A browser sends no Origin header with a GET of the page's own name, and the page can add a
    # signature, which an open node does not verify.
    delete = get_call(host, "DeleteQueue", {"QueueUrl": queue.url}).having(host="evil.example")
    pages = [
        Request("GET", admin, it).having(host="evil.example") for it in ("/queues", "/metrics")
    ]
    for request in (delete, Signer(ROOT).presign(delete), Signer(ROOT).sign(delete), *pages):
        answer = request.send()
        assert (answer.status, b"--allowed-hosts" in answer.body) == (403, True), answer
    assert receive.having(host="evil.example").send().status == 403
    # SDKs and health checks keep using any name.
    assert Signer(ROOT).sign(receive.having(host="queues.internal")).send().json["Messages"]
    for port in (host, admin):
        assert Request("GET", port, "/health/live").having(host="node1").send().status == 200


def test_a_starting_node_checks_the_host_too(make_node):
    node = make_node(arguments=peers_on_loopback(3)[0])
    node.spawn()
    wait_for(lambda: node.admin_get("/status")[0] == 200)
    assert node.admin_get("/status", Host="evil.example")[0] == 403


def test_scrapers_use_any_name_for_a_node_on_the_network(cluster):
    assert cluster.nodes[0].admin_get("/metrics", 30, Host="node1.example.test:9325")[0] == 200


def test_links_in_messages_work_from_anywhere(own_node):
    topic = Topic(sns_at(own_node.endpoint), "t")
    made = topic.subscribe(inbox := queue_at(own_node.endpoint, "q"))
    topic.publish()
    host, _ = hosts(own_node)
    certificate = "/" + envelope_in(inbox)["SigningCertURL"].split("/", 3)[3]
    link = (("Action", "Unsubscribe"), ("SubscriptionArn", made.arn))
    for request in (Request("GET", host, certificate), Request("GET", host, query=link)):
        assert request.having(sec_fetch_site="cross-site").send().status == 200
    assert topic.subscriptions() == []


def test_allowed_hosts_apply_to_every_unverified_request(serve):
    node = serve("--allowed-hosts", "node1,*.example.test")
    host, admin = hosts(node)
    for request in (get_call(host, "ListQueues", {}), Request("GET", admin, "/status")):
        for headers, status in (
            ({"host": "node1:9324"}, 200),
            ({"host": "node2:9324"}, 403),
            ({"origin": "https://app.example.test", "sec_fetch_site": "cross-site"}, 200),
            ({"origin": "https://example.test.evil.example"}, 403),
        ):
            assert request.having(**headers).send().status == status, headers
    checked = Cluster([node]).command(0, "status")
    assert checked.returncode == 0, checked.stderr


@pytest.mark.parametrize("headers", FOREIGN)
def test_a_verified_signature_is_enough(node, headers):
    request = get_call(next(hosts(node)), "ListQueues", {})
    assert Signer(ROOT).presign(request).having(**headers).send().status == 200
