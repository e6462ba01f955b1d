"""Users, keys, policies, roles and sessions, by boto3's clients of IAM and STS."""

from dataclasses import replace

import pytest

from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS, ROOT, AccessKey, root_of
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.every_action import as_form, query_call
from squorum_tests.sqs.identities import new_key, new_user, session_of, set_policy
from squorum_tests.sqs.policies import allow, deny, document, trust
from squorum_tests.sqs.queue import code_of, refused
from squorum_tests.sqs.schedule import new_role
from squorum_tests.sqs.signatures import Signer

CHANGES = 5
LIST = allow("sqs:ListQueues")


def lists(endpoint: str, key: AccessKey) -> str | None:
    """The code by which this key's owner may not list queues."""
    return code_of(client.of_service("sqs", endpoint, key).list_queues)


def test_a_key_that_is_inactive_fails_on_every_node_at_once(closed_cluster):
    """When the change is answered, whichever node was asked."""
    endpoints = closed_cluster.endpoints
    clients = [client.of_service("iam", endpoint, ROOT) for endpoint in endpoints]
    key = new_user(clients[0], "ana", LIST)
    for change in range(CHANGES):
        iam = clients[change % len(clients)]
        for status, code in (("Inactive", "InvalidClientTokenId"), ("Active", None)):
            iam.update_access_key(UserName="ana", AccessKeyId=key.id, Status=status)
            assert [lists(endpoint, key) for endpoint in endpoints] == [code] * len(endpoints)


def test_keys_of_a_user(node, iam, unique):
    """Two at most, also inactive ones; each is told once."""
    name = unique()
    first = new_user(iam, name, LIST)
    second = new_key(iam, name)
    iam.update_access_key(UserName=name, AccessKeyId=first.id, Status="Inactive")
    with refused("LimitExceeded", "Cannot exceed quota for AccessKeysPerUser: 2", status=409):
        iam.create_access_key(UserName=name)
    assert lists(node.endpoint, second) is None
    listed = iam.list_access_keys(UserName=name)["AccessKeyMetadata"]
    assert {(key["AccessKeyId"], key["Status"]) for key in listed} == {
        (first.id, "Inactive"),
        (second.id, "Active"),
    }
    assert second.secret not in str(listed)
    with refused("DeleteConflict", status=409):
        iam.delete_user(UserName=name)
    for key in (first, second):
        iam.delete_access_key(UserName=name, AccessKeyId=key.id)
        assert lists(node.endpoint, key) == "InvalidClientTokenId"


def test_policies_of_a_user(node, iam, unique):
    """His own and managed ones add up; one that denies wins."""
    name = unique()
    key = new_user(iam, name)
    assert lists(node.endpoint, key) == "AccessDenied"
    set_policy(iam, name, LIST)
    assert lists(node.endpoint, key) is None
    made = iam.create_policy(PolicyName=name, PolicyDocument=document(deny("sqs:List*")))
    arn = made["Policy"]["Arn"]
    iam.attach_user_policy(UserName=name, PolicyArn=arn)
    assert lists(node.endpoint, key) == "AccessDenied"
    iam.create_policy_version(PolicyArn=arn, PolicyDocument=document(LIST), SetAsDefault=True)
    iam.delete_user_policy(UserName=name, PolicyName="own")
    assert lists(node.endpoint, key) is None
    iam.detach_user_policy(UserName=name, PolicyArn=arn)
    assert lists(node.endpoint, key) == "AccessDenied"


def assume(endpoint: str, key: AccessKey, arn: str, **more) -> AccessKey:
    sts = client.of_service("sts", endpoint, key)
    return session_of(sts.assume_role(RoleArn=arn, RoleSessionName="work", **more))


def test_a_role_does_what_its_policies_say(node, iam, user, unique):
    name = unique()
    ana = user(name=f"ana-{name}")
    arn = new_role(iam, name, LIST, trust=trust(f"arn:aws:iam::{ACCOUNT}:user/ana-{name}"))
    session = assume(node.endpoint, ana, arn)
    assert lists(node.endpoint, ana) == "AccessDenied"
    assert lists(node.endpoint, session) is None
    sts = client.of_service("sts", node.endpoint, session)
    expected = f"arn:aws:sts::{ACCOUNT}:assumed-role/{name}/work"
    assert sts.get_caller_identity()["Arn"] == expected
    # A session's own policy takes away, and never gives.
    limited = assume(node.endpoint, ana, arn, Policy=document(allow("sqs:SendMessage")))
    assert lists(node.endpoint, limited) == "AccessDenied"
    stolen = AccessKey(session.id, session.secret, limited.token)
    assert lists(node.endpoint, stolen) == "InvalidClientTokenId"
    iam.delete_role_policy(RoleName=name, PolicyName="own")
    assert lists(node.endpoint, session) == "AccessDenied"


def test_a_role_trusts_whom_it_names(node, iam, user, unique):
    """SeaweedFS CVE-2026-77298: nobody looked at the trust policy. Vault CVE-2020-16250 and
    CVE-2025-11621: the same name in another account."""
    name = unique()
    everything = allow("*")
    ana = user(everything, name=f"ana-{name}")
    other_iam = client.of_service("iam", node.endpoint, root_of(OTHER_ACCOUNTS[0]))
    namesake = new_user(other_iam, f"ana-{name}", everything)
    own = f"arn:aws:iam::{ACCOUNT}:user/ana-{name}"
    nobody = new_role(iam, name, everything, trust=trust("*").replace("Allow", "Deny"))
    trusting = new_role(iam, f"{name}-ana", everything, trust=trust(own))
    for key, arn in ((ana, nobody), (namesake, nobody), (namesake, trusting), (ROOT, trusting)):
        with refused("AccessDenied", status=403):
            assume(node.endpoint, key, arn)
    missing = trusting.replace(name, "missing")
    with refused(
        "AccessDenied",
        f"User: {own} is not authorized to perform: sts:AssumeRole on resource: {missing}",
        status=403,
    ):
        assume(node.endpoint, ana, missing)
    assert lists(node.endpoint, assume(node.endpoint, ana, trusting)) is None


def test_nobody_makes_himself_more_than_he_is(node, iam, user, unique):
    """MinIO CVE-2025-62506 and CVE-2022-24842: keys without their maker's limits, and of the root."""
    name = unique()
    ana = user(LIST, allow("iam:*", f"arn:aws:iam::{ACCOUNT}:user/ana-{name}"), name=f"ana-{name}")
    sts = client.of_service("sts", node.endpoint, ana)
    session = session_of(sts.get_session_token())
    assert lists(node.endpoint, session) is None
    of_session = client.of_service("sts", node.endpoint, session)
    with refused("AccessDenied", status=403):
        of_session.get_session_token()
    own_iam = client.of_service("iam", node.endpoint, ana)
    with refused("AccessDenied", status=403):
        new_user(own_iam, f"bob-{name}", allow("*"))
    bob = user(name=f"bob-{name}")
    with refused("AccessDenied", status=403):
        new_key(own_iam, f"bob-{name}")
    # Without a name it is her own, whoever made the cluster.
    made = own_iam.create_access_key()["AccessKey"]
    assert made["UserName"] == f"ana-{name}"
    everything = new_role(iam, name, allow("*"), trust=trust(f"arn:aws:iam::{ACCOUNT}:root"))
    limit = document(allow("sqs:ListQueues"))
    set_policy(iam, f"bob-{name}", allow("sts:AssumeRole"))
    limited = assume(node.endpoint, bob, everything, Policy=limit)
    with refused("AccessDenied", status=403):
        new_key(client.of_service("iam", node.endpoint, limited), f"bob-{name}")


def test_a_call_does_nothing_but_what_it_is_called(node, user, iam, unique):
    """MinIO CVE-2021-43858: a policy was hidden in a change of the password."""
    name = unique()
    key = user(allow("iam:UpdateAccessKey"), name=name)
    hidden = {"PolicyName": "more", "PolicyDocument": document(allow("*"))}
    operation = iam.meta.service_model.operation_model("UpdateAccessKey")
    asked = {"UserName": name, "AccessKeyId": key.id, "Status": "Active"}
    request = query_call(f"{node.place.host}:{node.port}", operation, asked)
    request = replace(request, query=(*request.query, *hidden.items()))
    Signer(key, service="iam").sign(as_form(request)).send()
    assert iam.list_user_policies(UserName=name)["PolicyNames"] == ["own"]
    assert iam.list_attached_user_policies(UserName=name)["AttachedPolicies"] == []
    assert lists(node.endpoint, key) == "AccessDenied"


@pytest.mark.parametrize("decision", ["allowed", "explicitDeny", "implicitDeny"])
def test_policies_can_be_tried_out(iam, decision):
    statements = {
        "allowed": [LIST],
        "explicitDeny": [LIST, deny("sqs:*")],
        "implicitDeny": [allow("sqs:SendMessage")],
    }
    answer = iam.simulate_custom_policy(
        PolicyInputList=[document(*statements[decision])], ActionNames=["sqs:ListQueues"]
    )
    assert [result["EvalDecision"] for result in answer["EvaluationResults"]] == [decision]
