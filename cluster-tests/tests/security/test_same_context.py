"""Indirect ways to read or write messages are authorized like the direct ones."""

import json
from functools import partial
from urllib.parse import urlencode

import pytest

from squorum_tests.nodes import keys
from squorum_tests.nodes.cluster import Cluster
from squorum_tests.nodes.securing import root_keys, secure
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS, ROOT, root_of
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.every_action import json_call
from squorum_tests.sqs.identities import delete_user, new_user
from squorum_tests.sqs.policies import allow, deny, document, trust
from squorum_tests.sqs.queue import code_of, create_queue
from squorum_tests.sqs.redrive import dead_letter, ended_task, redrive_policy, send_dead_letters
from squorum_tests.sqs.signatures import call_admin
from squorum_tests.sqs.topic import Topic, envelope_in, follow, queue_at, sns_at

OTHER = OTHER_ACCOUNTS[0]


def arn_of_user(name):
    return f"arn:aws:iam::{ACCOUNT}:user/{name}"


def recreate(iam, name):
    delete_user(iam, name)
    return new_user(iam, name)


def explain(node, **parameters):
    return node.admin_json(f"/policy/explain?{urlencode(parameters)}")


def finished_move(sqs, dead):
    arn = dead.arn
    sqs.start_message_move_task(SourceArn=arn)
    return ended_task(sqs, arn)


@pytest.mark.parametrize("source", ["dropped its policy", "was recreated"])
def test_a_move_task_does_not_reach_a_former_source(serve, source):
    node = serve("--immediate-recreate-and-purge", closed=True)
    sqs, iam = (client.of_service(it, node.endpoint, ROOT) for it in ("sqs", "iam"))
    pay, dead, other = (create_queue(sqs, it) for it in "pdo")
    send_dead_letters(pay, dead)
    send_dead_letters(other, dead)
    pay.send()
    dead_letter(pay, dead)
    if source == "was recreated":
        pay.delete_queue()
        sqs.create_queue(QueueName="p")
    else:
        pay.set(RedrivePolicy="")
    denied, allowed = (
        client.of_service("sqs", node.endpoint, new_user(iam, name, allow("sqs:*"), statement))
        for name, statement in (("a", deny("sqs:*", pay.arn)), ("b", deny("sns:*")))
    )
    task = finished_move(denied, dead)
    assert (task["Status"], task.get("FailureReason")) == ("FAILED", "AccessDenied")
    assert (pay.counters()[0], dead.counters()[0]) == (0, 1)
    assert finished_move(allowed, dead)["Status"] == "COMPLETED"
    assert pay.bodies() == ["body"]


@pytest.mark.parametrize("by", ["queue policy", "tag", "identity policy"])
def test_a_peek_needs_that_receiving_is_not_denied(node, sqs, queue, user, unique, by):
    (pay := queue()).send("secret")
    sqs.tag_queue(QueueUrl=pay.url, Tags={"Zone": "locked"})
    tagged = {"StringEquals": {"aws:ResourceTag/zone": "locked"}}
    own = {"tag": [deny("sqs:*", Condition=tagged)], "identity policy": [deny("sqs:Receive*")]}
    peeks = allow("squorum:PeekMessages")
    denied, allowed = user(peeks, *own.get(by, []), name=(name := unique())), user(peeks)
    if by == "queue policy":
        pay.set(Policy=document(deny("sqs:*", Principal={"AWS": arn_of_user(name)})))
    peek = f"/queues/{ACCOUNT}/{pay.name}/messages"

    answer = call_admin(denied, node, peek)
    assert (answer.status, b"explicit deny" in answer.body) == (403, True), answer
    assert b"secret" in call_admin(allowed, node, peek).body


@pytest.mark.parametrize("by", ["name", "tag"])
def test_a_redrive_policy_does_not_bypass_a_deny(node, sqs, queue, user, by):
    pay, dead, locked = queue(), queue(), {"zone": "locked"}
    sqs.tag_queue(QueueUrl=pay.url, Tags=locked)
    new = f"{pay.name}-new"
    scope = {
        "name": {"Resource": f"{pay.arn}*"},
        "tag": {"Condition": {"StringEquals": {"aws:ResourceTag/zone": "locked"}}},
    }
    reader = user(allow("sqs:*"), {**deny("sqs:ReceiveMessage"), **scope[by]})
    administrator = user(allow("sqs:*"), deny("sqs:ReceiveMessage"))
    redrive = {"RedrivePolicy": redrive_policy(dead)}
    for key, expected in ((reader, "AccessDenied"), (administrator, None)):
        own = client.of_service("sqs", node.endpoint, key)
        change = partial(own.set_queue_attributes, QueueUrl=pay.url, Attributes=redrive)
        create = partial(own.create_queue, QueueName=new, Attributes=redrive, tags=locked)
        assert (code_of(change), code_of(create)) == (expected, expected)


def test_explain_and_simulations_use_the_keys_of_a_session(node, iam, queue, unique):
    iam.create_role(RoleName=(name := unique()), AssumeRolePolicyDocument=trust(ACCOUNT))
    values = {
        "aws:SourceIdentity": "ana",
        "aws:PrincipalTag/team": "a",
        "aws:TokenIssueTime": "2020-01-01T00:00:00Z",
    }
    denials = (deny("sqs:*", Condition={"StringEquals": dict([it])}) for it in values.items())
    policy = document(allow("sqs:*"), *denials)
    iam.put_role_policy(RoleName=name, PolicyName="p", PolicyDocument=policy)
    question = {"role": name, "action": "SendMessage", "queue": queue().name}
    assert explain(node, **question)["decision"] == "allowed"
    for key, value in values.items():
        explained = explain(node, **question, **{f"set.{key}": value})
        assert (explained["decision"], explained["unused_keys"]) == ("denied", [])
        entry = {"ContextKeyName": key, "ContextKeyValues": [value], "ContextKeyType": "string"}
        simulated = iam.simulate_custom_policy(
            PolicyInputList=[policy], ActionNames=["sqs:SendMessage"], ContextEntries=[entry]
        )
        assert simulated["EvaluationResults"][0]["EvalDecision"] == "explicitDeny"


def test_conditions_ignore_the_case_of_any_tag_key(sqs, queue, user, used_by):
    sqs.tag_queue(QueueUrl=(pay := queue()).url, Tags={"Ärger": "yes"})
    tagged = {"StringEquals": {"aws:ResourceTag/Ärger": "yes"}}
    key = user(allow("sqs:*"), deny("sqs:*", Condition=tagged))
    assert code_of(used_by(pay, key).send) == "AccessDenied"


def test_only_a_kms_key_keeps_anonymous_callers_out(make_node):
    def status(action, **parameters):
        host = f"{node.place.host}:{node.port}"
        return json_call(host, action, {"QueueUrl": public.url, **parameters}).send().status

    (node := make_node()).found_closed()
    keys.use_master_keys(node, "one")
    node.start()
    sqs = client.of_service("sqs", node.endpoint, ROOT)
    public = create_queue(sqs, "public")
    public.set(Policy=document(allow("sqs:*", Principal="*")))
    batch = [{"Id": "1", "MessageBody": "x"}]
    for attributes, expected in (
        ({"SqsManagedSseEnabled": "true"}, 200),
        ({"KmsMasterKeyId": "alias/aws/sqs"}, 403),
    ):
        public.set(**attributes)
        assert status("SendMessage", MessageBody="x") == expected
        assert status("SendMessageBatch", Entries=batch) == expected
        assert status("ReceiveMessage") == expected
        assert status("GetQueueAttributes") == 200
        explained = explain(node, anonymous="", action="SendMessage", queue=public.name)
        assert (explained["decision"] == "allowed") == (expected == 200)


def foreign_subscription(node, topic):
    """Returns the UnsubscribeURL of a new subscription that an unsigned link has confirmed."""
    sqs = client.of_service("sqs", node.endpoint, root_of(OTHER))
    topic.may_send_to(inbox := create_queue(sqs, topic.name))
    topic.subscribe(inbox)
    assert follow(envelope_in(inbox)["SubscribeURL"])[0] == 200
    topic.publish()
    return envelope_in(inbox)["UnsubscribeURL"]


def test_an_unsigned_unsubscribe_needs_its_token(node, sns, topic, unique):
    link = foreign_subscription(node, topic)
    bare, _, token = link.partition("&Token=")
    of_another = foreign_subscription(node, Topic(sns, unique())).partition("&Token=")[2]
    for forged in (bare, f"{bare}&Token=", f"{bare}&Token={of_another}", link[:-1]):
        assert follow(forged)[0] == 403, forged
    assert len(token) >= 22
    original = topic.attributes()["Policy"]
    topic.set(Policy=document(deny("sns:*", Principal="*")))
    assert follow(link)[0] == 403
    topic.set(Policy=original)
    assert len(topic.subscriptions()) == 1
    assert follow(link)[0] == 200
    assert topic.subscriptions() == []


def test_old_links_work_with_a_setting(serve):
    node = serve("--allow-unsigned-unsubscribe", closed=True)
    topic = Topic(client.of_service("sns", node.endpoint, ROOT), "t")
    assert follow(foreign_subscription(node, topic).partition("&Token=")[0])[0] == 200
    assert topic.subscriptions() == []


def test_explain_agrees_with_the_request_for_a_recreated_user(
    node, iam, queue, user, used_by, unique
):
    key = user(name=(name := unique()))
    named = allow("sqs:SendMessage", Principal={"AWS": arn_of_user(name)})
    (pay := queue()).set(Policy=document(named))
    for expected, code in (("allowed", None), ("not-allowed", "AccessDenied")):
        assert code_of(used_by(pay, key).send) == code
        assert (
            explain(node, user=name, action="SendMessage", queue=pay.name)["decision"] == expected
        )
        key = recreate(iam, name)


def test_explain_knows_topics_and_further_permissions(node, topic, queue, user, unique):
    user(allow(["sns:*", "sqs:StartMessageMoveTask"]), name=(name := unique()))
    actions = ("Publish", "sns:Unsubscribe", "UntagResource", "ConfirmSubscription", "CreateTopic")
    for expected in ("allowed", "denied"):
        for action in actions:
            assert explain(node, user=name, action=action, topic=topic.name)["decision"] == expected
        topic.set(Policy=document(deny("sns:*", Principal="*", Sid="Nobody")))
    assert explain(node, user=name, action="ListTopics")["decision"] == "allowed"
    assert node.admin_get(f"/policy/explain?user={name}&action=Publish&topic=none")[0] == 404
    explained = explain(node, user=name, action="StartMessageMoveTask", queue=queue().name)
    assert (explained["decision"], explained["action"]) == ("not-allowed", "sqs:ReceiveMessage")


def test_a_rejected_change_does_not_bind_a_policy_to_a_new_user(iam, queue, user, used_by, unique):
    user(name=(name := unique()))
    policy = document(allow("sqs:SendMessage", Principal={"AWS": arn_of_user(name)}))
    (pay := queue()).set(Policy=policy)
    key = recreate(iam, name)
    missing = json.dumps({"deadLetterTargetArn": pay.arn + "x", "maxReceiveCount": 1})
    assert code_of(lambda: pay.set(Policy=policy, RedrivePolicy=missing)) is not None
    assert code_of(used_by(pay, key).send) == "AccessDenied"
    pay.set(Policy=policy)
    assert code_of(used_by(pay, key).send) is None


def test_a_rejected_create_queue_stores_no_record(node, sqs, user, unique):
    user(name=(name := unique()))
    arn = f"arn:aws:sqs:us-east-1:{ACCOUNT}:{name}"
    attributes = {
        "Policy": document(allow("sqs:*", Principal={"AWS": arn_of_user(name)})),
        "RedrivePolicy": json.dumps({"deadLetterTargetArn": f"{arn}x", "maxReceiveCount": 1}),
    }
    assert code_of(lambda: sqs.create_queue(QueueName=name, Attributes=attributes)) is not None
    # Such a record's key is the byte 8 and the queue's ARN.
    assert keys.files_with(node.data_dir, b"\x08" + arn.encode()) == []


def test_secure_reports_what_topics_would_lose(own_node):
    cluster, topic = Cluster([own_node]), Topic(sns_at(own_node.endpoint), "t")
    denied, allowed, dead = (queue_at(own_node.endpoint, name) for name in ("no", "yes", "dead"))
    topic.may_send_to(allowed)
    topic.subscribe(denied)
    topic.subscribe(allowed, RedrivePolicy={"deadLetterTargetArn": dead.arn})
    public = Topic(sns_at(own_node.endpoint, OTHER), "public")
    public.set(Policy=document(allow("sns:Publish", Principal="*", Sid="All")))
    report = secure(cluster, "--check")
    assert report["public_topic_policies"] == [{"topic": public.arn, "statement": "All"}]
    found = {(it["queue"], it["is_dead_letter_queue"]) for it in report["denied_subscriptions"]}
    arns = denied.arn, dead.arn
    assert found == {(arns[0], False), (arns[1], True)}
    assert OTHER in root_keys(secure(cluster, "--prepare"))
    command = ("secure", "--no-grant", "--yes", "--data-dir", str(own_node.data_dir))
    closed = cluster.command(0, *command)
    assert closed.returncode == 0
    assert all(arn in closed.stderr for arn in arns), closed.stderr
