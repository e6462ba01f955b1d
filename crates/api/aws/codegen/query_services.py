"""Generates tables of the supported IAM, SNS and STS actions, with the names and constraints of their
parameters. `generate.py` writes the tables to `generated.rs` in each service's folder.
"""

import re

import botocore
import botocore.loaders

# The lists include actions for unsupported features, because Terraform calls them regardless.
SERVICES = {
    ("iam", "2010-05-08"): """
        CreateUser GetUser ListUsers UpdateUser DeleteUser
        CreateAccessKey ListAccessKeys UpdateAccessKey DeleteAccessKey GetAccessKeyLastUsed
        PutUserPolicy GetUserPolicy ListUserPolicies DeleteUserPolicy
        AttachUserPolicy DetachUserPolicy ListAttachedUserPolicies
        PutUserPermissionsBoundary DeleteUserPermissionsBoundary
        TagUser UntagUser ListUserTags
        CreateRole GetRole ListRoles UpdateRole UpdateRoleDescription UpdateAssumeRolePolicy DeleteRole
        PutRolePolicy GetRolePolicy ListRolePolicies DeleteRolePolicy
        AttachRolePolicy DetachRolePolicy ListAttachedRolePolicies
        PutRolePermissionsBoundary DeleteRolePermissionsBoundary
        TagRole UntagRole ListRoleTags
        CreatePolicy GetPolicy ListPolicies DeletePolicy ListEntitiesForPolicy
        CreatePolicyVersion GetPolicyVersion ListPolicyVersions SetDefaultPolicyVersion
        DeletePolicyVersion TagPolicy UntagPolicy ListPolicyTags
        SimulateCustomPolicy SimulatePrincipalPolicy
        ListGroupsForUser ListInstanceProfilesForRole ListAccountAliases ListSSHPublicKeys
        ListMFADevices ListVirtualMFADevices ListSigningCertificates ListServiceSpecificCredentials
        DeleteLoginProfile
    """,
    ("sns", "2010-03-31"): """
        CreateTopic DeleteTopic GetTopicAttributes SetTopicAttributes ListTopics
        Subscribe ConfirmSubscription Unsubscribe GetSubscriptionAttributes SetSubscriptionAttributes
        ListSubscriptions ListSubscriptionsByTopic Publish PublishBatch AddPermission RemovePermission
        TagResource UntagResource ListTagsForResource GetDataProtectionPolicy PutDataProtectionPolicy
        CreatePlatformApplication ListPlatformApplications GetPlatformApplicationAttributes
        SetPlatformApplicationAttributes CreatePlatformEndpoint ListEndpointsByPlatformApplication
        GetEndpointAttributes SetEndpointAttributes GetSMSAttributes CheckIfPhoneNumberIsOptedOut
        ListPhoneNumbersOptedOut ListOriginationNumbers ListSMSSandboxPhoneNumbers
    """,
    ("sts", "2011-06-15"): "AssumeRole AssumeRoleWithWebIdentity GetCallerIdentity GetSessionToken",
}

# Maps each regular expression in the model to its name in `protocol/query/pattern.rs`.
PATTERNS = {
    None: "Any",
    r"[\w+=,.@-]+": "Name",
    r"[\w+=,.@-]*": "SessionName",
    r"[\w+=,.@:\/-]*": "ExternalId",
    r"[\w+=/:,.@-]*": "SerialNumber",
    r"[\d]*": "Digits",
    r"[\w]+": "Word",
    r"(\u002F)|(\u002F[\u0021-\u007E]+\u002F)": "Path",
    r"((/[A-Za-z0-9\.,\+@=_-]+)*)/": "PolicyPath",
    r"\u002F[\u0021-\u007F]*": "PathPrefix",
    r"v[1-9][0-9]*(\.[A-Za-z0-9-]*)?": "VersionId",
    r"[\u0020-\u00FF]+": "Latin",
    r"[\u0009\u000A\u000D\u0020-\u00FF]+": "Document",
    r"[\u0009\u000A\u000D\u0020-\u007E\u00A1-\u00FF]*": "Description",
    r"[\u0009\u000A\u000D\u0020-\u007E\u0085\u00A0-\uD7FF\uE000-\uFFFD\u10000-\u10FFFF]+": "Arn",
    r"[\p{L}\p{Z}\p{N}_.:/=+\-@]+": "TagText",
    r"[\p{L}\p{Z}\p{N}_.:/=+\-@]*": "TagText",
}

# The crate that implements each service.
CRATES = {"iam": "aws-control", "sns": "aws", "sts": "aws-control"}


def constant(name):
    return re.sub(r"(?<=[a-z0-9])(?=[A-Z])", "_", name).upper()


class Table:
    def __init__(self, service, version, actions):
        model = botocore.loaders.Loader().load_service_model(service, "service-2", version)
        self.title = f"botocore {botocore.__version__}, {service} {version}"
        self.shapes, self.operations = model["shapes"], model["operations"]
        self.actions = sorted(actions.split())
        # Whether to generate the `ALL` constant, which STS does not use.
        self.has_list = service != "sts"
        self.visibility = "pub(crate)" if CRATES[service] == "aws" else "pub"

    def members(self, name):
        shape = self.shapes[name]
        required = shape.get("required", [])
        out = "&[\n"
        for member, target in shape["members"].items():
            kind = "required" if member in required else "optional"
            out += f'{kind}("{member}", &{constant(target["shape"])}),\n'
        return out + "]"

    def shape(self, name):
        shape = self.shapes[name]
        kind, maximum, minimum = shape["type"], shape.get("max"), shape.get("min", 0)
        if "enum" in shape:
            return "Shape::Choice(&[" + ", ".join(f'"{value}"' for value in shape["enum"]) + "])"
        if kind in ("string", "blob"):
            pattern = PATTERNS[shape.get("pattern")]
            return f"text({minimum}, {maximum or 'usize::MAX'}, Pattern::{pattern})"
        if kind == "integer":
            return f"Shape::Integer({minimum}..={maximum or 'i64::MAX'})"
        if kind == "boolean":
            return "Shape::Boolean"
        if kind == "list":
            element = constant(shape["member"]["shape"])
            return f"list(&{element}, {maximum or 'usize::MAX'})"
        if kind == "map":
            key, value = (shape[part].get("locationName", part) for part in ("key", "value"))
            return f'map("{key}", "{value}", &{constant(shape["value"]["shape"])})'
        assert kind == "structure", kind
        return f"Shape::Structure({self.members(name)})"

    def reachable(self):
        todo = [self.operations[action]["input"]["shape"] for action in self.actions]
        inputs, seen = set(todo), set()
        while todo:
            name = todo.pop()
            if name in seen:
                continue
            seen.add(name)
            shape = self.shapes[name]
            todo += [member["shape"] for member in shape.get("members", {}).values()]
            todo += [shape[part]["shape"] for part in ("member", "value") if part in shape]
        return sorted(seen - inputs)

    def code(self, enumeration):
        """Returns the Rust source. `enumeration` is the function that generates an enum."""
        out = [f"// Generated by codegen/generate.py from {self.title}.\n"]
        out.append("// Do not edit this file. Change the generator and run it again.\n\n")
        shapes = {constant(name): self.shape(name) for name in self.reachable()}
        body = "".join(f"static {name}: Shape = {shape};\n" for name, shape in shapes.items())
        inputs = [self.operations[action]["input"]["shape"] for action in self.actions]
        members = "".join(
            f"// {action}\n{self.members(shape)},\n"
            for action, shape in zip(self.actions, inputs, strict=True)
        )
        helpers = ["Field", "Pattern", "Shape", "list", "map", "optional", "required", "text"]
        used = [name for name in helpers if re.search(rf"\b{name}\b", f"Field {body} {members}")]
        out.append(f"use squorum_aws_protocol::query::model::{{{', '.join(used)}}};\n")
        actions = [(action, action) for action in self.actions]
        out.append(
            enumeration(
                "Action", "An action of this service.", actions, self.has_list, self.visibility
            )
        )
        out.append("\nimpl Action {\n    /// Returns the parameters that the action accepts.\n")
        out.append("    pub(crate) fn members(self) -> &'static [Field] {\n")
        out.append("        MEMBERS[self as usize]\n    }\n}\n\n")
        out.append("/// The parameters of each action, indexed by `Action`.\n")
        out.append(f"static MEMBERS: [&[Field]; {len(self.actions)}] = [\n{members}];\n\n{body}")
        return "".join(out)


def files(enumeration):
    """Returns the contents of each generated file, keyed by its path relative to `crates/api`."""
    return {
        f"{CRATES[key[0]]}/src/{key[0]}/generated.rs": Table(*key, actions).code(enumeration)
        for key, actions in SERVICES.items()
    }
