"""The cases for the AWS APIs.

A call gets each of its service's default values that its action has a parameter for. A case's own
values take precedence, and `None` omits a parameter. The cases run in order, so that most of them
can use the resources that an earlier one has created.
"""

import json
from dataclasses import dataclass
from functools import cache
from typing import Any

from features.api import BATCH, BODY_BYTES, arn, body, url
from features.messages import Subscriber
from features.survey.case import Call, Case, each, returned
from features.survey.scene import FULL_ACCESS, TASKS
from features.testbed import wait
from squorum_tests.programs.oidc_issuer import Issuer
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS
from squorum_tests.sqs.policies import allow, document, trust
from squorum_tests.sqs.schedule import FUTURE, ROLE


@dataclass(frozen=True)
class Service:
    defaults: dict[str, Any]
    cases: list[Case]


def message(call: Call) -> str:
    return body(BODY_BYTES * call.scene.width)


def batch(member: str) -> list[dict[str, Any]]:
    return [{"Id": str(n), member: message} for n in range(BATCH)]


def tag_keys(call: Call) -> list[str]:
    return [f"key-{n}" for n in range(3 * call.scene.width)]


def tag_map(call: Call) -> dict[str, str]:
    return dict.fromkeys(tag_keys(call), "value")


def tag_list(call: Call) -> list[dict[str, str]]:
    return [{"Key": key, "Value": "value"} for key in tag_keys(call)]


def policy(call: Call) -> str:
    return document(*(allow("sqs:SendMessage", arn("sqs", f"queue-{n}-*")) for n in call.widths))


def filter_policy(call: Call) -> str:
    return json.dumps({"kind": [f"kind-{n}" for n in range(3 * call.scene.width)]})


def handles(call: Call) -> list[dict[str, Any]]:
    """Omits the first message, which the actions for single messages use."""
    found = call.returned("ReceiveMessage", "ReceiptHandle")[1:]
    return [{"Id": str(n), "ReceiptHandle": handle} for n, handle in enumerate(found)]


def extensions(call: Call) -> list[dict[str, Any]]:
    return [entry | {"VisibilityTimeout": 900} for entry in handles(call)]


def confirmation_token(call: Call) -> str:
    topic = call.resolve(arn("sns", "$name"))
    wait(lambda: topic in Subscriber.tokens, "the confirmation request")
    return Subscriber.tokens.pop(topic)


@cache
def identity_token(issuer: Issuer) -> str:
    return issuer.token()


BACKLOG = {"QueueUrl": url("backlog")}
TASK = {"SourceArn": arn("sqs", "dead-$number")}

SQS = Service(
    {
        **{"QueueName": "$name", "QueueUrl": url("$name"), "AttributeNames": ["All"]},
        **{"Attributes": {"VisibilityTimeout": "45"}, "Tags": tag_map, "TagKeys": tag_keys},
        **{"Label": "own", "AWSAccountIds": [OTHER_ACCOUNTS[0]], "Actions": ["SendMessage"]},
        **{"MessageBody": message, "MaxNumberOfMessages": BATCH, "VisibilityTimeout": 600},
        "ReceiptHandle": returned("ReceiveMessage", "ReceiptHandle"),
        "TaskHandle": returned("StartMessageMoveTask", "TaskHandle"),
    },
    [
        Case("SendMessage", BACKLOG),
        Case("SendMessageBatch", BACKLOG | {"Entries": batch("MessageBody")}),
        Case("ReceiveMessage", BACKLOG, expect="ReceiptHandle"),
        Case("ChangeMessageVisibilityBatch", BACKLOG | {"Entries": extensions}),
        *each("ChangeMessageVisibility DeleteMessage", BACKLOG),
        Case("DeleteMessageBatch", BACKLOG | {"Entries": handles}),
        Case("GetQueueAttributes", BACKLOG, "backlog"),
        Case("GetQueueAttributes", {"QueueUrl": url("groups.fifo")}, "FIFO"),
        Case("ListQueues", expect="crowd-0"),
        Case("ListDeadLetterSourceQueues", {"QueueUrl": url("dead")}, expect="crowd-0"),
        Case("ListDeadLetterSourceQueues", {"QueueUrl": url("dead-0")}, "one", expect="source-0"),
        Case("StartMessageMoveTask", TASK | {"MaxNumberOfMessagesPerSecond": 1}, calls=TASKS),
        Case("ListMessageMoveTasks", TASK, calls=TASKS, expect="RUNNING"),
        Case("CancelMessageMoveTask", calls=TASKS),
        Case("CreateQueue", has_background=True),
        Case("CreateQueue", variant="existing"),
        *each("GetQueueUrl GetQueueAttributes TagQueue ListQueueTags UntagQueue"),
        *each("AddPermission RemovePermission"),
        Case("SetQueueAttributes", {"Attributes": {"DelaySeconds": "1"}}, has_background=True),
        *each("PurgeQueue DeleteQueue", has_background=True),
    ],
)

HUB = {"TopicArn": arn("sns", "hub")}
FILTERED = {"TopicArn": arn("sns", "filtered")}
PLAIN = {"TopicArn": arn("sns", "plain")}
KIND = {"MessageAttributes": {"kind": {"DataType": "String", "StringValue": "crowd-0"}}}
HTTP = {"Protocol": "http", "Endpoint": lambda call: f"{Subscriber.url}/{call.number}"}
NEW_FILTER = {"AttributeName": "FilterPolicy", "AttributeValue": filter_policy}

SNS = Service(
    {
        **{"Name": "$name", "TopicArn": arn("sns", "$name"), "ResourceArn": arn("sns", "$name")},
        **{"Tags": tag_list, "TagKeys": tag_keys, "Message": message, "phoneNumber": "+15550100"},
        **{"Label": "own", "AWSAccountId": [OTHER_ACCOUNTS[0]], "ActionName": ["Publish"]},
        **{"Protocol": "sqs", "Endpoint": arn("sqs", "inbox")},
        **{"AttributeName": "DisplayName", "AttributeValue": "$name"},
        "SubscriptionArn": returned("Subscribe", "SubscriptionArn"),
    },
    [
        Case("Publish", PLAIN),
        Case("Publish", FILTERED | KIND, "one of many filters matches"),
        Case("PublishBatch", PLAIN | {"PublishBatchRequestEntries": batch("Message")}),
        *each("ListTopics ListSubscriptions", expect="crowd-"),
        Case("ListSubscriptionsByTopic", HUB, expect="crowd-"),
        Case("GetTopicAttributes", HUB, "many subscriptions"),
        *each("CreateTopic GetTopicAttributes SetTopicAttributes AddPermission RemovePermission"),
        *each("UntagResource TagResource ListTagsForResource GetDataProtectionPolicy"),
        Case("PutDataProtectionPolicy", {"DataProtectionPolicy": ""}),
        *each("Subscribe GetSubscriptionAttributes"),
        Case("SetSubscriptionAttributes", NEW_FILTER),
        Case("Unsubscribe"),
        Case("Subscribe", HUB | {"Endpoint": arn("sqs", "absent-$number")}, "many subscriptions"),
        Case("SetSubscriptionAttributes", NEW_FILTER, "many subscriptions"),
        Case("Unsubscribe", variant="many subscriptions"),
        Case(
            "Subscribe",
            HTTP,
            "HTTP",
            has_background=True,
            reason="creates a delivery queue, and signs and posts a confirmation",
        ),
        Case("ConfirmSubscription", {"Token": confirmation_token}),
        Case("DeleteTopic", variant="one HTTP subscription", has_background=True),
        # Squorum has no SMS or mobile push, so these return a constant or an error.
        *each("CheckIfPhoneNumberIsOptedOut GetSMSAttributes ListOriginationNumbers"),
        *each("ListPhoneNumbersOptedOut ListPlatformApplications ListSMSSandboxPhoneNumbers"),
        Case("CreatePlatformApplication", status=400),
        *each("CreatePlatformEndpoint GetEndpointAttributes SetEndpointAttributes", status=400),
        *each("GetPlatformApplicationAttributes SetPlatformApplicationAttributes", status=400),
        Case("ListEndpointsByPlatformApplication", status=400),
    ],
)

IAM = Service(
    {
        **{"UserName": "$name", "RoleName": "$name", "PolicyName": "$name", "VersionId": "v1"},
        **{"PolicyArn": arn("iam", "policy/$name"), "PolicySourceArn": arn("iam", "user/$name")},
        **{"PolicyDocument": policy, "PolicyInputList": [policy], "Status": "Inactive"},
        **{"Tags": tag_list, "TagKeys": tag_keys, "Description": "$name"},
        "AssumeRolePolicyDocument": trust(arn("iam", "root")),
        "PermissionsBoundary": arn("iam", "policy/$name"),
        "AccessKeyId": returned("CreateAccessKey", "AccessKeyId"),
        "ActionNames": ["sqs:SendMessage"],
        "ResourceArns": lambda call: [arn("sqs", f"queue-{n}-a") for n in call.widths],
    },
    [
        *each("ListUsers ListRoles ListPolicies", expect="crowd-"),
        Case("ListEntitiesForPolicy", {"PolicyArn": FULL_ACCESS}, "many users"),
        *each("CreatePolicy CreateUser CreateRole CreatePolicyVersion CreateAccessKey"),
        *each("PutUserPolicy PutRolePolicy AttachUserPolicy AttachRolePolicy"),
        *each("GetUser GetRole GetPolicy GetPolicyVersion GetUserPolicy GetRolePolicy"),
        *each("GetAccessKeyLastUsed ListAccessKeys ListEntitiesForPolicy ListPolicyVersions"),
        *each(
            "ListUserPolicies ListRolePolicies ListAttachedUserPolicies ListAttachedRolePolicies"
        ),
        *each("ListUserTags ListRoleTags ListPolicyTags ListAccountAliases ListGroupsForUser"),
        *each("ListInstanceProfilesForRole ListMFADevices ListVirtualMFADevices ListSSHPublicKeys"),
        *each("ListServiceSpecificCredentials ListSigningCertificates SimulatePrincipalPolicy"),
        Case("SimulateCustomPolicy"),
        Case("DeleteLoginProfile", status=404),
        *each("UntagUser UntagRole UntagPolicy TagUser TagRole TagPolicy UpdateAccessKey"),
        Case("UpdateUser", {"NewPath": "/moved/"}),
        Case("UpdateRole", {"MaxSessionDuration": 7200}),
        Case("UpdateRoleDescription", {"Description": "changed"}),
        Case("UpdateAssumeRolePolicy", {"PolicyDocument": trust(arn("iam", "user/crowd-0"))}),
        Case("SetDefaultPolicyVersion", {"VersionId": "v2"}),
        *each("DeleteUserPermissionsBoundary DeleteRolePermissionsBoundary"),
        *each("PutUserPermissionsBoundary PutRolePermissionsBoundary"),
        *each("DeleteUserPolicy DeleteRolePolicy DetachUserPolicy DetachRolePolicy"),
        *each("DeleteAccessKey DeletePolicyVersion DeleteUser DeleteRole DeletePolicy"),
    ],
)

STS = Service(
    {
        **{"RoleArn": arn("iam", "role/crowd-0"), "RoleSessionName": "$name", "Policy": policy},
        "WebIdentityToken": lambda call: identity_token(call.scene.issuer),
    },
    each("GetCallerIdentity GetSessionToken AssumeRole AssumeRoleWithWebIdentity"),
)

LAMBDA = Service(
    {
        **{"FunctionName": "worker", "Enabled": False, "Tags": tag_map, "TagKeys": tag_keys},
        "UUID": returned("CreateEventSourceMapping", "UUID"),
        "Resource": returned("CreateEventSourceMapping", "EventSourceMappingArn"),
    },
    [
        *each("GetFunction GetFunctionConfiguration"),
        Case("ListEventSourceMappings", {"FunctionName": None}, expect="crowd-"),
        Case(
            "CreateEventSourceMapping",
            {"EventSourceArn": arn("sqs", "inbox-$number")},
            has_background=True,
        ),
        Case(
            "ListEventSourceMappings",
            {"EventSourceArn": arn("sqs", "inbox-$number")},
            "of one queue",
            expect="inbox-",
        ),
        *each("GetEventSourceMapping ListTags UntagResource TagResource"),
        Case("UpdateEventSourceMapping", {"BatchSize": 5}),
        Case("DeleteEventSourceMapping"),
    ],
)

SCHEDULER = Service(
    {
        **{"Name": "$name", "Tags": tag_list, "TagKeys": tag_keys},
        **{"ScheduleExpression": FUTURE, "FlexibleTimeWindow": {"Mode": "OFF"}},
        "ResourceArn": arn("scheduler", "schedule-group/$name"),
        "Target": {"Arn": arn("sqs", "inbox"), "RoleArn": ROLE, "Input": message},
    },
    [
        Case("ListSchedules", expect="crowd-"),
        Case("ListScheduleGroups", expect="empty-"),
        Case("ListSchedules", {"GroupName": "default"}, "of one group", expect="crowd-"),
        Case("ListSchedules", {"NamePrefix": "crowd-99"}, "by prefix", expect="crowd-99"),
        *each("CreateSchedule GetSchedule"),
        Case("UpdateSchedule", {"ScheduleExpression": "cron(0 3 1 1 ? 2099)"}),
        Case("DeleteSchedule"),
        Case("CreateScheduleGroup", has_background=True),
        *each("GetScheduleGroup ListTagsForResource UntagResource TagResource"),
        Case("DeleteScheduleGroup", has_background=True),
    ],
)

SERVICES = {
    "sqs": SQS,
    "sns": SNS,
    "iam": IAM,
    "sts": STS,
    "lambda": LAMBDA,
    "scheduler": SCHEDULER,
}


def request(service: str, case: Case, call: Call) -> bytes:
    api = call.scene.apis[service]
    known = api.parameters(case.action)
    values = {name: value for name, value in SERVICES[service].defaults.items() if name in known}
    given = {name: value for name, value in {**values, **case.values}.items() if value is not None}
    return api.request(case.action, **call.resolve(given))
