"""A cluster that requires authentication, filled with resources of every kind."""

import contextlib
import json
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from features import wire
from features.api import BATCH, Api, arn, body, redrive_policy, url
from features.messages import RAW, subscriber
from features.testbed import Testbed, started
from squorum_tests.nodes.node import Node
from squorum_tests.programs.oidc_issuer import Issuer
from squorum_tests.sqs.access_keys import AccessKey
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.policies import allow, document
from squorum_tests.sqs.schedule import FUTURE, ROLE, definition, trusting_scheduler
from squorum_tests.sqs.web_identity import trusting

SERVICES = ("sqs", "sns", "iam", "sts", "lambda", "scheduler")
FUNCTIONS = ("crowd", "few", "worker")
SMALL, LARGE = 10, 1000
# The number of dead-letter queues from which move tasks can start.
TASKS = 3
# The usual number of calls of a case.
CALLS = 72
FULL_ACCESS = "arn:aws:iam::aws:policy/AmazonSQSFullAccess"
FROM_TOPICS = document(allow("sqs:SendMessage", Principal={"Service": "sns.amazonaws.com"}))


class Scene:
    """The resources that make up the bulk of the data set are named `crowd-N`."""

    def __init__(self, bed: Testbed, issuer: Issuer, is_large: bool) -> None:
        self.bed, self.issuer, self.is_large = bed, issuer, is_large
        self.apis = {service: Api(service, bed.nodes[0]) for service in SERVICES}
        self.count = min(LARGE, bed.scaled(LARGE)) if is_large else SMALL
        # Scales each input, such as the number of tags or the KiB of a message.
        self.width = 10 if is_large else 1
        # The responses of earlier cases, by action.
        self.responses: dict[str, list[bytes]] = {}

    def fill(self) -> None:
        self.add_messages()
        self.add_identities()
        self.add_resources()
        self.bed.settle()

    def call(self, service: str, action: str, **parameters: Any) -> None:
        self.bed.call_all([self.apis[service].request(action, **parameters)])

    def add(self, service: str, action: str, share: float, make: Callable[[str], Any]) -> None:
        """A share below 1 keeps the large data set within the limits of the service."""
        names = (f"crowd-{n}" for n in range(round(self.count * share)))
        self.bed.call_all(self.apis[service].request(action, **make(name)) for name in names)

    def add_messages(self) -> None:
        bed = self.bed
        bed.create_queues("backlog", "groups.fifo", "held", "inbox", Policy=FROM_TOPICS)
        bed.create_queues("baseline", *(f"inbox-{n}" for n in range(CALLS)))
        bed.fill("backlog", 100 * self.count)
        bed.fill("groups.fifo", 10 * self.count, groups=10 * self.count)
        bed.fill("held", 100 * self.width)
        bed.fill_dead_letters("source", "dead", 100 * self.width + 10 * self.count)
        for task in range(TASKS):
            bed.fill_dead_letters(f"source-{task}", f"dead-{task}", 100)
        options = {"MaxNumberOfMessages": BATCH, "VisibilityTimeout": 3600}
        bed.call_all([bed.sqs.request("ReceiveMessage", QueueUrl=url("held"), **options)] * 200)

    def add_identities(self) -> None:
        policy = document(allow("sqs:*"))
        everyone = {"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": ACCOUNT}}
        trust = document(everyone, trusting(self.issuer.name))
        self.add("iam", "CreatePolicy", 1, lambda n: {"PolicyName": n, "PolicyDocument": policy})
        self.add("iam", "CreateUser", 1, lambda n: {"UserName": n})
        self.add("iam", "CreateAccessKey", 1, lambda n: {"UserName": n})
        self.add("iam", "AttachUserPolicy", 1, lambda n: {"UserName": n, "PolicyArn": FULL_ACCESS})
        role = {"AssumeRolePolicyDocument": trust}
        self.add("iam", "CreateRole", 0.8, lambda n: {"RoleName": n, **role})
        self.call(
            "iam", "CreateRole", RoleName="scheduler", AssumeRolePolicyDocument=trusting_scheduler()
        )
        self.call(
            "iam",
            "PutUserPolicy",
            UserName="crowd-0",
            PolicyName="assume",
            PolicyDocument=document(allow("sts:*")),
        )
        key = self.apis["iam"].boto3.create_access_key(UserName="crowd-0")["AccessKey"]
        # A root key cannot assume a role.
        user = AccessKey(key["AccessKeyId"], key["SecretAccessKey"])
        self.apis["sts"] = Api("sts", self.bed.nodes[0], key=user)
        self.call("iam", "AttachRolePolicy", RoleName="scheduler", PolicyArn=FULL_ACCESS)

    def add_resources(self) -> None:
        bed, crowd = self.bed, [f"crowd-{n}" for n in range(self.count)]
        bed.create_queues(*crowd, RedrivePolicy=redrive_policy("dead"), Policy=FROM_TOPICS)
        self.add("sns", "CreateTopic", 1, lambda n: {"Name": n})
        bed.call_all(bed.subscription(name, name) for name in crowd)
        for topic in ("plain", "filtered", "hub"):
            bed.create_topic(topic)
        bed.call_all([bed.subscription("plain", "inbox", **RAW)])
        bed.call_all(
            bed.subscription("filtered", name, FilterPolicy=json.dumps({"kind": [name]}), **RAW)
            for name in crowd[: 10 * self.width]
        )
        # Concurrent changes to one topic conflict.
        hub = (bed.subscription("hub", name) for name in crowd[: self.count * 9 // 10])
        wire.call_all(bed.ports, hub, connections=1)
        bed.call_all(
            self.apis["lambda"].request(
                "CreateEventSourceMapping",
                FunctionName=function,
                EventSourceArn=arn("sqs", queue),
                Enabled=False,
            )
            for function, queues in (("crowd", crowd), ("few", crowd[: self.width]))
            for queue in queues
        )
        schedule = definition(arn("sqs", "inbox"), FUTURE, Input=body(100), RoleArn=ROLE)
        self.add("scheduler", "CreateScheduleGroup", 0.4, lambda n: {"Name": f"empty-{n}"})
        self.add("scheduler", "CreateSchedule", 10, lambda n: {"Name": n, **schedule})


@contextlib.contextmanager
def prepared(size_percent: int, is_large: bool) -> Iterator[Scene]:
    with (
        subscriber() as address,
        tempfile.TemporaryDirectory() as directory,
        Issuer(Path(directory)) as issuer,
    ):

        def prepare(node: Node) -> None:
            node.found_closed()
            functions = "--function=" + ",".join(f"{name}={address}/{name}" for name in FUNCTIONS)
            node.arguments += (functions, f"--push-allow={address}", f"--oidc-issuers={issuer.url}")

        with started(size_percent, prepare) as bed:
            scene = Scene(bed, issuer, is_large)
            scene.fill()
            yield scene
