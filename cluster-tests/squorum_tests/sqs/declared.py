"""The actions and admin routes that the source declares."""

import json
import re

from squorum_tests.repository import ROOT
from squorum_tests.sqs.policies import document, trust

# Valid values for the required members of IAM and STS requests.
IAM_VALUES: dict[str, object] = {
    "AccessKeyId": "AKIAIOSFODNN7EXAMPLE",
    "ActionNames": ["sqs:SendMessage"],
    "AssumeRolePolicyDocument": trust("*"),
    "Description": "x",
    "PermissionsBoundary": "arn:aws:iam::000000000000:policy/x",
    "PolicyArn": "arn:aws:iam::000000000000:policy/x",
    "PolicyDocument": document(),
    "PolicyInputList": [document()],
    "PolicyName": "x",
    "PolicySourceArn": "arn:aws:iam::000000000000:user/x",
    "RoleArn": "arn:aws:iam::000000000000:role/x",
    "RoleName": "x",
    "RoleSessionName": "xx",
    "Status": "Inactive",
    "TagKeys": ["a"],
    "Tags": [{"Key": "a", "Value": "b"}],
    "UserName": "somebody",
    "VersionId": "v1",
}


def declared_actions(service: str) -> set[str]:
    """Returns the variants of the enum that lists the actions of a service."""
    special = {
        "sqs": "sqs/generated/names.rs",
        "lambda": "lambda/route.rs",
        "scheduler": "scheduler/route.rs",
    }
    source = special.get(service, f"{service}/generated.rs")
    crate = "aws-control" if service in ("iam", "lambda", "sts") else "aws"
    text = (ROOT / "crates/api" / crate / "src" / source).read_text()
    return set(re.findall(r"\w+", text.split("enum Action {")[1].split("}")[0]))


def admin_routes() -> set[tuple[str, str]]:
    """Returns the method and the path of every route."""
    openapi = json.loads((ROOT / "docs/reference/admin-api.openapi.json").read_text())
    return {(method.upper(), path) for path, item in openapi["paths"].items() for method in item}
