"""The fields and errors of IAM and STS responses, and the AWS managed policies.

Unless a test says otherwise, expected values are the responses of AWS that LocalStack recorded in
`tests/aws/services/{iam,sts}/*.snapshot.json`.
"""

import json

import pytest
from botocore.exceptions import ClientError

from squorum_tests.sqs import client
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.policies import allow, deny, document, trust

MANAGED = "arn:aws:iam::aws:policy/"
ROLE_FIELDS = {"Arn", "AssumeRolePolicyDocument", "CreateDate", "Path", "RoleId", "RoleName"}


def error_of(call, **arguments) -> tuple[str, str]:
    with pytest.raises(ClientError) as caught:
        call(**arguments)
    error = caught.value.response["Error"]
    return error["Code"], error["Message"]


@pytest.fixture
def policy(iam, unique):
    text = document(allow("sqs:ListQueues"), allow("sqs:SendMessage"))
    return iam.create_policy(PolicyName=unique(), PolicyDocument=text)["Policy"]


def test_each_operation_returns_its_own_fields_of_a_role(iam, unique):
    name = unique()
    created = iam.create_role(
        RoleName=name, AssumeRolePolicyDocument=trust(ACCOUNT), Description="a", Path=f"/{name}/"
    )["Role"]
    assert created.keys() == ROLE_FIELDS
    listed = {**created, "Description": "a", "MaxSessionDuration": 3600}
    assert iam.list_roles(PathPrefix=f"/{name}/")["Roles"] == [listed]
    assert iam.get_role(RoleName=name)["Role"] == {**listed, "RoleLastUsed": {}}
    updated = iam.update_role_description(RoleName=name, Description="b")["Role"]
    assert updated == {**created, "Description": "b"}


def test_the_type_of_a_permissions_boundary(iam, policy, unique):
    name, arn = unique(), policy["Arn"]
    user = iam.create_user(UserName=name, PermissionsBoundary=arn)["User"]
    iam.create_role(RoleName=name, AssumeRolePolicyDocument=trust(ACCOUNT))
    iam.put_role_permissions_boundary(RoleName=name, PermissionsBoundary=arn)
    expected = {"PermissionsBoundaryArn": arn, "PermissionsBoundaryType": "Policy"}
    for entity in (user, iam.get_user(UserName=name)["User"], iam.get_role(RoleName=name)["Role"]):
        assert entity["PermissionsBoundary"] == expected


def test_only_get_policy_returns_an_empty_list_of_tags(iam, policy):
    assert "Tags" not in policy
    assert iam.get_policy(PolicyArn=policy["Arn"])["Policy"] == {**policy, "Tags": []}


def test_iam_errors(iam, policy, unique):
    name, missing = unique(), policy["Arn"] + "x"
    iam.create_user(UserName=name)
    assert error_of(iam.attach_user_policy, UserName=name, PolicyArn="longpolicynamebutnoarn") == (
        "ValidationError",
        "Invalid ARN:  Could not be parsed!",
    )
    for call in (iam.get_policy_version, iam.set_default_policy_version):
        assert error_of(call, PolicyArn=missing, VersionId="v1") == (
            "NoSuchEntity",
            f"Policy {missing} version v1 does not exist or is not attachable.",
        )
    assert error_of(iam.get_policy_version, PolicyArn=policy["Arn"], VersionId="one") == (
        "ValidationError",
        "1 validation error detected: Value at 'versionId' failed to satisfy constraint: Member "
        r"must satisfy regular expression pattern: v[1-9][0-9]*(\.[A-Za-z0-9-]*)?",
    )
    assert (
        error_of(iam.get_access_key_last_used, AccessKeyId="AKIA" + "A" * 16)[0] == "AccessDenied"
    )


def test_simulation_names_the_deciding_statement(iam, policy, user, unique):
    """The form of the result is that of published responses of AWS."""
    name, queue = unique(), f"arn:aws:sqs:us-east-1:{ACCOUNT}:orders"
    user(deny("sqs:PurgeQueue"), name=name)
    iam.attach_user_policy(UserName=name, PolicyArn=policy["Arn"])
    allowed, denied, unmatched = iam.simulate_principal_policy(
        PolicySourceArn=f"arn:aws:iam::{ACCOUNT}:user/{name}",
        ActionNames=["sqs:SendMessage", "sqs:PurgeQueue", "sqs:DeleteQueue"],
        ResourceArns=[queue],
    )["EvaluationResults"]
    stored = json.dumps(
        iam.get_policy_version(PolicyArn=policy["Arn"], VersionId="v1")["PolicyVersion"][
            "Document"
        ],
        separators=(",", ":"),
    )
    statement = {
        "SourcePolicyId": policy["PolicyName"],
        "SourcePolicyType": "IAM Policy",
        "StartPosition": {"Line": 1, "Column": stored.index(",{") + 1},
        "EndPosition": {"Line": 1, "Column": stored.rindex("]") + 1},
    }
    common = {
        "EvalResourceName": queue,
        "MatchedStatements": [statement],
        "MissingContextValues": [],
    }
    assert allowed == {
        **common,
        "EvalActionName": "sqs:SendMessage",
        "EvalDecision": "allowed",
        "EvalDecisionDetails": {},
        "ResourceSpecificResults": [{**common, "EvalResourceDecision": "allowed"}],
    }
    assert denied["MatchedStatements"][0]["SourcePolicyId"] == f"user_{name}_own"
    assert (unmatched["EvalDecision"], unmatched["MatchedStatements"]) == ("implicitDeny", [])


def test_simulation_evaluates_the_boundary_by_itself(iam):
    results = iam.simulate_custom_policy(
        PolicyInputList=[document(allow("sqs:SendMessage"))],
        PermissionsBoundaryPolicyInputList=[document(allow("sqs:ListQueues"))],
        ActionNames=["sqs:SendMessage", "sqs:ListQueues", "sqs:DeleteQueue"],
    )["EvaluationResults"]
    details = [result["PermissionsBoundaryDecisionDetail"] for result in results]
    assert [it["AllowedByPermissionsBoundary"] for it in details] == [False, True, False]
    assert {result["EvalDecision"] for result in results} == {"implicitDeny"}


def test_unsupported_requests_name_squorum(node, iam, user, unique):
    name = unique()
    sts = client.of_service("sts", node.endpoint, user(allow("sts:*"), name=name))
    role = iam.create_role(RoleName=name, AssumeRolePolicyDocument=trust(ACCOUNT))["Role"]
    assume = {"RoleArn": role["Arn"], "RoleSessionName": "work"}
    tags = [{"Key": "a", "Value": "b"}]
    group = f"arn:aws:iam::{ACCOUNT}:group/a"
    for _, message in (
        error_of(iam.create_group, GroupName=name),
        error_of(iam.attach_user_policy, UserName=name, PolicyArn=MANAGED + "AmazonS3FullAccess"),
        error_of(iam.simulate_principal_policy, PolicySourceArn=group, ActionNames=["sqs:A"]),
        error_of(sts.get_federation_token, Name="work"),
        error_of(sts.get_session_token, SerialNumber="123456789", TokenCode="123456"),
    ):
        assert "Squorum does not support" in message
    for invalid in ({"Tags": [*tags, {"Key": "A", "Value": "c"}]}, {"TransitiveTagKeys": ["x"]}):
        assert error_of(sts.assume_role, **assume, **invalid)[0] == "InvalidParameterValue"


@pytest.mark.parametrize(
    ("name", "allowed", "denied"),
    [
        ("AmazonSNSReadOnlyAccess", "sns:GetSubscriptionAttributes sns:ListTopics", "sns:Publish"),
        (
            "ReadOnlyAccess",
            "sqs:ReceiveMessage sqs:GetQueueUrl sns:GetSubscriptionAttributes iam:GetRole",
            "sqs:DeleteMessage sqs:SendMessage sns:Publish iam:CreateUser sts:AssumeRole",
        ),
        (
            "PowerUserAccess",
            "sqs:DeleteQueue sns:Publish sts:AssumeRole iam:ListRoles",
            "iam:CreateAccessKey iam:ListUsers squorum:ChangeMembers",
        ),
    ],
)
def test_managed_policies(iam, unique, name, allowed, denied):
    """The expected decisions follow from the current documents of AWS."""
    user = iam.create_user(UserName=unique())["User"]
    iam.attach_user_policy(UserName=user["UserName"], PolicyArn=MANAGED + name)
    results = iam.simulate_principal_policy(
        PolicySourceArn=user["Arn"], ActionNames=f"{allowed} {denied}".split()
    )["EvaluationResults"]
    granted = [it["EvalActionName"] for it in results if it["EvalDecision"] == "allowed"]
    assert granted == allowed.split()
    version = iam.get_policy(PolicyArn=MANAGED + name)["Policy"]["DefaultVersionId"]
    assert iam.get_policy_version(PolicyArn=MANAGED + name, VersionId=version)["PolicyVersion"]


def test_the_tag_keys_of_a_user_ignore_case(iam, unique):
    name, tags = unique(), [{"Key": key, "Value": key} for key in "aA"]
    assert error_of(iam.create_user, UserName=name, Tags=tags) == (
        "InvalidInput",
        "Duplicate tag keys found. Please note that Tag keys are case insensitive.",
    )
    iam.create_user(UserName=name, Tags=tags[:1])
    iam.tag_user(UserName=name, Tags=tags[1:])
    assert iam.list_user_tags(UserName=name)["Tags"] == tags[1:]
