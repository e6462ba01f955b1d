"""Users, their keys and sessions, made through IAM and STS."""

from typing import Any

from squorum_tests.sqs.access_keys import AccessKey
from squorum_tests.sqs.policies import document


def new_user(iam, name: str, *statements: dict) -> AccessKey:
    """A user who may do what these statements say, and a key of his."""
    iam.create_user(UserName=name)
    if statements:
        set_policy(iam, name, *statements)
    return new_key(iam, name)


def set_policy(iam, user: str, *statements: dict) -> None:
    """In place of what `new_user` gave."""
    policy = document(*statements)
    iam.put_user_policy(UserName=user, PolicyName="own", PolicyDocument=policy)


def delete_user(iam: Any, user: str) -> None:
    """Deletes a user that `new_user` created."""
    for key in iam.list_access_keys(UserName=user)["AccessKeyMetadata"]:
        iam.delete_access_key(UserName=user, AccessKeyId=key["AccessKeyId"])
    for policy in iam.list_user_policies(UserName=user)["PolicyNames"]:
        iam.delete_user_policy(UserName=user, PolicyName=policy)
    iam.delete_user(UserName=user)


def new_key(iam, user: str) -> AccessKey:
    made = iam.create_access_key(UserName=user)["AccessKey"]
    return AccessKey(made["AccessKeyId"], made["SecretAccessKey"])


def session_of(answer: dict) -> AccessKey:
    """What AssumeRole and GetSessionToken give."""
    given = answer["Credentials"]
    return AccessKey(given["AccessKeyId"], given["SecretAccessKey"], given["SessionToken"])


def printed_key(printed: dict) -> AccessKey:
    """Returns the key in the JSON output of `squorum user` or `squorum secure`."""
    return AccessKey(printed["access_key_id"], printed["secret_access_key"])
