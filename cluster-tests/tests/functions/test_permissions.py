"""Mappings with authentication enabled, and their audit events.

tests/security/test_permission_matrix.py checks that each action needs its own permission.
"""

import json

import pytest

from squorum_tests.programs.function import Function, write_configuration
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS, ROOT, AccessKey, root_of
from squorum_tests.sqs.bulk import wait_until_empty
from squorum_tests.sqs.identities import new_user, set_policy
from squorum_tests.sqs.mapping import Mapping, filters, lambda_at, rejected, rest_call
from squorum_tests.sqs.policies import allow, document
from squorum_tests.sqs.signatures import Signer
from squorum_tests.waiting import wait_for

CONSUME = ["sqs:ReceiveMessage", "sqs:DeleteMessage", "sqs:GetQueueAttributes"]
MANAGE = allow("lambda:*EventSourceMapping*")


def denied(action):
    return rejected(f"…is not authorized to perform: {action}", "AccessDeniedException")


@pytest.fixture(scope="module")
def functions():
    with Function("resize") as resize, Function("billing") as billing:
        yield resize, billing


@pytest.fixture(scope="module")
def shared_nodes(start_closed_for_module, tmp_path_factory, functions):
    arguments = write_configuration(tmp_path_factory.mktemp("secured") / "c.toml", functions)
    return [start_closed_for_module(*arguments, "--audit-log", "audit.json")]


@pytest.fixture
def api(node):
    return lambda_at(node.endpoint, ROOT)


@pytest.fixture
def user(node, unique):
    """Returns the client of a new user, and a function that replaces the user's policy."""
    iam, name = client.of_service("iam", node.endpoint, ROOT), unique()
    api = lambda_at(node.endpoint, new_user(iam, name))
    return api, lambda *statements: set_policy(iam, name, *statements)


@pytest.mark.lambda_fact("1.9")
def test_signatures_cover_encoded_paths(node, api, queue, functions):
    mapping = Mapping(api, queue().arn, "resize", Tags={"a b": "c"})
    assert mapping.tags() == {"a b": "c"}
    api.untag_resource(Resource=mapping.arn, TagKeys=["a b", "z", "c"])
    api.get_function(FunctionName=f"{functions[0].arn}:$LATEST")
    request = rest_call(api, "DeleteEventSourceMapping", UUID=mapping.uuid)
    for attempt in (request, Signer(AccessKey(ROOT.id, "wrong"), service="lambda").sign(request)):
        answer = attempt.send()
        assert (answer.status, "x-amzn-errortype" in answer.headers) == (403, True), answer
    assert lambda_at(node.endpoint, ROOT).list_tags(Resource=mapping.arn)["Tags"] == {}


def test_the_creator_needs_access_to_this_queue_and_this_function(user, queue, functions):
    (api, grant), (resize, _) = user, functions
    own, other = queue(), queue()
    grant(MANAGE, allow("lambda:InvokeFunction", resize.arn), allow(CONSUME, own.arn))
    with denied("sqs:"):
        Mapping(api, other.arn, "resize")
    with denied("lambda:InvokeFunction"):
        Mapping(api, own.arn, "billing")
    mapping = Mapping(api, own.arn, "resize")
    with denied("lambda:InvokeFunction"):
        mapping.update(FunctionName="billing")
    # A running mapping needs no Allow. test_owners.py covers the effect of a Deny.
    grant(allow("s3:*"))
    sent = own.send()
    wait_until_empty(own)
    assert resize.records[-1]["messageId"] == sent["MessageId"]


def test_without_access_to_the_queue_a_mapping_can_only_be_stopped(api, user, queue):
    """Otherwise a filter would let the caller delete the queue's messages."""
    mapping = Mapping(api, queue().arn, "resize")
    mapping.api, grant = user
    grant(allow("lambda:*"))
    for change in (filters({"body": ["none"]}), {"Enabled": False, "BatchSize": 1}):
        with denied("sqs:"):
            mapping.update(**change)
    grant(MANAGE)
    mapping.update(Enabled=False)
    with denied(""):
        mapping.update(Enabled=True)
    mapping.delete()


def test_a_denied_caller_cannot_tell_whether_a_queue_exists(user, queue):
    api, grant = user
    grant(allow("lambda:*"))
    with denied("sqs:"):
        Mapping(api, f"{queue().arn}-missing", "resize")


def test_a_policy_can_name_one_mapping_or_one_function(api, user, queue, functions):
    own, other = (Mapping(api, queue().arn, name) for name in ("resize", "billing"))
    own.api, grant = user
    other.api = own.api
    of_resize = {"ArnEquals": {"lambda:FunctionArn": functions[0].arn}}
    using = allow(["lambda:InvokeFunction", *CONSUME])
    for statement in ({**MANAGE, "Resource": own.arn}, {**MANAGE, "Condition": of_resize}):
        grant(statement, using)
        own.get()
        own.update(BatchSize=1)
        for action, call in (
            ("Get", other.get),
            ("Update", other.update),
            ("Delete", other.delete),
        ):
            with denied(f"lambda:{action}EventSourceMapping"):
                call()
    with denied("lambda:UpdateEventSourceMapping"):
        own.update(FunctionName="billing")
    with denied("lambda:UpdateEventSourceMapping"):
        other.update(FunctionName="resize")
    with denied("lambda:CreateEventSourceMapping"):
        Mapping(own.api, queue().arn, "billing")
    Mapping(own.api, queue().arn, "resize")


@pytest.mark.lambda_fact("7.11")
def test_a_queue_policy_can_admit_another_account(node, api, queue, functions):
    source, account = queue(), OTHER_ACCOUNTS[0]
    theirs = lambda_at(node.endpoint, root_of(account))
    with denied("sqs:"):
        Mapping(theirs, source.arn, "resize")
    source.set(Policy=document(allow(CONSUME, source.arn, Principal={"AWS": account})))
    Mapping(theirs, source.arn, "resize")
    source.send()
    wait_until_empty(source)
    assert functions[0].records[-1]["eventSourceARN"] == source.arn
    ours = Mapping(api, queue().arn, "resize")
    with pytest.raises(theirs.exceptions.ClientError):
        theirs.tag_resource(Resource=ours.arn, Tags={"a": "b"})
    assert ours.tags() == {}


def test_a_queue_owner_revokes_another_accounts_mapping_through_the_policy(node, queue):
    source, account = queue(), OTHER_ACCOUNTS[0]
    policy = document(allow(CONSUME, source.arn, Principal={"AWS": account}))
    source.set(Policy=policy)
    mapping = Mapping(lambda_at(node.endpoint, root_of(account)), source.arn, "billing")
    source.set(Policy="")
    wait_for(lambda: "push-idle" in node.admin_get("/status", 30)[1])
    source.send()
    assert source.counters() == (1, 0, 0)
    with denied("sqs:"):
        mapping.update(Enabled=True)
    source.set(Policy=policy)
    wait_until_empty(source)


def test_every_call_is_audited(node, api, user, queue):
    def events():
        lines = log.read_text().splitlines(keepends=True)
        found = [json.loads(line) for line in lines if line.endswith("\n")]
        found = [event for event in found if event["eventSource"] == "lambda.amazonaws.com"]
        ours = [n for n, event in enumerate(found) if source.name in json.dumps(event)]
        return found[ours[0] :] if ours and len(found) >= ours[0] + len(expected) else None

    log, source = node.directory / "audit.json", queue()
    mapping = Mapping(api, source.arn, "resize")
    mapping.get()
    mapping.update(BatchSize=1)
    api.list_event_source_mappings()
    api.tag_resource(Resource=mapping.arn, Tags={"a": "b"})
    mapping.tags()
    api.untag_resource(Resource=mapping.arn, TagKeys=["a"])
    api.get_function(FunctionName="resize")
    api.get_function_configuration(FunctionName="resize")
    with denied("lambda:DeleteEventSourceMapping"):
        user[0].delete_event_source_mapping(UUID=mapping.uuid)
    mapping.delete()
    expected = [
        *(f"{verb}EventSourceMapping" for verb in ("Create", "Get", "Update")),
        *("ListEventSourceMappings", "TagResource", "ListTags", "UntagResource"),
        *("GetFunction", "GetFunctionConfiguration", *["DeleteEventSourceMapping"] * 2),
    ]
    found = wait_for(events)
    assert [event["eventName"] for event in found] == expected
    assert [it["readOnly"] for it in found] == [it.startswith(("Get", "List")) for it in expected]
    created, *_, refused, deleted = found
    assert created["requestParameters"]["functionName"] == "resize"
    assert mapping.uuid in json.dumps(created["responseElements"])
    assert (refused["userIdentity"]["type"], deleted["userIdentity"]["type"]) == ("IAMUser", "Root")
    assert refused["errorCode"].startswith("AccessDenied")
    assert mapping.arn in [resource["ARN"] for resource in deleted["resources"]]
