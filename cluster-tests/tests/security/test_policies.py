"""Policies of queues and of users, as they are enforced."""

import datetime
import json
import time
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlsplit

import pytest

from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS, root_of
from squorum_tests.sqs.client import ACCOUNT, REGION
from squorum_tests.sqs.identities import delete_user, new_user, session_of, set_policy
from squorum_tests.sqs.policies import allow, deny, document
from squorum_tests.sqs.queue import Queue, code_of, create_queue, refused
from squorum_tests.sqs.raw_http import Answer
from squorum_tests.sqs.signatures import Request

pytestmark = pytest.mark.core

STRANGERS = {"Principal": "*"}
POLL_SECONDS = 5


def arn_of(queue: Queue) -> str:
    return f"arn:aws:sqs:{REGION}:{ACCOUNT}:{queue.name}"


def unsigned(queue: Queue, action: str, from_address: str = "", **headers: str) -> Answer:
    url = urlsplit(queue.url)
    query = (("Action", action), ("MessageBody", "x"))
    request = Request("GET", url.netloc, url.path, query=query)
    return request.having(**headers).send(from_address)


def test_another_account_by_add_permission(node, queue, used_by, unique):
    """Its root, and of its users those whom it allows, too."""
    account = OTHER_ACCOUNTS[0]
    iam = client.of_service("iam", node.endpoint, root_of(account))
    made = queue()
    root = used_by(made, root_of(account))
    allowed = used_by(made, new_user(iam, unique("a"), allow("sqs:*")))
    others = [
        used_by(made, new_user(iam, unique("b"))),
        used_by(made, root_of(OTHER_ACCOUNTS[1])),
    ]
    given = {"QueueUrl": made.url, "Label": "send"}
    made.sqs.add_permission(**given, AWSAccountIds=[account], Actions=["SendMessage"])
    assert [code_of(user.send) for user in (root, allowed)] == [None, None]
    assert [code_of(user.send) for user in others] == ["AccessDenied"] * 2
    assert code_of(root.receive) == "AccessDenied"
    made.sqs.remove_permission(**given)
    assert [code_of(user.send) for user in (root, allowed)] == ["AccessDenied"] * 2


def test_whoever_signs_nothing(queue):
    """He may what a policy lets everybody do, and nothing else."""
    made = queue()
    assert unsigned(made, "SendMessage").status == 403
    made.set(Policy=document(allow("sqs:SendMessage", arn_of(made), **STRANGERS)))
    assert unsigned(made, "SendMessage").status == 200
    for action in ("ReceiveMessage", "PurgeQueue", "GetQueueAttributes"):
        assert unsigned(made, action).status == 403
    assert made.bodies() == ["x"]


def test_the_address_of_the_caller(queue):
    """RustFS CVE-2026-21862 and CVE-2026-73286: headers said where a request came from."""
    made = queue()
    here = {"IpAddress": {"aws:SourceIp": "127.0.0.8/30"}}
    made.set(Policy=document(allow("sqs:SendMessage", arn_of(made), Condition=here, **STRANGERS)))
    assert unsigned(made, "SendMessage", "127.0.0.9").status == 200
    assert unsigned(made, "SendMessage", "127.0.0.7").status == 403
    for name in ("x_forwarded_for", "x_real_ip", "forwarded", "aws_sourceip", "sourceip"):
        claimed = {name: "for=127.0.0.9" if name == "forwarded" else "127.0.0.9"}
        assert unsigned(made, "SendMessage", "127.0.0.7", **claimed).status == 403
        claimed = {name: "127.0.0.7"}
        assert unsigned(made, "SendMessage", "127.0.0.9", **claimed).status == 200


def test_time_and_transport(queue):
    made = queue()
    now = datetime.datetime.now(datetime.UTC)
    hour = datetime.timedelta(hours=1)
    for condition, status in (
        ({"DateLessThan": {"aws:CurrentTime": (now + hour).isoformat()}}, 200),
        ({"DateLessThan": {"aws:CurrentTime": (now - hour).isoformat()}}, 403),
        ({"Bool": {"aws:SecureTransport": "false"}}, 200),
        ({"Bool": {"aws:SecureTransport": "true"}}, 403),
    ):
        sending = allow("sqs:SendMessage", arn_of(made), Condition=condition, **STRANGERS)
        made.set(Policy=document(sending))
        answer = unsigned(made, "SendMessage", x_forwarded_proto="https")
        assert answer.status == status, condition


def test_words_of_refusals(queue, user, used_by, unique):
    name = unique()
    made = queue()
    ana = used_by(made, user(name=name))
    who = f"User: arn:aws:iam::{ACCOUNT}:user/{name} is not authorized to perform: "
    what = f"{who}sqs:sendmessage on resource: {arn_of(made)} "
    because = "because no identity-based policy allows the sqs:sendmessage action"
    with refused("AccessDenied", what + because, status=403):
        ana.send()
    made.set(Policy=document(deny("sqs:SendMessage", arn_of(made), **STRANGERS)))
    because = "with an explicit deny in a resource-based policy"
    with refused("AccessDenied", what + because, status=403):
        ana.send()


def test_nobody_is_locked_out_for_ever(queue):
    """A policy that denies everybody everything binds the root, who can still take it away."""
    made = queue()
    made.set(Policy=document(deny("sqs:*", arn_of(made), **STRANGERS)))
    with refused("AccessDenied", status=403):
        made.send()
    made.set(Policy="")
    made.send()


def test_no_message_goes_where_its_mover_may_not_send(queue, user, used_by, unique):
    """RabbitMQ CVE-2026-144235, CVE-2026-67241 and NATS GHSA-9983: the target was not asked."""
    forbidden, dead = queue(), queue()
    name = unique()
    own = f"arn:aws:sqs:{REGION}:{ACCOUNT}:{name}*"
    ana = user(allow("sqs:*", own), allow("sqs:*", arn_of(dead)))
    sqs = used_by(dead, ana).sqs
    made = create_queue(sqs, name)
    redrive = json.dumps({"deadLetterTargetArn": arn_of(forbidden), "maxReceiveCount": 1})
    with refused("AccessDenied", f"… on resource: {arn_of(forbidden)} …", status=403):
        made.set(RedrivePolicy=redrive)
    with refused("AccessDenied", status=403):
        sqs.create_queue(QueueName=f"{name}-more", Attributes={"RedrivePolicy": redrive})
    made.set(RedrivePolicy=redrive.replace(forbidden.name, dead.name))
    with refused("AccessDenied", status=403):
        sqs.start_message_move_task(SourceArn=arn_of(dead), DestinationArn=arn_of(forbidden))
    sqs.start_message_move_task(SourceArn=arn_of(dead), DestinationArn=arn_of(made))


def test_a_parked_long_poll_is_judged_again(iam, queue, user, used_by, unique):
    """What comes after its user lost the right is not for him."""
    name = unique()
    made = queue()
    ana = used_by(made, user(allow("sqs:ReceiveMessage"), name=name))
    got: list = []
    with ThreadPoolExecutor(1) as pool:
        code = pool.submit(code_of, lambda: got.extend(ana.bodies(wait=POLL_SECONDS)))
        # If it is not parked by then, it is refused at once, which is as good.
        time.sleep(0.5)
        set_policy(iam, name, deny("sqs:*"))
        made.send("secret")

    assert (code.result(), got) in ((None, []), ("AccessDenied", []))
    assert made.bodies(wait=POLL_SECONDS) == ["secret"]


def test_a_user_who_is_made_anew_is_somebody_else(iam, queue, used_by, unique):
    """A policy that named him names his unique id from then on, and he gets nothing by it."""
    name, made = unique(), queue()
    first = new_user(iam, name)
    arn = iam.get_user(UserName=name)["User"]["Arn"]
    named = {"Principal": {"AWS": arn}}
    made.set(Policy=document(allow("sqs:SendMessage", arn_of(made), **named)))
    assert code_of(used_by(made, first).send) is None
    old_id = iam.get_user(UserName=name)["User"]["UserId"]
    delete_user(iam, name)
    assert old_id in made.attributes("Policy")["Policy"]
    second = new_user(iam, name)
    again = {"Policy": document(allow("sqs:PurgeQueue", arn_of(made), **named))}
    with refused("QueueAlreadyExists"):
        made.sqs.create_queue(QueueName=made.name, Attributes=again)
    with refused("AccessDenied", status=403):
        used_by(made, second).send()
    with refused("InvalidAttributeValue"):
        made.set(
            Policy=document(allow("sqs:SendMessage", arn_of(made), Principal={"AWS": f"{arn}x"}))
        )


def test_a_mistyped_policy_is_refused(queue):
    made = queue()
    mistyped = {"Boool": {"aws:SecureTransport": "false"}}
    with refused("InvalidAttributeValue"):
        made.set(Policy=document(deny("sqs:*", Condition=mistyped, **STRANGERS)))


def test_no_tag_hides_another_from_conditions(sqs, queue, unique):
    made = queue()
    for stage in ("test", "production"):
        sqs.tag_queue(QueueUrl=made.url, Tags={"stage": stage})
    with refused("InvalidParameterValue"):
        sqs.tag_queue(QueueUrl=made.url, Tags={"STAGE": "test"})
    with refused("InvalidParameterValue"):
        sqs.create_queue(QueueName=unique(), tags={"Team": "a", "team": "b"})


def test_sessions_of_a_user_can_be_ended(node, iam, queue, user, used_by, unique):
    name, made = unique(), queue()
    key = user(allow("sqs:*"), name=name)
    session = session_of(client.of_service("sts", node.endpoint, key).get_session_token())
    soon = datetime.datetime.now(datetime.UTC) + datetime.timedelta(minutes=1)
    older = {"DateLessThan": {"aws:TokenIssueTime": soon.isoformat()}}
    set_policy(iam, name, allow("sqs:*"), deny("*", Condition=older))
    assert [code_of(used_by(made, it).send) for it in (key, session)] == [None, "AccessDenied"]
