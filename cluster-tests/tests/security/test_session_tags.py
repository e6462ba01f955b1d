"""Session tags and source identities, as the IAM User Guide describes them."""

import pytest

from squorum_tests.sqs import client
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.identities import session_of
from squorum_tests.sqs.policies import allow, document
from squorum_tests.sqs.queue import Queue, code_of
from squorum_tests.sqs.topic import tags

SESSION = ["sts:AssumeRole", "sts:TagSession", "sts:SetSourceIdentity"]


@pytest.fixture
def role(iam, unique):
    """Creates a role that may start sessions, and may send if a condition holds."""

    def make(sends_if=None, trusted=SESSION, trust_if=None, **more):
        statement = {"Effect": "Allow", "Principal": {"AWS": ACCOUNT}, "Action": trusted}
        trust = document({**statement, **({"Condition": trust_if} if trust_if else {})})
        made = iam.create_role(RoleName=(name := unique()), AssumeRolePolicyDocument=trust, **more)
        sends = [allow("sqs:SendMessage", Condition={"StringEquals": sends_if})] if sends_if else []
        policy = document(allow(SESSION), *sends)
        iam.put_role_policy(RoleName=name, PolicyName="p", PolicyDocument=policy)
        return made["Role"]["Arn"]

    return make


@pytest.fixture
def assume(node, user):
    key = user(allow(SESSION))

    def call(role, by=key, **more):
        sts = client.of_service("sts", node.endpoint, by)
        return sts.assume_role(RoleArn=role, RoleSessionName="work", **more)

    return call


@pytest.fixture
def may_send(node, queue):
    url = queue().url

    def check(response):
        sqs = client.of_service("sqs", node.endpoint, session_of(response))
        return code_of(Queue(sqs, url).send) is None

    return check


def test_session_tags_override_the_tags_of_the_role(role, assume, may_send):
    arn = role(
        {"aws:PrincipalTag/team": "a", "aws:PrincipalTag/site": "x"}, Tags=tags(Team="b", site="x")
    )
    assert not may_send(assume(arn))
    response = assume(arn, Tags=tags(TEAM="a"))
    assert may_send(response)
    assert response["PackedPolicySize"] == 1


def test_only_transitive_tags_and_the_source_identity_pass_on(role, assume, may_send):
    first = assume(
        role(), Tags=tags(Team="a", site="x"), TransitiveTagKeys=["team"], SourceIdentity="ana"
    )
    by = session_of(first)
    for condition, expected in (
        ({"aws:PrincipalTag/team": "a"}, True),
        ({"aws:SourceIdentity": "ana"}, True),
        ({"aws:PrincipalTag/site": "x"}, False),
    ):
        second = assume(role(), by)
        third = assume(role(condition), session_of(second))
        assert (may_send(third), third["SourceIdentity"]) == (expected, "ana"), condition
    assert code_of(lambda: assume(role(), by, Tags=tags(team="b"))) == "InvalidParameterValue"
    assert code_of(lambda: assume(role(), by, SourceIdentity="bob")) == "ValidationError"
    assert code_of(lambda: assume(role(trusted="sts:AssumeRole"), by)) == "AccessDenied"


@pytest.mark.parametrize(
    ("condition", "allowed", "denied"),
    [
        (
            {"StringEquals": {"aws:RequestTag/team": "a"}},
            {"Tags": tags(team="a")},
            {"Tags": tags(team="b")},
        ),
        (
            {"ForAllValues:StringEquals": {"aws:TagKeys": "team"}},
            {"Tags": tags(team="a")},
            {"Tags": tags(site="a")},
        ),
        (
            {"StringLike": {"sts:SourceIdentity": "a*"}},
            {"SourceIdentity": "ana"},
            {"SourceIdentity": "bob"},
        ),
        (
            {"Null": {"sts:TransitiveTagKeys": "true"}},
            {"Tags": tags(team="a")},
            {"Tags": tags(team="a"), "TransitiveTagKeys": ["team"]},
        ),
    ],
)
def test_a_trust_policy_restricts_them(role, assume, condition, allowed, denied):
    arn = role(trust_if=condition)
    assert code_of(lambda: assume(arn, **allowed)) is None
    assert code_of(lambda: assume(arn, **denied)) == "AccessDenied"


def test_the_largest_session_can_be_used(role, assume, may_send):
    arn = role({"aws:PrincipalTag/k00": "v" * 78})
    largest = tags(**{f"k{number:02}": "v" * 78 for number in range(50)})
    policy = document(allow("sqs:*"), allow("sqs:*", "arn:aws:sqs:*:*:" + "\xe4" * 300))
    assert may_send(assume(arn, Tags=largest, Policy=policy))
    too_large = tags(**{f"k{number}": "v" * 256 for number in range(50)})
    assert code_of(lambda: assume(arn, Tags=too_large)) == "PackedPolicyTooLarge"
