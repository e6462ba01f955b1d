"""The audit log has a line for every call that manages something and every refusal, and no secret."""

import contextlib
import http.client
import json
import os
import re
import signal
from dataclasses import replace
from pathlib import Path

import pytest
from botocore import xform_name

from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS, ROOT, AccessKey, root_of
from squorum_tests.sqs.every_action import calls, json_call
from squorum_tests.sqs.identities import new_user, session_of
from squorum_tests.sqs.policies import allow, trust
from squorum_tests.sqs.queue import Queue, code_of, create_queue
from squorum_tests.sqs.signatures import Request, Signer, admin_request, call_admin
from squorum_tests.sqs.topic import Topic, queue_arn
from squorum_tests.waiting import wait_for

MARKER = "no-line-has-this"


@pytest.fixture
def log(tmp_path):
    return tmp_path / "audit.json"


@pytest.fixture
def audited(serve, log):
    return serve("--audit-log", str(log), closed=True)


def wait_for_events(log: Path, *names: str) -> list[dict]:
    """Lines are written soon after the answer. Those that come must be these, in this order."""
    wait_for(lambda: log.exists() and log.read_text().count("\n") >= len(names))
    lines = log.read_text().splitlines()
    events = [json.loads(line) for line in lines]
    assert [event["eventName"] for event in events] == list(names)
    return events


@pytest.mark.core
def test_every_change_and_every_refusal_is_a_line(audited, log):
    sqs = client.of_service("sqs", audited.endpoint, ROOT)
    iam = client.of_service("iam", audited.endpoint, ROOT)
    queue = create_queue(sqs, "orders")
    queue.set(DelaySeconds=1)
    sqs.tag_queue(QueueUrl=queue.url, Tags={"team": "a"})
    text = {"StringValue": MARKER, "DataType": "String"}
    queue.send(MARKER, MessageAttributes={"a": text}, DelaySeconds=0)
    assert queue.delete(queue.receive_one())
    queue.purge()
    ana = new_user(iam, "ana", allow("sqs:ReceiveMessage"))
    of_ana = Queue(client.of_service("sqs", audited.endpoint, ana), queue.url)
    session = session_of(client.of_service("sts", audited.endpoint, ana).get_session_token())
    assert of_ana.receive() == []
    refusals = [
        of_ana.sqs,
        client.of_service("sqs", audited.endpoint, session),
        client.of_service("sqs", audited.endpoint, AccessKey(ana.id, MARKER)),
        client.of_service("sqs", audited.endpoint, AccessKey("stranger", MARKER)),
    ]
    codes = [code_of(lambda sqs=sqs: Queue(sqs, queue.url).send(MARKER)) for sqs in refusals]
    assert codes == ["AccessDenied"] * 2 + ["SignatureDoesNotMatch", "InvalidClientTokenId"]
    queue.delete_queue()
    changes = ("CreateQueue", "SetQueueAttributes", "TagQueue", "PurgeQueue")
    identities = ("CreateUser", "PutUserPolicy", "CreateAccessKey", "GetSessionToken")
    # Nobody reads what a stranger asks for.
    sent = ("SendMessage", "SendMessage", "", "")
    events = wait_for_events(log, *changes, *identities, *sent, "DeleteQueue")
    assert [event["errorCode"] for event in events if "errorCode" in event] == codes
    assert {event["userIdentity"]["arn"] for event in events[:7]} == {
        "arn:aws:iam::000000000000:root"
    }
    assert events[8]["userIdentity"]["userName"] == "ana"
    assert events[8]["sourceIPAddress"] == "127.0.0.1"
    # NATS GO-2026-4827: the port for operators told a password.
    told = [audited.admin_get(path)[1] for path in ("/status", "/metrics", "/queues", "/access")]
    written = "".join([log.read_text(), audited.log_path.read_text(), *told])
    for secret in (MARKER, ROOT.secret, ana.secret, session.secret, session.token):
        assert secret not in written
    assert log.stat().st_mode & 0o777 == 0o600


def test_every_action_of_sqs_but_those_on_messages(audited, log):
    sqs = client.of_service("sqs", audited.endpoint, ROOT)
    asked = calls(sqs, "queue")
    for action, parameters in asked.items():
        getattr(sqs, xform_name(action))(**parameters)
    on_messages = re.compile("(Send|Receive|Delete|Change)Message")
    expected = {action for action in asked if not on_messages.match(action)}
    wait_for(lambda: "DeleteQueue" in log.read_text())
    assert {json.loads(line)["eventName"] for line in log.read_text().splitlines()} == expected


def test_the_admin_port_has_lines_too(audited, log):
    """Who secures the cluster, changes its members, or tries to."""
    assert admin_request(audited, "/status").send().status == 401
    assert call_admin(AccessKey("stranger", MARKER), audited, "/nodes", {}).status == 403
    request = admin_request(audited, "/access", {"step": "new-root-key", "account": "000000000000"})
    assert request.having(**audited.owner_headers()).send().status == 200
    wait_for(lambda: len(log.read_text().splitlines()) >= 3)


def test_the_admin_port_says_who_looked_and_what_failed(audited, log):
    host = f"{audited.place.host}:{audited.admin_port}"
    client.of_service("sqs", audited.endpoint, ROOT).create_queue(QueueName="orders")
    ana = new_user(client.of_service("iam", audited.endpoint, ROOT), "ana")
    peek = Request("GET", host, f"/queues/{client.ACCOUNT}/orders/messages")
    asked = [(ROOT, peek), (ana, peek), (ROOT, Request("POST", host, "/nodes"))]
    for key, request in asked:
        Signer(key, service="squorum").sign(request).send()
    names = [f"{request.method} {request.path}" for _, request in asked]
    events = wait_for_events(log, "CreateQueue", "CreateUser", "CreateAccessKey", *names)[3:]
    told = [(event["userIdentity"]["accessKeyId"], event.get("errorCode")) for event in events]
    assert told == [(ROOT.id, None), (ana.id, "AccessDenied"), (ROOT.id, "RequestFailed")]


def test_hanging_up_hides_no_change(make_cluster, log):
    cluster = make_cluster()
    node = cluster.nodes[0]
    node.environment["SQUORUM_AUDIT_LOG"] = str(log)
    for member in cluster.nodes:
        member.found_closed()
    cluster.start()
    # A change waits a second for a member that is gone.
    assert cluster.nodes[2].stop() == 0
    query = (("Action", "CreateUser"), ("UserName", "ana"), ("Version", "2010-05-08"))
    request = Request("GET", f"{node.place.host}:{node.port}", query=query)
    request = Signer(ROOT, service="iam").sign(request)
    iam = client.of_service("iam", cluster.nodes[1].endpoint, ROOT, attempts=10)
    with contextlib.closing(http.client.HTTPConnection(request.host)) as connection:
        connection.request("GET", request.target, headers=request.headers)
        wait_for(lambda: iam.list_users()["Users"])
    wait_for_events(log, "CreateUser")


def test_a_renamed_log_begins_anew_at_a_hang_up_signal(audited, log):
    sqs = client.of_service("sqs", audited.endpoint, ROOT)
    sqs.create_queue(QueueName="before")
    wait_for_events(log, "CreateQueue")
    old = log.rename(log.with_suffix(".1"))
    os.kill(audited.pid, signal.SIGHUP)
    wait_for(lambda: log.exists())
    url = sqs.create_queue(QueueName="after")["QueueUrl"]
    sqs.delete_queue(QueueUrl=url)
    wait_for_events(log, "CreateQueue", "DeleteQueue")
    wait_for_events(old, "CreateQueue")


def test_the_caller_cannot_choose_what_the_log_says(audited, log):
    sqs = client.of_service("sqs", audited.endpoint, ROOT)
    urls = [sqs.create_queue(QueueName=name)["QueueUrl"] for name in ("a", "b", "c")]
    host = f"{audited.place.host}:{audited.port}"
    extras = (f'"queueUrl":"{urls[2]}"', '"x":1e999')
    for url, extra in zip(urls, extras, strict=False):
        body = f'{{"QueueUrl":"{url}",{extra}}}'.encode()
        request = replace(json_call(host, "DeleteQueue", {"QueueUrl": url}), body=body)
        assert Signer(ROOT).sign(request).send().status == 200
    by_path = replace(request, path=f"/{client.ACCOUNT}/c", body=b"{}")
    assert Signer(ROOT).sign(by_path).send().status == 200
    events = wait_for_events(log, *["CreateQueue"] * 3, *["DeleteQueue"] * 3)
    parameters = [event["requestParameters"] for event in events[3:]]
    assert parameters == [{"queueUrl": urls[0]}, {"queueUrl": urls[1]}, {}]
    queue = {"accountId": client.ACCOUNT, "type": "AWS::SQS::Queue"}
    expected = [[{**queue, "ARN": queue_arn(name)}] for name in "abcabc"]
    assert [event.get("resources") for event in events] == expected


def test_a_session_can_be_traced_to_its_creator(audited, log):
    iam, sns = (client.of_service(name, audited.endpoint, ROOT) for name in ("iam", "sns"))
    ana = new_user(iam, "ana")
    trusted = trust(f"arn:aws:iam::{client.ACCOUNT}:user/ana", Action="sts:*")
    role = iam.create_role(RoleName="r", AssumeRolePolicyDocument=trusted)["Role"]["Arn"]
    sts = client.of_service("sts", audited.endpoint, ana)
    session = session_of(
        sts.assume_role(RoleArn=role, RoleSessionName="work", SourceIdentity="ana")
    )
    code_of(client.of_service("sqs", audited.endpoint, session).list_queues)
    topic = Topic(sns, "t")
    subscription = topic.subscribe(queue_arn("q"))
    names = "CreateUser CreateAccessKey CreateRole AssumeRole ListQueues CreateTopic Subscribe"
    _, key, _, assumed, used, _, subscribed = wait_for_events(log, *names.split())
    assert key["responseElements"]["accessKey"]["accessKeyId"] == ana.id
    assert assumed["responseElements"]["credentials"]["accessKeyId"] == session.id
    assert used["userIdentity"]["accessKeyId"] == session.id
    assert used["userIdentity"]["sessionContext"]["sourceIdentity"] == "ana"
    assert subscribed["responseElements"] == {"subscriptionArn": subscription.arn}
    resources = [
        (it["type"], it["ARN"]) for it in (*assumed["resources"], *subscribed["resources"])
    ]
    assert resources == [
        ("AWS::IAM::Role", role),
        ("AWS::SNS::Topic", topic.arn),
        ("AWS::SQS::Queue", queue_arn("q")),
    ]
    for secret in (ana.secret, session.secret, session.token):
        assert secret not in log.read_text()


def test_denials_and_failed_signatures_are_counted(audited):
    ana = new_user(client.of_service("iam", audited.endpoint, ROOT), "ana")
    for key, name, reason in (
        (ana, "squorum_access_denied", "policy"),
        (AccessKey(ana.id, "wrong"), "squorum_authentication_failures", "signature"),
        (AccessKey("stranger", "x"), "squorum_authentication_failures", "unknown_key"),
    ):
        assert audited.metric(name, reason=reason) == 0
        code_of(client.of_service("sqs", audited.endpoint, key).list_queues)
        code_of(client.of_service("sns", audited.endpoint, key).list_topics)
        code_of(client.of_service("iam", audited.endpoint, key).list_users)
        call_admin(key, audited, "/queues")
        assert audited.metric(name, reason=reason) == 4


def test_a_secret_in_place_of_its_key_id_is_not_logged(audited, log):
    for secret in (f"{MARKER}/{MARKER}", MARKER * 3):
        code_of(client.of_service("sqs", audited.endpoint, AccessKey(secret, ROOT.id)).list_queues)
    wait_for_events(log, "", "")
    assert MARKER not in log.read_text()


def test_the_recipient_is_the_owner_of_the_resource(audited, log):
    other = OTHER_ACCOUNTS[0]
    url = client.of_service("sqs", audited.endpoint, root_of(other)).create_queue(QueueName="q")
    code_of(Queue(client.of_service("sqs", audited.endpoint, ROOT), url["QueueUrl"]).send)
    _, denied = wait_for_events(log, "CreateQueue", "SendMessage")
    assert denied["recipientAccountId"] == other
