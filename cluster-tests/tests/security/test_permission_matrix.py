"""Every action of every service, and every admin route, against each way to allow or deny it.

The lists of actions and routes come from the source, so a new one fails here until it has a case.
The expected permissions do not: they follow AWS's rule that an action needs its own name.
The parameters that name a second resource come from the service models, and are checked likewise.
"""

import json
import re
import time
from collections.abc import Callable
from dataclasses import dataclass, field

import pytest

from squorum_tests.nodes.node import Node, free_port
from squorum_tests.programs.oidc_issuer import Issuer
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS, ROOT, root_of
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.controls import control_tags
from squorum_tests.sqs.declared import IAM_VALUES, admin_routes, declared_actions
from squorum_tests.sqs.every_action import as_form, calls, json_call, query_call
from squorum_tests.sqs.identities import new_user, set_policy
from squorum_tests.sqs.mapping import Mapping, lambda_at, rest_call
from squorum_tests.sqs.policies import allow, deny, document, trust
from squorum_tests.sqs.queue import Queue, create_queue
from squorum_tests.sqs.schedule import FUTURE, Group, definition, new_role, scheduler_at
from squorum_tests.sqs.signatures import Request, Signer, admin_request
from squorum_tests.sqs.topic import Topic, envelope_in
from squorum_tests.sqs.web_identity import WebRole, trusting
from squorum_tests.waiting import wait_for

TAG = {"zone": "locked"}
TAGS = [{"Key": "zone", "Value": "locked"}]
TAGGED = {"StringEquals": {"aws:ResourceTag/zone": "locked"}}
# Background work can also change the metadata, but not during every one of these attempts.
ATTEMPTS = 3
FUNCTION = f"arn:aws:lambda:us-east-1:{ACCOUNT}:function:f"
# Matches the parameters that can name a resource, other than the ARN of the action's own resource.
REFERENCE = (
    r"(?!(Topic|Subscription|Resource|Source)Arn)\w*Arn|Endpoint|FunctionName|Attribute(s|Value)"
)


@dataclass
class Case:
    name: str
    request: Request
    needs: list[str]
    is_tagged: bool = False
    # Adds statements to the resource's own policy, in place of those that it added before.
    set_resource_policy: Callable[..., object] | None = None


@dataclass
class Reference:
    """A parameter through which an action reaches a resource."""

    name: str
    # Builds the request for one spelling of the resource's name. The first is the usual one.
    request: Callable[[str], Request]
    spellings: list[str]
    permission: str
    arn: str
    queue: Queue | None = None
    more_denials: dict[str, tuple[dict, ...]] = field(default_factory=dict)


def queue_reference(name, request, permission, queue: Queue) -> Reference:
    arn = queue.arn
    spellings = [
        arn,
        arn.replace(":aws:", ":aws-cn:"),
        arn.replace("arn:aws:sqs", "ARN:AWS:SQS"),
        arn.replace(":sqs:", ":\\u0073qs:"),
        f"{arn} ",
        queue.url,
        queue.name,
    ]
    return Reference(name, request, spellings, permission, arn, queue)


def function_reference(name, request, permission="lambda:InvokeFunction") -> Reference:
    names = [FUNCTION, FUNCTION.replace(":aws:", ":aws-cn:"), f"{ACCOUNT}:function:f", "f"]
    spellings = [it + qualifier for it in names for qualifier in ("", ":$LATEST", ":1", ":PROD")]
    spellings.append(FUNCTION.replace("us-east-1", "eu-west-1"))
    return Reference(name, request, spellings, permission, FUNCTION)


def redrive(target: str) -> str:
    """The target is not escaped, so that a spelling can use JSON's escapes."""
    return f'{{"deadLetterTargetArn": "{target}", "maxReceiveCount": 1}}'


class Matrix:
    def __init__(self, node: Node, service: str):
        self.node, self.host = node, f"{node.place.host}:{node.port}"
        self.sqs, self.sns, self.iam = (
            client.of_service(name, node.endpoint, ROOT) for name in ("sqs", "sns", "iam")
        )
        self.signer = Signer(new_user(self.iam, "caller"), service=service)
        self.arn = f"arn:aws:iam::{ACCOUNT}:user/caller"
        self.wrong = []

    def check(self, case: Case):
        """The allowed request comes last, so it may delete its resource."""
        self.expect_denial(case, "no permission", allow("s3:*"))
        for needed in case.needs:
            others = {"Effect": "Allow", "NotAction": needed, "Resource": "*"}
            self.expect_denial(case, f"everything but {needed}", others)
            self.expect_denial(case, f"a Deny of {needed}", allow("*"), deny(needed))
        if case.is_tagged:
            self.expect_denial(case, "a Deny by tag", allow("*"), deny("*", Condition=TAGGED))
        if case.set_resource_policy:
            case.set_resource_policy({"Effect": "Deny", "Principal": {"AWS": self.arn}})
            self.expect_denial(case, "a Deny by the resource's policy", allow("*"))
            case.set_resource_policy()
        only_tagged = {"Condition": TAGGED} if case.is_tagged else {}
        set_policy(self.iam, "caller", allow(case.needs, **only_tagged))
        answer = self.signer.sign(case.request).send()
        if answer.status in (401, 403) or answer.status >= 500:
            self.wrong.append(f"{case.name} with exactly {case.needs}: {answer.body!r}")

    def expect_denial(self, case: Case, why: str, *statements: dict):
        set_policy(self.iam, "caller", *statements)
        for _ in range(ATTEMPTS):
            before = self.metadata_index()
            answer = self.signer.sign(case.request).send()
            if answer.status != 403 or b"is not authorized to perform" not in answer.body:
                self.wrong.append(f"{case.name} with {why}: {answer.status} {answer.body!r}")
                return
            if self.metadata_index() == before:
                return
            # Background work writes several entries in a row.
            time.sleep(0.5)
        self.wrong.append(f"{case.name} with {why} changed the metadata")

    def check_reference(self, reference: "Reference"):
        """Each spelling must be denied, unless it is rejected even with every permission."""
        permission, arn = reference.permission, reference.arn
        requests = [reference.request(it) for it in reference.spellings]
        denials = {"a Deny": (deny(permission, arn),), **reference.more_denials}
        if reference.queue:
            denials["a Deny by tag"] = (deny(permission, Condition=TAGGED),)
            denials["a Deny by the queue's policy"] = ()
        undenied = {}
        for why, statements in denials.items():
            set_policy(self.iam, "caller", allow("*"), *statements)
            if reference.queue:
                named = {"Effect": "Deny", "Principal": {"AWS": self.arn}}
                self.queue_policy(reference.queue.url)(*([] if statements else [named]))
            for spelling, request in zip(reference.spellings, requests, strict=True):
                answer = self.signer.sign(request).send()
                is_usual = spelling == reference.spellings[0]
                if answer.status != 403 and (is_usual or answer.status not in (400, 404)):
                    self.wrong.append(f"{reference.name} {spelling} with {why}: {answer.status}")
                elif answer.status != 403:
                    undenied[spelling] = (request, answer.status)
        set_policy(self.iam, "caller", allow("*"))
        if reference.queue:
            self.queue_policy(reference.queue.url)()
        for spelling, (request, status) in undenied.items():
            if self.signer.sign(request).send().status != status:
                self.wrong.append(f"{reference.name} {spelling} reveals a Deny as {status}")
        if (answer := self.signer.sign(requests[0]).send()).status >= 300:
            self.wrong.append(f"{reference.name} without a Deny: {answer.body!r}")

    def check_references(self, service: str, references: list["Reference"], unrelated: set[str]):
        """`unrelated` lists the parameters that look like references but name no resource."""
        model = client.of_service(service, self.node.endpoint, ROOT).meta.service_model
        found = {
            f"{action}.{name}"
            for action in declared_actions(service)
            for name in model.operation_model(action).input_shape.members
            # Mobile push is not supported, so its actions have no resources.
            if re.fullmatch(REFERENCE, name) and not re.search("Platform|Endpoint", action)
        }
        assert found - unrelated <= {it.name for it in references}
        for reference in references:
            self.check_reference(reference)
        assert self.wrong == []

    def new_queue(self, name: str, **attributes: str) -> Queue:
        return create_queue(self.sqs, name, **attributes)

    def metadata_index(self) -> int:
        """The metadata and its digest can only change when this index of the log does."""
        (group,) = (it for it in self.node.status()["groups"] if it["name"] == "meta")
        return group["replicas"][0]["applied_index"]

    def form(self, service: str, action: str, parameters: dict) -> Request:
        model = client.of_service(service, self.node.endpoint, ROOT).meta.service_model
        return as_form(query_call(self.host, model.operation_model(action), parameters))

    def queue_policy(self, url: str) -> Callable[..., object]:
        def set_statements(*statements):
            whole = [{**it, "Action": "*", "Resource": "*"} for it in statements]
            Queue(self.sqs, url).set(Policy=document(*whole) if whole else "")

        self.sqs.tag_queue(QueueUrl=url, Tags=TAG)
        return set_statements


@pytest.fixture
def matrix(serve):
    return lambda service, *arguments: Matrix(serve(*arguments, closed=True), service)


def test_the_index_shows_a_change_at_once(matrix):
    """Otherwise the checks for unchanged metadata would prove nothing."""
    m = matrix("sqs")
    before = m.metadata_index()
    for number in range(1, 21):
        m.iam.create_user(UserName=f"user{number}")
        assert m.metadata_index() >= before + number


def test_sqs(matrix):
    m = matrix("sqs")
    asked = calls(m.sqs, "q")
    assert asked.keys() == declared_actions("sqs")
    for url in m.sqs.list_queues()["QueueUrls"]:
        m.sqs.tag_queue(QueueUrl=url, Tags=TAG)
    sources = {
        "CancelMessageMoveTask": "q-0-dead",
        "ListMessageMoveTasks": "q-0-dead",
        "StartMessageMoveTask": "q-1-dead",
    }
    # The running task reports its progress, which would change the metadata, so it ends first.
    for action in sorted(asked, key=lambda action: action != "CancelMessageMoveTask"):
        needs = [f"sqs:{action.removesuffix('Batch')}"]
        if action == "StartMessageMoveTask":
            moving = ("ReceiveMessage", "DeleteMessage", "GetQueueAttributes", "SendMessage")
            needs += [f"sqs:{name}" for name in moving]
        case = Case(action, json_call(m.host, action, asked[action]), needs)
        if action not in ("CreateQueue", "ListQueues"):
            url = f"{m.node.endpoint}/{ACCOUNT}/{sources.get(action, 'q-0')}"
            case.is_tagged, case.set_resource_policy = True, m.queue_policy(url)
        m.check(case)
    tagged = json_call(m.host, "CreateQueue", {"QueueName": "tagged", "tags": TAG})
    m.check(Case("CreateQueue with tags", tagged, ["sqs:CreateQueue", "sqs:TagQueue"]))
    url, controls = m.new_queue("controlled").url, control_tags(paused="true")
    # Like the attributes of a new queue, its controls need no permission of their own.
    paused = json_call(m.host, "CreateQueue", {"QueueName": "paused", "tags": controls})
    m.check(Case("CreateQueue with a control", paused, ["sqs:CreateQueue", "sqs:TagQueue"]))
    changes = {"TagQueue": {"Tags": controls}, "UntagQueue": {"TagKeys": list(controls)}}
    for action, parameters in changes.items():
        request = json_call(m.host, action, {"QueueUrl": url, **parameters})
        needs = [f"sqs:{action}", "sqs:SetQueueAttributes"]
        m.check(Case(f"{action} with a control", request, needs, True, m.queue_policy(url)))
    assert m.wrong == []


def test_sns(matrix):
    m = matrix("sns")
    theirs = client.of_service("sqs", m.node.endpoint, root_of(OTHER_ACCOUNTS[0]))
    inbox = create_queue(theirs, "inbox")
    for action in sorted(declared_actions("sns")):
        topic = Topic(m.sns, action)
        m.sns.tag_resource(ResourceArn=topic.arn, Tags=TAGS)
        values = {
            "Name": topic.name,
            "TopicArn": topic.arn,
            "ResourceArn": topic.arn,
            "SubscriptionArn": topic.subscribe(f"arn:aws:sqs:us-east-1:{ACCOUNT}:q").arn,
            "AWSAccountId": [OTHER_ACCOUNTS[0]],
            "ActionName": ["Publish"],
            "Tags": [{"Key": "a", "Value": "b"}],
            "TagKeys": ["a"],
            "PublishBatchRequestEntries": [{"Id": "1", "Message": "m"}],
            "Attributes": {"a": "b"},
        }
        if action == "ConfirmSubscription":
            topic.may_send_to(inbox)
            topic.subscribe(inbox)
            values["Token"] = envelope_in(inbox)["Token"]
        shape = m.sns.meta.service_model.operation_model(action).input_shape
        names = [name for name in shape.members if name in (*shape.required_members, "TopicArn")]
        parameters = {name: values.get(name, "x") for name in names}
        needs = [f"sns:{action.removesuffix('Batch')}"]
        case = Case(action, m.form("sns", action, parameters), needs)
        if topic.arn in str(parameters) or action == "CreateTopic":
            original = topic.attributes()["Policy"]

            def set_statements(*statements, topic=topic, original=original):
                whole = [{**it, "Action": "sns:*", "Resource": "*"} for it in statements]
                topic.set(Policy=document(*whole) if whole else original)

            case.is_tagged, case.set_resource_policy = True, set_statements
        m.check(case)
    tagged = m.form("sns", "CreateTopic", {"Name": "tagged", "Tags": TAGS})
    m.check(Case("CreateTopic with tags", tagged, ["sns:CreateTopic", "sns:TagResource"]))
    assert m.wrong == []


def test_lambda(matrix):
    m = matrix("lambda", "--function", f"f=http://127.0.0.1:{free_port()}/")
    api = lambda_at(m.node.endpoint, ROOT)
    source = create_queue(m.sqs, "q")
    mapping = Mapping(api, source.arn, "f", Tags=TAG)
    by_id, by_arn = {"UUID": mapping.uuid}, {"Resource": mapping.arn}
    create = {"EventSourceArn": source.arn, "FunctionName": "f:NEW"}
    asked = {
        "CreateEventSourceMapping": create,
        "GetEventSourceMapping": by_id,
        "UpdateEventSourceMapping": {**by_id, "BatchSize": 1},
        "ListEventSourceMappings": {},
        "ListTags": by_arn,
        "TagResource": {**by_arn, "Tags": {"a": "b"}},
        "UntagResource": {**by_arn, "TagKeys": ["a"]},
        "GetFunction": {"FunctionName": "f"},
        "GetFunctionConfiguration": {"FunctionName": "f"},
        "DeleteEventSourceMapping": by_id,
    }
    assert asked.keys() == declared_actions("lambda")
    consuming = ("ReceiveMessage", "DeleteMessage", "GetQueueAttributes")
    using = ["lambda:InvokeFunction", *(f"sqs:{name}" for name in consuming)]
    for action, parameters in asked.items():
        case = Case(action, rest_call(api, action, **parameters), [f"lambda:{action}"])
        if action.startswith(("Create", "Update")):
            case.needs += using
            case.set_resource_policy = m.queue_policy(source.url)
        else:
            case.is_tagged = mapping.uuid in str(parameters)
        m.check(case)
    action = "CreateEventSourceMapping"
    tagged = rest_call(api, action, **{**create, "FunctionName": "f:TAGGED"}, Tags=TAG)
    m.check(Case(f"{action} with tags", tagged, [f"lambda:{action}", "lambda:TagResource", *using]))
    assert m.wrong == []


def test_scheduler(matrix):
    """Conditions on the tags of a schedule refer to those of its group."""
    m = matrix("scheduler")
    api = scheduler_at(m.node.endpoint, ROOT)
    group = Group(api, "g", Tags=TAGS)
    by_name, by_arn = {"Name": "s", "GroupName": "g"}, {"ResourceArn": group.arn}
    whole = by_name | definition(m.new_queue("q").arn, FUTURE, RoleArn=new_role(m.iam, "r"))
    asked = {
        "CreateSchedule": whole,
        "GetSchedule": by_name,
        "UpdateSchedule": whole,
        "ListSchedules": {},
        "DeleteSchedule": by_name,
        "CreateScheduleGroup": {"Name": "new"},
        "GetScheduleGroup": {"Name": "g"},
        "ListScheduleGroups": {},
        "TagResource": {**by_arn, "Tags": [{"Key": "a", "Value": "b"}]},
        "UntagResource": {**by_arn, "TagKeys": ["a"]},
        "ListTagsForResource": by_arn,
        "DeleteScheduleGroup": {"Name": "g"},
    }
    assert asked.keys() == declared_actions("scheduler")
    assert asked.keys() == set(api.meta.service_model.operation_names)
    for action, parameters in asked.items():
        case = Case(action, rest_call(api, action, **parameters), [f"scheduler:{action}"])
        if "Target" in parameters:
            case.needs.append("iam:PassRole")
            m.expect_denial(case, "a Deny by tag", allow("*"), deny("*", Condition=TAGGED))
        else:
            case.is_tagged = bool(parameters) and action != "CreateScheduleGroup"
        if action == "DeleteScheduleGroup":
            case.needs.append("scheduler:DeleteSchedule")
        m.check(case)
    action = "CreateScheduleGroup"
    tagged = rest_call(api, action, Name="tagged", Tags=TAGS)
    m.check(Case(f"{action} with tags", tagged, [f"scheduler:{action}", "scheduler:TagResource"]))
    assert m.wrong == []
    # The allowed requests took effect.
    names = [it["Name"] for it in api.list_schedule_groups()["ScheduleGroups"]]
    assert names == ["default", "new", "tagged"]


def test_queues_that_sqs_actions_reach(matrix):
    m = matrix("sqs")
    target, dead = m.new_queue("target"), m.new_queue("dead")
    source = m.new_queue("source", RedrivePolicy=redrive(dead.arn))
    other_dead = m.new_queue("other-dead")
    other = m.new_queue("other", RedrivePolicy=redrive(other_dead.arn))

    def sending(action, name, parameters):
        def request(it):
            value = {"RedrivePolicy": redrive(it)} if name == "Attributes" else it
            return json_call(m.host, action, {**parameters, name: value})

        return queue_reference(f"{action}.{name}", request, "sqs:SendMessage", target)

    def receive(url):
        return json_call(m.host, "ReceiveMessage", {"QueueUrl": url})

    def move_back(_):
        return json_call(m.host, "StartMessageMoveTask", {"SourceArn": other_dead.arn})

    path = f"/{ACCOUNT}/target"
    urls = [target.url, f"{target.url}/", f"{target.url}?a=b", path, path[1:], "target", target.arn]
    urls += [f"https://sqs.{it}.amazonaws.com{path}" for it in ("us-east-1", "eu-west-1")]
    urls += [f"{m.node.endpoint}{it}" for it in ("/queue/target", f"/{ACCOUNT}/%74arget")]
    references = [
        sending("StartMessageMoveTask", "DestinationArn", {"SourceArn": dead.arn}),
        sending("CreateQueue", "Attributes", {"QueueName": "new"}),
        sending("SetQueueAttributes", "Attributes", {"QueueUrl": source.url}),
        Reference("the source of a task", move_back, [""], "sqs:SendMessage", other.arn, other),
        Reference("QueueUrl", receive, urls, "sqs:ReceiveMessage", target.arn, target),
    ]
    m.check_references("sqs", references, set())


def test_resources_that_sns_actions_reach(matrix):
    m = matrix("sns", "--function", f"f=http://127.0.0.1:{free_port()}/")
    topic, target = Topic(m.sns, "t"), m.new_queue("target")
    own = {"SubscriptionArn": topic.subscribe(m.new_queue("own")).arn}

    def subscribe(protocol, endpoint, **more):
        parameters = {"TopicArn": topic.arn, "Protocol": protocol, "Endpoint": endpoint, **more}
        return m.form("sns", "Subscribe", parameters)

    def subscribe_with(it):
        return subscribe("sqs", f"{target.arn}-2", Attributes={"RedrivePolicy": redrive(it)})

    def set_redrive(it):
        attribute = {"AttributeName": "RedrivePolicy", "AttributeValue": redrive(it)}
        return m.form("sns", "SetSubscriptionAttributes", {**own, **attribute})

    def publish(it):
        return m.form("sns", "Publish", {"TargetArn": it, "Message": "m"})

    send, topics = "sqs:SendMessage", [topic.arn, topic.arn.replace(":aws:", ":aws-cn:"), "t"]
    references = [
        queue_reference("Subscribe.Endpoint", lambda it: subscribe("sqs", it), send, target),
        function_reference("Subscribe.Endpoint", lambda it: subscribe("lambda", it)),
        queue_reference("Subscribe.Attributes", subscribe_with, send, target),
        queue_reference("SetSubscriptionAttributes.AttributeValue", set_redrive, send, target),
        Reference("Publish.TargetArn", publish, topics, "sns:Publish", topic.arn),
    ]
    unrelated = {"CreateTopic.Attributes", "SetTopicAttributes.AttributeValue"}
    m.check_references("sns", references, {*unrelated, "Subscribe.ReturnSubscriptionArn"})
    # Only an explicit Deny counts, and the queue does not have to exist.
    request = set_redrive(f"{target.arn}-missing")
    for statements, status in (([], 200), ([deny("sqs:*")], 403)):
        set_policy(m.iam, "caller", allow("sns:*"), *statements)
        assert m.signer.sign(request).send().status == status


def test_resources_that_lambda_actions_reach(matrix):
    urls = [f"--function={name}=http://127.0.0.1:{free_port()}/" for name in "fg"]
    m = matrix("lambda", *urls)
    api, source = lambda_at(m.node.endpoint, ROOT), m.new_queue("source")
    create, update = "CreateEventSourceMapping", "UpdateEventSourceMapping"

    def naming(action, name, **parameters):
        return f"{action}.{name}", lambda it: rest_call(api, action, **parameters, **{name: it})

    uuid = Mapping(api, m.new_queue("mapped").arn, "g").uuid
    changes = [
        function_reference(*naming(create, "FunctionName", EventSourceArn=source.arn)),
        function_reference(*naming(update, "FunctionName", UUID=uuid)),
    ]
    for it in changes:
        of_function = {"ArnEquals": {"lambda:FunctionArn": FUNCTION}}
        it.more_denials["a Deny by function"] = (deny("lambda:*", Condition=of_function),)
    of_queue = naming(create, "EventSourceArn", FunctionName="g")
    references = [
        *changes,
        queue_reference(*of_queue, "sqs:ReceiveMessage", source),
        *(
            function_reference(*naming(action, "FunctionName"), f"lambda:{action}")
            for action in ("GetFunction", "GetFunctionConfiguration")
        ),
    ]
    # The key has no effect, and the other two only narrow a list.
    unrelated = {f"{action}.KMSKeyArn" for action in (create, update)}
    unrelated |= {f"ListEventSourceMappings.{it}" for it in ("EventSourceArn", "FunctionName")}
    m.check_references("lambda", references, unrelated)


def test_iam(matrix):
    m = matrix("iam")
    anything = document(allow("sqs:*"))
    for action in sorted(declared_actions("iam")):
        m.iam.create_user(UserName=action, Tags=TAGS)
        m.iam.create_role(RoleName=action, AssumeRolePolicyDocument=trust("*"), Tags=TAGS)
        policy = m.iam.create_policy(PolicyName=action, PolicyDocument=anything, Tags=TAGS)
        is_new = action in ("CreateUser", "CreateRole", "CreatePolicy")
        values = {
            **IAM_VALUES,
            **dict.fromkeys(("UserName", "RoleName", "PolicyName"), "new" if is_new else action),
            "PolicyArn": policy["Policy"]["Arn"],
            "PolicySourceArn": f"arn:aws:iam::{ACCOUNT}:user/{action}",
            "AccessKeyId": m.iam.create_access_key(UserName=action)["AccessKey"]["AccessKeyId"],
        }
        shape = m.iam.meta.service_model.operation_model(action).input_shape
        names = [name for name in shape.members if name in (*shape.required_members, "UserName")]
        parameters = {name: values[name] for name in names}
        subjects = {"UserName", "RoleName", "PolicyArn", "AccessKeyId", "PolicySourceArn"}
        is_tagged = not is_new and not subjects.isdisjoint(parameters)
        m.check(Case(action, m.form("iam", action, parameters), [f"iam:{action}"], is_tagged))
        if is_new:
            needs = [f"iam:{action}", f"iam:Tag{action.removeprefix('Create')}"]
            request = m.form("iam", action, {**parameters, "Tags": TAGS})
            m.check(Case(f"{action} with tags", request, needs))
    assert m.wrong == []


def test_sts(matrix):
    m = matrix("sts")
    assert declared_actions("sts") == {
        "AssumeRole",
        "AssumeRoleWithWebIdentity",
        "GetCallerIdentity",
        "GetSessionToken",
    }
    trusted = {"Effect": "Allow", "Principal": {"AWS": ACCOUNT}, "Action": "sts:*"}
    role = m.iam.create_role(RoleName="r", AssumeRolePolicyDocument=document(trusted), Tags=TAGS)

    def set_statements(*statements):
        whole = [{**it, "Action": "sts:*"} for it in statements]
        m.iam.update_assume_role_policy(RoleName="r", PolicyDocument=document(trusted, *whole))

    plain = {"RoleArn": role["Role"]["Arn"], "RoleSessionName": "work"}
    for more, needs in (
        ({}, []),
        ({"Tags": [{"Key": "a", "Value": "b"}]}, ["sts:TagSession"]),
        ({"SourceIdentity": "ana"}, ["sts:SetSourceIdentity"]),
    ):
        request = m.form("sts", "AssumeRole", {**plain, **more})
        name = f"AssumeRole with {list(more)}"
        m.check(Case(name, request, ["sts:AssumeRole", *needs], True, set_statements))
    assert m.wrong == []
    # As on AWS, no policy can deny the other two.
    set_policy(m.iam, "caller", deny("*"))
    for action in ("GetCallerIdentity", "GetSessionToken"):
        assert m.signer.sign(m.form("sts", action, {})).send().status == 200


def test_sts_with_web_identity(matrix, tmp_path):
    """The caller has no policies of its own, so only the trust policy decides."""
    with Issuer(tmp_path) as issuer:
        m = matrix("sts", "--oidc-issuers", issuer.url)
        exact, token = trusting(issuer.name), issuer.token()
        role = WebRole(m.node.endpoint, exact, Tags=TAGS)
        assert role.error(token) is None
        denial = {**exact, "Effect": "Deny"}
        parameters = {"RoleArn": role.arn, "RoleSessionName": "pod", "WebIdentityToken": token}
        request = m.form("sts", "AssumeRoleWithWebIdentity", parameters)
        set_policy(m.iam, "caller", allow("*"))
        for statements in (
            [{**exact, "Action": "sts:AssumeRole"}],
            [{**exact, "Principal": trusting(issuer.name.lower())["Principal"]}],
            [trusting(issuer.name, OTHER_ACCOUNTS[0])],
            [trusting("kubernetes")],
            *(
                [{"Effect": "Allow", "Action": "sts:*", "Principal": {"AWS": it}}]
                for it in ("*", ACCOUNT, m.arn)
            ),
            [{"Effect": "Allow", "Action": "sts:*", "NotPrincipal": {"AWS": m.arn}}],
            [exact, denial],
            [exact, {**denial, "Principal": "*"}],
            [exact, {**denial, "Condition": TAGGED}],
            [exact, {**denial, "Condition": {"StringEquals": {"sts:RoleSessionName": "pod"}}}],
        ):
            m.iam.update_assume_role_policy(
                RoleName=role.name, PolicyDocument=document(*statements)
            )
            # A signature adds nothing to the token's permissions.
            for answer in (request.send(), m.signer.sign(request).send()):
                assert answer.status == 403, statements
                assert b"Not authorized to perform sts:AssumeRoleWithWebIdentity" in answer.body


# None: no policy applies, because the route is public or needs the node's owner.
# A permission without a service belongs to `squorum`.
ADMIN = {
    ("GET", "/health/live"): None,
    ("GET", "/health/ready"): None,
    ("GET", "/session"): None,
    ("POST", "/session/permissions"): None,
    ("POST", "/topics/{account}/{name}/match"): "GetStatus",
    ("GET", "/access"): None,
    ("POST", "/access"): None,
    ("GET", "/metrics"): "GetMetrics",
    ("GET", "/status"): "GetStatus",
    ("GET", "/status/queue"): "GetStatus",
    ("GET", "/queues"): "GetStatus",
    ("GET", "/problems"): "GetStatus",
    ("GET", "/history"): "GetStatus",
    ("GET", "/queues/{account}/{name}"): "GetStatus",
    ("GET", "/queues/{account}/{name}/history"): "GetStatus",
    ("GET", "/queues/{account}/{name}/clients"): "GetStatus",
    ("GET", "/queues/{account}/{name}/links"): "GetStatus",
    ("GET", "/queues/{account}/{name}/messages"): "PeekMessages",
    ("POST", "/queues/{account}/{name}/messages/delete"): "PeekMessages",
    ("POST", "/queues/{account}/{name}/messages/release"): "PeekMessages",
    ("POST", "/queues/{account}/{name}/messages/redrive"): "PeekMessages",
    ("GET", "/queues/{account}/{name}/groups"): "PeekMessages",
    ("GET", "/queues/{account}/{name}/causes"): "PeekMessages",
    ("GET", "/topics"): "GetStatus",
    ("GET", "/topics/{account}/{name}"): "GetStatus",
    ("GET", "/topics/{account}/{name}/history"): "GetStatus",
    ("GET", "/functions"): "GetStatus",
    ("GET", "/functions/{name}/history"): "GetStatus",
    ("GET", "/schedules"): "scheduler:ListSchedules",
    ("GET", "/schedules/{group}/{name}"): "scheduler:GetSchedule",
    ("GET", "/schedules/{group}/{name}/check"): "scheduler:CreateSchedule",
    ("POST", "/schedules/{group}/{name}/run"): "RunSchedule",
    ("GET", "/policy/explain"): "ExplainPolicy",
    ("GET", "/keys"): "GetStatus",
    ("POST", "/keys"): "RotateKeys",
    ("POST", "/nodes"): "ChangeMembers",
    ("POST", "/nodes/prepare-stop"): "ChangeMembers",
    ("POST", "/upgrade"): "ChangeMembers",
    ("POST", "/cluster"): "ChangeMembers",
    ("GET", "/rebalance"): "GetStatus",
    ("POST", "/rebalance"): "ChangeMembers",
    ("GET", "/scrub"): "GetStatus",
    ("POST", "/scrub"): "Scrub",
    ("GET", "/recovery"): "GetStatus",
    ("POST", "/recovery"): "ChangeMembers",
    ("POST", "/backup"): "Backup",
    ("GET", "/backup/chunks"): "Backup",
    ("GET", "/backup/chunk"): "Backup",
    ("GET", "/restore"): "Restore",
    ("POST", "/restore"): "Restore",
    ("POST", "/restore/chunk"): "Restore",
}
# The SQS permissions that a route needs as well, by the last segment of its path.
FURTHER = {
    "delete": ["DeleteMessage"],
    "release": ["ChangeMessageVisibility"],
    "redrive": ["StartMessageMoveTask", "ReceiveMessage", "DeleteMessage", "GetQueueAttributes"],
}


def test_admin_routes(matrix):
    m = matrix("squorum")
    assert ADMIN.keys() == admin_routes()
    url = m.sqs.create_queue(QueueName="q")["QueueUrl"]
    group = Group(scheduler_at(m.node.endpoint, ROOT), "g", Tags=TAGS)
    group.create("q", Queue(m.sqs, url).arn, FUTURE, RoleArn=new_role(m.iam, "r"))
    step = {"step": "finish", "account": ACCOUNT}
    for (method, route), permission in ADMIN.items():
        path = route.format(account=ACCOUNT, name="q", group="g")
        body = {"checks": []} if path == "/session/permissions" else step
        request = admin_request(m.node, path, body if method == "POST" else None)
        if permission is None:
            set_policy(m.iam, "caller", allow("*") if path == "/access" else deny("*"))
            assert m.signer.sign(request).send().status == (403 if path == "/access" else 200)
            continue
        case = Case(
            f"{method} {route}",
            request,
            [permission if ":" in permission else f"squorum:{permission}"],
        )
        case.is_tagged = route.startswith("/schedules/")
        case.needs += [f"sqs:{name}" for name in FURTHER.get(route.rsplit("/")[-1], [])]
        if re.match("/queues/.", route):
            case.is_tagged, case.set_resource_policy = True, m.queue_policy(url)
        m.check(case)
    assert m.wrong == []


def test_a_list_shows_only_the_queues_that_the_caller_may_see(matrix):
    m = matrix("squorum")
    for name in ("team-a", "team-b", "other"):
        url = m.sqs.create_queue(QueueName=name)["QueueUrl"]
        m.sqs.send_message(QueueUrl=url, MessageBody="x")
    request = Request("GET", f"{m.node.place.host}:{m.node.admin_port}", "/queues")
    own = allow("squorum:GetStatus", "arn:aws:sqs:*:*:team-*")
    set_policy(m.iam, "caller", own, deny("squorum:GetStatus", "arn:aws:sqs:*:*:team-b"))
    listed = json.loads(m.signer.sign(request).send().body)
    assert [queue["name"] for queue in listed["queues"]] == ["team-a"]
    assert listed["queue_count"] == listed["totals"]["visible"] == 1
    set_policy(m.iam, "caller", own, deny("squorum:GetStatus", "arn:aws:squorum:*:*:cluster"))
    assert m.signer.sign(request).send().status == 403


def test_which_lists_include_a_queue_that_the_caller_is_denied(matrix):
    """Every list that names the queue is here, so a new one cannot reveal it unnoticed.

    The lists that remain need a permission for the whole account or cluster, as on AWS.
    """
    m = matrix("squorum", "--function", f"f=http://127.0.0.1:{free_port()}/")
    dead = m.new_queue("dead")
    hidden = m.new_queue("hidden", RedrivePolicy=redrive(dead.arn))
    topic = Topic(m.sns, "t")
    topic.may_send_to(hidden)
    topic.subscribe(hidden)
    Mapping(lambda_at(m.node.endpoint, ROOT), hidden.arn, "f")
    hidden.send()
    host = f"{m.node.place.host}:{m.node.admin_port}"

    def naming_it() -> set[str]:
        routes = [it for (method, it), needs in ADMIN.items() if method == "GET" and needs]
        names = {it: "t" if it.startswith("/topics") else "dead" for it in routes}
        requests = {
            it: Request("GET", host, it.format(account=ACCOUNT, name=names[it], group="default"))
            for it in routes
        }
        return {it for it in routes if b"hidden" in m.signer.sign(requests[it]).send().body}

    set_policy(m.iam, "caller", allow("squorum:Get*"))
    wait_for(lambda: {"/queues", "/problems", "/status"} <= naming_it())
    set_policy(m.iam, "caller", allow("squorum:Get*"), deny("*", hidden.arn))
    of_cluster = {"/status", "/metrics", "/functions", "/topics/{account}/{name}"}
    # Like ListDeadLetterSourceQueues, the links of a queue name its source queues.
    assert naming_it() == of_cluster | (links := {"/queues/{account}/{name}/links"})
    set_policy(m.iam, "caller", allow("squorum:Get*", dead.arn))
    assert naming_it() == links
