"""The admin port serves the console's files and the routes that the console needs."""

import gzip
import json
import re
from urllib.parse import urlencode

import pytest

from squorum_tests.nodes.node import Node
from squorum_tests.repository import ROOT as REPOSITORY
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT, AccessKey
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.identities import new_user, session_of
from squorum_tests.sqs.policies import allow
from squorum_tests.sqs.queue import code_of
from squorum_tests.sqs.raw_http import RawConnection
from squorum_tests.sqs.signatures import Request, Signer
from squorum_tests.sqs.topic import Topic, queue_at, sns_at, typed
from squorum_tests.waiting import wait_for

DIST = REPOSITORY / "console/dist"
TYPES = {
    "index.html": "text/html; charset=utf-8",
    "app.js": "text/javascript; charset=utf-8",
    "app.css": "text/css; charset=utf-8",
    "icon.svg": "image/svg+xml",
}


def admin(node: Node, path: str, method: str = "GET") -> Request:
    return Request(method, f"{node.place.host}:{node.admin_port}", path)


def sqs_call(node: Node, action: str, **parameters: object) -> Request:
    headers = {"content-type": "application/x-amz-json-1.0", "x-amz-target": f"AmazonSQS.{action}"}
    host = f"{node.place.host}:{node.admin_port}"
    return Request("POST", host, "/aws", (), headers, json.dumps(parameters).encode())


def through_admin(node: Node, service: str, key: AccessKey = ROOT):
    return client.of_service(service, f"http://{node.place.host}:{node.admin_port}/aws", key)


@pytest.fixture
def closed(serve):
    return serve(closed=True)


def test_the_bundle_is_smaller_than_250_kb_when_compressed():
    assert {path.name for path in DIST.iterdir()} == TYPES.keys()
    assert sum(len(gzip.compress(path.read_bytes())) for path in DIST.iterdir()) < 250_000


@pytest.mark.core
def test_files_have_their_types_a_policy_and_a_tag(closed_node):
    for path in ("/", "/console"):
        answer = admin(closed_node, path).send()
        assert (answer.status, answer.headers["location"]) == (302, "console/")
    for name, content_type in TYPES.items():
        request = admin(closed_node, "/console/" + name.removesuffix("index.html"))
        # A link on another site must be able to open the console.
        answer = request.having(sec_fetch_site="cross-site").send()
        assert (answer.status, answer.headers["content-type"]) == (200, content_type)
        assert answer.body == (DIST / name).read_bytes()
        assert answer.headers["x-content-type-options"] == "nosniff"
        policy = answer.headers["content-security-policy"]
        assert "default-src 'none'" in policy
        assert "frame-ancestors 'none'" in policy
        assert "unsafe" not in policy
        cached = request.having(if_none_match=answer.headers["etag"]).send()
        assert (cached.status, cached.body) == (304, b"")
        assert request.having(if_none_match='"old"').send().status == 200
    assert admin(closed_node, "/console/../status").send().status == 404
    assert admin(closed_node, "/console/", "POST").send().status == 405
    assert closed_node.wait_for_log(
        f"Web console: http://localhost:{closed_node.admin_port}/console/"
    )


def test_the_page_is_served_while_the_node_waits_for_its_seeds(make_local_cluster):
    node = make_local_cluster().nodes[0]
    node.spawn()
    wait_for(lambda: node.admin_get("/health/live")[0] == 200)
    assert admin(node, "/console/").send().status == 200
    assert admin(node, "/session").send().status == 503
    assert sqs_call(node, "ListQueues").send().status == 503


def test_console_off_removes_the_page_and_the_aws_route(serve, tmp_path):
    (tmp_path / "squorum.toml").write_text('console = "off"\n')
    node = serve("--config", str(tmp_path / "squorum.toml"))
    for request in (admin(node, "/"), admin(node, "/console/"), sqs_call(node, "ListQueues")):
        answer = request.send()
        assert (answer.status, b"--console off" in answer.body) == (404, True)
    assert admin(node, "/queues").send().status == 200
    node.wait_for_log("AWS_ACCESS_KEY_ID")
    assert "Web console" not in node.log_tail()


@pytest.mark.core
def test_sessions_of_the_root_and_of_users_work_on_the_admin_port(closed):
    unsigned = admin(closed, "/session").having(host="queues.internal").send().json
    assert (unsigned["authentication"], unsigned["caller"]) == ("enabled", None)
    iam = client.of_service("iam", closed.endpoint, ROOT)
    viewer = new_user(iam, "viewer", allow("squorum:GetStatus"))
    for key, name, denied in ((ROOT, "root", None), (viewer, "user/viewer", "AccessDenied")):
        session = session_of(through_admin(closed, "sts", key).get_session_token())
        signer = Signer(session, service="squorum")
        caller = signer.sign(admin(closed, "/session")).send().json["caller"]
        assert caller == {"arn": f"arn:aws:iam::{ACCOUNT}:{name}", "account": ACCOUNT}
        assert signer.sign(admin(closed, "/status")).send().status == 200
        sqs = through_admin(closed, "sqs", session)
        assert code_of(lambda sqs=sqs: sqs.create_queue(QueueName="q")) == denied
    forged = Signer(AccessKey(ROOT.id, "x" * 40), service="squorum")
    assert forged.sign(admin(closed, "/session")).send().status == 403
    assert forged.sign(sqs_call(closed, "ListQueues")).send().status == 403
    assert sqs_call(closed, "ListQueues").send().status == 403
    form = urlencode({"Action": "ListUsers", "Version": "2010-05-08"}).encode()
    request = Request("POST", admin(closed, "/").host, "/aws", body=form)
    request = request.having(content_type="application/x-www-form-urlencoded")
    signed = Signer(ROOT, service="iam").sign(request)
    assert signed.send().status == 200
    assert signed.having(sec_fetch_site="same-origin").send().status == 404


def test_the_aws_route_takes_the_largest_message_and_returns_urls_of_the_sqs_port(node, unique):
    sqs, name = through_admin(node, "sqs"), unique()
    url = sqs.create_queue(QueueName=name)["QueueUrl"]
    assert url == f"http://{node.place.host}:{node.port}/{ACCOUNT}/{name}"
    body = "a" * (1 << 20)
    request = sqs_call(node, "SendMessage", QueueUrl=url, MessageBody="@")
    escaped = request.body.replace(b"@", b"\\u0061" * len(body))
    request = Request("POST", request.host, "/aws", (), request.headers, escaped)
    assert Signer(ROOT).sign(request).send().status == 200
    assert sqs.receive_message(QueueUrl=url, WaitTimeSeconds=20)["Messages"][0]["Body"] == body


def test_a_browser_can_neither_receive_nor_use_an_unknown_host(serve):
    node = serve("--auto-create-queues")
    (queue := queue_at(node.endpoint, "q")).send()
    receive = sqs_call(node, "ReceiveMessage", QueueUrl=queue.url)
    for headers in ({"origin": f"http://{receive.host}"}, {"sec_fetch_site": "same-origin"}):
        answer = receive.having(**headers).send()
        assert (answer.status, b"cannot receive" in answer.body) == (403, True)
    purge = sqs_call(node, "PurgeQueue", QueueUrl=queue.url)
    assert purge.having(origin="http://other.example").send().status == 403
    paths = ("/session", "/problems", f"/queues/{ACCOUNT}/q/groups", f"/queues/{ACCOUNT}/q/links")
    for request in (purge, *(admin(node, path) for path in paths)):
        answer = request.having(host="other.example").send()
        assert (answer.status, b"--allowed-hosts" in answer.body) == (403, True), request.path
    assert queue.counters() == (1, 0, 0)
    # Reading a missing queue must not create it, or a deleted queue would come back.
    assert sqs_call(node, "GetQueueUrl", QueueName="missing").send().status == 400


def test_match_reports_each_subscription_and_publishes_nothing(own_node):
    topic = Topic(sns_at(own_node.endpoint), "t")
    queues = [queue_at(own_node.endpoint, name) for name in "abc"]
    topic.subscribe(queues[0])
    topic.subscribe(queues[1], FilterPolicy={"price": [{"numeric": [">", 100]}]})
    topic.subscribe(queues[2], FilterPolicy={"kind": ["book"]}, FilterPolicyScope="MessageBody")
    path = f"/topics/{ACCOUNT}/t/match"
    large = json.dumps({"kind": "book", "padding": "x" * 200_000})
    for message, price, expected in (
        (large, 5, [True, False, True]),
        ("a", 101, [True, True, False]),
    ):
        request = {"message": message, "attributes": typed(price=price)}
        status, text = own_node.admin_post(path, request)
        assert status == 200, text
        assert [it["matches"] for it in json.loads(text)["subscriptions"]] == expected
    invalid = {"price": {"DataType": "Number", "StringValue": "many"}}
    status, text = own_node.admin_post(path, {"message": "a", "attributes": invalid})
    assert (status, "'price'" in text) == (400, True)
    assert own_node.admin_post(f"/topics/{ACCOUNT}/other/match", {"message": "a"})[0] == 404
    assert [queue.counters() for queue in queues] == [(0, 0, 0)] * 3


def test_every_line_of_a_json_log_is_one_object(make_node):
    node = make_node(arguments=("--log-format", "json"))
    node.environment["SQUORUM_LOG"] = "info,squorum_pipeline=debug"
    node.start()
    sqs_call(node, "DeleteQueue", QueueUrl="a\n\x9b\u202e").send()
    node.wait_for_log("request failed")
    node.wait_for_log("Squorum is ready")
    assert node.stop() == 0
    lines = node.log_path.read_text().removesuffix("\n").split("\n")
    assert not re.search("[\x00-\x1f\x7f-\x9f\u202e]", "".join(lines))
    for event in map(json.loads, lines):
        assert {"timestamp", "level", "target", "fields"} <= event.keys()
        assert event["fields"]["message"]


@pytest.mark.long("waits until a connection reaches its maximum age of 70 seconds")
def test_a_long_poll_completes_on_an_old_connection(own_node):
    url = queue_at(own_node.endpoint, "q").url
    body = json.dumps({"QueueUrl": url, "WaitTimeSeconds": 17}).encode()
    head = (
        "POST /aws HTTP/1.1\r\nHost: localhost\r\nX-Amz-Target: AmazonSQS.ReceiveMessage\r\n"
        f"Content-Type: application/x-amz-json-1.0\r\nContent-Length: {len(body)}\r\n\r\n"
    )
    # The fifth poll starts after 68 seconds and ends after 85.
    with RawConnection(own_node.admin_port, 60) as connection:
        for _ in range(5):
            connection.send(head.encode() + body)
            assert connection.read_answer().status == 200
