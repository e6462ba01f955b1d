"""The user that `squorum user add --on-call` creates sees no secret and changes nothing."""

import configparser
import json

import pytest

from squorum_tests.nodes.node import Node, free_port
from squorum_tests.nodes.shell import Shell
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS, ROOT, AccessKey, root_of
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.declared import IAM_VALUES, admin_routes, declared_actions
from squorum_tests.sqs.every_action import as_form, calls, json_call, query_call
from squorum_tests.sqs.mapping import Mapping, lambda_at, rest_call
from squorum_tests.sqs.policies import allow, document, trust
from squorum_tests.sqs.queue import Queue, code_of, create_queue
from squorum_tests.sqs.signatures import Request, Signer
from squorum_tests.sqs.topic import Topic, envelope_in

OWN_PERMISSIONS = "/session/permissions"
SCHEDULE = "/schedules/{group}/{name}"
PEEKS = {f"/queues/{{account}}/{{name}}/{it}" for it in ("messages", "groups", "causes")}
PRIVILEGED = {"/access", "/backup/chunk", "/backup/chunks", "/restore", f"{SCHEDULE}/check"}
QUERIES = {
    "/status/queue": (("name", "jobs.fifo"),),
    "/policy/explain": (("action", "sqs:ListQueues"), ("user", "ana")),
}
# The first reveals the secrets in a URL. The others belong to features that Squorum does not have.
DENIED_READS = {
    "GetSubscriptionAttributes",
    *("GetEndpointAttributes", "GetPlatformApplicationAttributes", "GetSMSAttributes"),
}
both_kinds = pytest.mark.parametrize("options", [(), ("--read-messages",)], ids=["plain", "reads"])


class OnCall:
    def __init__(self, node: Node, *options: str):
        self.node, self.key = node, ROOT
        printed = configparser.ConfigParser()
        printed.read_string(self.succeed("user", "add", "ana", "--on-call", *options))
        profile = printed["ana"]
        self.key = AccessKey(profile["aws_access_key_id"], profile["aws_secret_access_key"])

    def succeed(self, *arguments: str) -> str:
        variables = {"AWS_ENDPOINT_URL": self.node.endpoint, **self.key.environment}
        return Shell(self.node.directory, self.node, variables).run(*arguments)

    def admin(self, method: str, route: str, account: str = ACCOUNT):
        name = {"topics": "events", "functions": "f"}.get(route.split("/")[1], "jobs.fifo")
        path = route.format(account=account, name=name, group="default")
        host = f"127.0.0.1:{self.node.admin_port}"
        body = json.dumps({"message": "m"}).encode() if method == "POST" else b""
        if route == OWN_PERMISSIONS:
            body = b'{"checks": []}'
        headers = {"content-type": "application/json"}
        request = Request(method, host, path, QUERIES.get(route, ()), headers, body)
        return Signer(self.key, service="squorum").sign(request).send()


def new_queue(node: Node, key: AccessKey = ROOT) -> Queue:
    queue = create_queue(client.of_service("sqs", node.endpoint, key), "jobs.fifo")
    queue.send("confidential", "group", "id")
    return queue


@pytest.fixture
def node(serve):
    function = f"f=http://127.0.0.1:{free_port()}/"
    node = serve("--function", function, closed=True)
    new_queue(node)
    Topic(client.of_service("sns", node.endpoint, ROOT), "events")
    return node


@both_kinds
def test_admin_routes(node, options):
    user = OnCall(node, *options)
    hidden = PRIVILEGED if options else PRIVILEGED | PEEKS | {SCHEDULE}
    for method, route in sorted(admin_routes()):
        answer = user.admin(method, route)
        is_allowed = (
            route not in hidden if method == "GET" else route.endswith(("/match", OWN_PERMISSIONS))
        )
        allowed = 404 if route == SCHEDULE else 200
        assert answer.status == (allowed if is_allowed else 403), (
            f"{method} {route}: {answer.body!r}"
        )
        assert (b"confidential" in answer.body) == (is_allowed and route.endswith("/messages"))


def test_read_only_commands(node):
    user = OnCall(node, "--read-messages")
    for command in (
        *("status", "top", "node list", "scrub status", "keys", "function list", "export"),
        *("queue list", "topic list", "topic show events", "user list"),
        *(f"queue {it} jobs.fifo" for it in ("show", "history", "attributes", "tags", "groups")),
        "policy explain --user ana --action GetQueueUrl --queue jobs.fifo",
    ):
        user.succeed(*command.split())
    assert "confidential" in user.succeed("queue", "peek", "jobs.fifo")


def requests_of_every_action(node: Node):
    """Yields the service, the name and an unsigned request for existing resources."""
    host = f"127.0.0.1:{node.port}"
    sqs, sns, iam = (client.of_service(it, node.endpoint, ROOT) for it in ("sqs", "sns", "iam"))
    asked = calls(sqs, "q")
    assert asked.keys() == declared_actions("sqs")
    yield from (("sqs", action, json_call(host, action, it)) for action, it in asked.items())

    queue, topic = Queue(sqs, asked["DeleteQueue"]["QueueUrl"]), Topic(sns, "events")
    theirs = client.of_service("sqs", node.endpoint, root_of(OTHER_ACCOUNTS[0]))
    inbox = create_queue(theirs, "inbox")
    topic.may_send_to(inbox)
    topic.subscribe(inbox)
    iam.create_role(RoleName="x", AssumeRolePolicyDocument=trust(ACCOUNT))
    iam.create_policy(PolicyName="x", PolicyDocument=document(allow("*")))
    values = {
        **IAM_VALUES,
        **dict.fromkeys(("TopicArn", "ResourceArn"), topic.arn),
        "UserName": "ana",
        "Token": envelope_in(inbox)["Token"],
        "SubscriptionArn": topic.subscribe(queue).arn,
        "AWSAccountId": [OTHER_ACCOUNTS[0]],
        "ActionName": ["Publish"],
        "PublishBatchRequestEntries": [{"Id": "1", "Message": "m"}],
        "Attributes": {"a": "b"},
    }
    for service in ("sns", "iam", "sts"):
        model = client.of_service(service, node.endpoint, ROOT).meta.service_model
        # No identity policy applies to these two.
        for action in declared_actions(service) - {"AssumeRoleWithWebIdentity", "GetSessionToken"}:
            operation = model.operation_model(action)
            shape = operation.input_shape
            names = [it for it in shape.members if it in (*shape.required_members, "TopicArn")]
            parameters = {name: values.get(name, "x") for name in names}
            yield service, action, as_form(query_call(host, operation, parameters))

    api = lambda_at(node.endpoint, ROOT)
    mapping = Mapping(api, queue.arn, "f", Enabled=False)
    values = {"UUID": mapping.uuid, "Resource": mapping.arn, "FunctionName": "f"}
    values |= {"EventSourceArn": queue.arn, "Tags": {"a": "b"}, "TagKeys": ["a"]}
    for action in declared_actions("lambda"):
        members = api.meta.service_model.operation_model(action).input_shape.members
        parameters = {name: value for name, value in values.items() if name in members}
        yield "lambda", action, rest_call(api, action, **parameters)


@both_kinds
def test_only_actions_that_read_a_configuration_are_allowed(node, options):
    user, wrong = OnCall(node, *options), []
    for service, action, request in requests_of_every_action(node):
        answer = Signer(user.key, service=service).sign(request).send()
        is_denied = answer.status == 403 and b"not authorized to perform" in answer.body
        is_read = action.startswith(("Get", "List", "Simulate"))
        if is_denied == (is_read and action not in DENIED_READS):
            wrong.append(f"{service}:{action}: {answer.status} {answer.body!r}")
    assert wrong == []


def test_queues_of_other_accounts(node):
    user, account = OnCall(node, "--read-messages"), OTHER_ACCOUNTS[0]
    theirs = new_queue(node, root_of(account))
    assert account.encode() in user.admin("GET", "/queues").body
    assert user.admin("GET", "/queues/{account}/{name}", account).status == 200
    assert user.admin("GET", "/queues/{account}/{name}/messages", account).status == 403
    sqs = client.of_service("sqs", node.endpoint, user.key)
    assert code_of(Queue(sqs, theirs.url).attributes) == "AccessDenied"
