"""`POST /session/permissions` never tells a caller that it lacks a permission that it has."""

from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT, AccessKey
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.policies import allow, deny, document
from squorum_tests.sqs.signatures import Request, Signer, admin_request

PLACE = f"{client.REGION}:{client.ACCOUNT}"


def request_for(node, checks) -> Request:
    body = {"checks": [{"action": action, "resource": resource} for action, resource in checks]}
    return admin_request(node, "/session/permissions", body)


def test_the_answers_follow_identity_and_resource_policies(node, unique):
    name = unique()
    sqs, sns, iam = (client.of_service(it, node.endpoint, ROOT) for it in ("sqs", "sns", "iam"))
    queue, other = (f"arn:aws:sqs:{PLACE}:{name}{suffix}" for suffix in ("", "-other"))
    topic = sns.create_topic(Name=name)["TopicArn"]
    schedule = f"arn:aws:scheduler:{PLACE}:schedule/default/{name}"
    of_shop = {"StringEquals": {"aws:ResourceTag/team": "shop"}}
    key = new_user(
        iam,
        name,
        allow("sqs:CreateQueue", f"arn:aws:sqs:{PLACE}:team-*"),
        allow(["sqs:PurgeQueue", "scheduler:UpdateSchedule"], "*", Condition=of_shop),
        allow("sqs:TagQueue", "*", Condition={"StringEquals": {"aws:RequestTag/a": "b"}}),
        allow("sqs:Delete*"),
        deny("sqs:DeleteQueue", queue),
    )
    user = {"AWS": f"arn:aws:iam::{client.ACCOUNT}:user/{name}"}
    policy = document(allow("sqs:SendMessage", queue, Principal=user))
    sqs.create_queue(QueueName=name, Attributes={"Policy": policy}, tags={"team": "shop"})
    sqs.create_queue(QueueName=f"{name}-other")
    policy = document(allow("sns:Publish", topic, Principal=user))
    sns.set_topic_attributes(TopicArn=topic, AttributeName="Policy", AttributeValue=policy)
    expected = {
        ("sqs:CreateQueue", f"arn:aws:sqs:{PLACE}:*"): True,
        ("sns:CreateTopic", f"arn:aws:sns:{PLACE}:*"): False,
        ("sqs:SendMessage", queue): True,
        ("sqs:SendMessage", other): False,
        ("sqs:PurgeQueue", queue): True,
        ("sqs:PurgeQueue", other): False,
        ("sqs:DeleteQueue", queue): False,
        ("sqs:DeleteQueue", other): True,
        ("sqs:TagQueue", other): True,
        ("sns:Publish", topic): True,
        ("sns:DeleteTopic", topic): False,
        ("scheduler:UpdateSchedule", schedule): True,
        ("scheduler:DeleteSchedule", schedule): False,
    }
    signer = Signer(key, service="squorum")
    allowed = signer.sign(request_for(node, expected)).send().json["allowed"]
    assert dict(zip(expected, allowed, strict=True)) == expected
    of_root = Signer(ROOT, service="squorum").sign(request_for(node, expected)).send()
    assert all(of_root.json["allowed"])

    for checks in ([("sqs:SendMessage", name)], [("sqs:SendMessage", queue)] * 201):
        assert signer.sign(request_for(node, checks)).send().status == 400
    unsigned = request_for(node, [("sqs:SendMessage", queue)])
    assert unsigned.send().status == 401
    forged = Signer(AccessKey(key.id, "x" * 40), service="squorum")
    assert forged.sign(unsigned).send().status == 403
