"""Permissions, audit events, encryption and quotas of actions on selected messages."""

import json

from squorum_tests.nodes import keys
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS, ROOT
from squorum_tests.sqs.policies import allow, deny
from squorum_tests.sqs.redrive import send_dead_letters
from squorum_tests.sqs.selected import Browser, dead_letter_all, outcomes_in
from squorum_tests.sqs.signatures import admin_request, call_admin
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.dead_letters import make

SECRET = "no-line-has-this"


def post_as(key, browser: Browser, action: str, messages: list[dict], **options):
    body = {"positions": [it["Position"] for it in messages], **options}
    return call_admin(key, browser.node, f"{browser.path}/messages/{action}", body)


def test_a_redrive_needs_permission_to_send_to_each_destination(node, queue, user):
    dead, allowed, denied = queue(), queue(), queue()
    for count, source in enumerate((allowed, denied), 1):
        send_dead_letters(source, dead)
        source.send(source.name)
        dead_letter_all(source, dead, count)
    key = user(allow(["sqs:*", "squorum:PeekMessages"]), deny("sqs:SendMessage", denied.arn))
    browser = Browser(node, dead)
    selected = [browser.by_body()[source.name] for source in (allowed, denied)]

    response = post_as(key, browser, "redrive", selected, destination=denied.arn)
    assert response.status == 403
    assert denied.arn.encode() in response.body
    assert dead.counters() == (2, 0, 0)
    response = post_as(key, browser, "redrive", selected)
    assert outcomes_in(response.body, selected) == ["done", "denied"]
    assert list(browser.by_body()) == [denied.name]
    assert allowed.receive_one()["Body"] == allowed.name
    assert denied.counters() == (0, 0, 0)


def test_actions_are_audited_without_message_contents(serve, tmp_path):
    log = tmp_path / "audit.json"
    node = serve("--audit-log", str(log), closed=True)
    sqs = client.of_service("sqs", node.endpoint, ROOT)
    jobs, other = make(sqs, "jobs"), make(sqs, "other")
    jobs.send(SECRET, MessageAttributes={"a": {"DataType": "String", "StringValue": SECRET}})
    browser = Browser(node, jobs)
    selected = browser.messages()
    assert post_as(ROOT, browser, "redrive", selected, destination=other.arn).status == 200

    name = f"POST {browser.path}/messages/redrive"
    wait_for(lambda: name in log.read_text() and log.read_text().endswith("\n"))
    events = [json.loads(line) for line in log.read_text().splitlines()]
    (event,) = (event for event in events if event["eventName"] == name)
    assert event["userIdentity"]["accessKeyId"] == ROOT.id
    assert event["readOnly"] is False
    assert event["requestParameters"]["positions"] == [selected[0]["Position"]]
    assert event["responseElements"]["results"][0]["outcome"] == "done"
    assert [resource["ARN"] for resource in event["resources"]] == [jobs.arn, other.arn]
    assert SECRET not in log.read_text()


def test_encrypted_messages_are_searched_and_stay_encrypted(make_node):
    node = make_node()
    keys.use_master_keys(node, "one")
    node.start()
    sqs = client.sqs(node.endpoint)
    dead = make(sqs, "dead")
    source = make(sqs, "source", "dead")
    for body in ("other", SECRET):
        source.send(body)
    dead_letter_all(source, dead, 2)
    browser = Browser(node, dead)

    assert browser.act("redrive", browser.messages(body=SECRET)) == ["done"]
    assert source.receive_one()["Body"] == SECRET
    assert node.stop() == 0
    assert keys.files_with(node.data_dir, SECRET.encode()) == []


def test_a_redrive_needs_no_kms_and_keeps_the_key(make_node, kms):
    node = kms.configure(make_node())
    node.start()
    sqs = client.sqs(node.endpoint)
    orders = make(sqs, "orders.fifo", KmsMasterKeyId="orders")
    other = make(sqs, "other.fifo", KmsMasterKeyId="other")
    sent = orders.send(SECRET, group="a", id="1")
    browser = Browser(node, orders)
    selected = browser.messages()
    kms.faults["orders"] = "DisabledException"
    # A restart makes the node forget its data keys.
    node.kill()
    node.start()

    assert [group["head_message_id"] for group in browser.groups()] == [sent["MessageId"]]
    assert browser.act("redrive", selected, destination=other.arn) == ["done"]
    wait_for(lambda: other.counters() == (1, 0, 0))
    (page,) = Browser(node, other).pages("messages")
    assert (page["messages"], len(page["unreadable"])) == ([], 1)
    kms.faults.clear()
    wait_for(lambda: other.bodies(wait=1) == [SECRET])


def test_a_redrive_respects_the_quota_of_another_account(serve):
    node = serve("--max-stored-mib-per-account", "1")
    jobs = make(client.sqs(node.endpoint), "jobs")
    full = make(client.sqs(node.endpoint, account=OTHER_ACCOUNTS[0]), "full")
    jobs.send("moved")
    full.send("x" * (1 << 20))
    browser = Browser(node, jobs)
    selected = browser.messages()
    wait_for(lambda: node.metric("squorum_account_stored_bytes", account=OTHER_ACCOUNTS[0]) > 0)

    status, text = browser.post("redrive", selected, destination=full.arn)
    assert (status, outcomes_in(text, selected)) == (200, ["retry"])
    assert "storage quota" in text
    full.purge()
    wait_for(lambda: browser.act("redrive", selected, destination=full.arn) == ["done"])
    assert full.receive_one()["Body"] == "moved"


def test_an_open_node_rejects_unknown_hosts_and_other_origins(own_node):
    jobs = make(client.sqs(own_node.endpoint), "jobs")
    jobs.send()
    browser = Browser(own_node, jobs)
    body = {"positions": [it["Position"] for it in browser.messages()]}
    for headers in ({"host": "rebound.example"}, {"origin": "http://other.example"}):
        for action in ("delete", "release", "redrive"):
            request = admin_request(own_node, f"{browser.path}/messages/{action}", body)
            assert request.having(**headers).send().status == 403
        assert own_node.admin_get(f"{browser.path}/groups", 30, **headers)[0] == 403
    assert jobs.counters() == (1, 0, 0)
