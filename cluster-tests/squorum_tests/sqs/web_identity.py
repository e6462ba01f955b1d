"""Roles that trust an OIDC issuer."""

import uuid

from botocore.exceptions import ClientError

from squorum_tests.programs.oidc_issuer import AUDIENCE, SUBJECT
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ANY, ROOT
from squorum_tests.sqs.policies import allow, document

INVALID, UNAVAILABLE = "InvalidIdentityToken", "IDPCommunicationError"


def trusting(provider: str, account: str = client.ACCOUNT) -> dict:
    return {
        "Effect": "Allow",
        "Principal": {"Federated": f"arn:aws:iam::{account}:oidc-provider/{provider}"},
        "Action": "sts:AssumeRoleWithWebIdentity",
        "Condition": {"StringEquals": {f"{provider}:sub": SUBJECT, f"{provider}:aud": AUDIENCE}},
    }


class WebRole:
    """A new role that may use SQS and read the cluster's status."""

    def __init__(self, endpoint: str, *statements: dict, **more):
        self.name = uuid.uuid4().hex
        self.iam = client.of_service("iam", endpoint, ROOT)
        self.sts = client.of_service("sts", endpoint, ANY)
        created = self.iam.create_role(
            RoleName=self.name, AssumeRolePolicyDocument=document(*statements), **more
        )
        self.arn, self.id = created["Role"]["Arn"], created["Role"]["RoleId"]
        policy = document(allow(["sqs:*", "squorum:GetStatus"]))
        self.iam.put_role_policy(RoleName=self.name, PolicyName="own", PolicyDocument=policy)

    def assume(self, token: str, **more) -> dict:
        parameters = {"RoleArn": self.arn, "RoleSessionName": "pod", **more}
        return self.sts.assume_role_with_web_identity(WebIdentityToken=token, **parameters)

    def error(self, token: str, **more) -> str | None:
        """Returns the error code, or None if the role is assumed."""
        try:
            self.assume(token, **more)
        except ClientError as error:
            code = error.response["Error"]["Code"]
            # Several SDKs retry this error only because of its status.
            status = error.response["ResponseMetadata"]["HTTPStatusCode"]
            assert code != UNAVAILABLE or status == 503
            return code
        return None
