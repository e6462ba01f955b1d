"""Every route of both ports refuses whoever may not use it, in every form that a request can have.

The routes come from the source: a new one that no table here has fails the test.
"""

import base64
import datetime
import itertools
import re
import xml.etree.ElementTree as ElementTree
from dataclasses import dataclass, replace
from urllib.parse import urlsplit

import pytest

from squorum_tests.faults.wall_clock import WallClock
from squorum_tests.nodes.node import Node
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS, ROOT, AccessKey, root_of
from squorum_tests.sqs.client import REGION
from squorum_tests.sqs.declared import IAM_VALUES, admin_routes, declared_actions
from squorum_tests.sqs.every_action import (
    FORMS,
    as_form,
    calls,
    form_call,
    json_call,
    query_call,
)
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.policies import allow, deny
from squorum_tests.sqs.queue import create_queue
from squorum_tests.sqs.raw_http import Answer
from squorum_tests.sqs.signatures import Request, Signer

pytestmark = pytest.mark.core

SESSION_SECONDS = 900
AGO = datetime.timedelta(seconds=SESSION_SECONDS + 100)
TOO_OLD = datetime.timedelta(minutes=16)
FOREIGN = root_of(OTHER_ACCOUNTS[0])
# Failed signatures of one address are answered at a bounded pace.
ADDRESSES = (f"127.0.{one}.{other}" for one in itertools.count(1) for other in range(1, 255))


@dataclass(frozen=True)
class Stranger:
    """Somebody who may not, and the code of SQS that tells him so."""

    signer: Signer | None
    code: str


@dataclass(frozen=True)
class Closed:
    node: Node
    expired: AccessKey
    nobody: AccessKey

    @property
    def host(self) -> str:
        return f"{self.node.place.host}:{self.node.port}"

    def strangers(self, service: str) -> dict[str, Stranger]:
        def by(key: AccessKey, **more) -> Signer:
            return Signer(key, service=service, **more)

        return {
            "no credentials": Stranger(None, "AccessDenied"),
            "a wrong secret": Stranger(by(AccessKey(ROOT.id, "x" * 40)), "SignatureDoesNotMatch"),
            # MinIO CVE-2020-11012, SeaweedFS CVE-2026-133464.
            "no secret": Stranger(by(AccessKey(ROOT.id, "")), "SignatureDoesNotMatch"),
            "an unknown key": Stranger(by(AccessKey("unknown", "x" * 40)), "InvalidClientTokenId"),
            "a session that is over": Stranger(by(self.expired), "ExpiredToken"),
            # RustFS 3520.
            "a replay": Stranger(by(ROOT, age=TOO_OLD), "SignatureDoesNotMatch"),
            "a user without rights": Stranger(by(self.nobody), "AccessDenied"),
            "another account": Stranger(by(FOREIGN), "AccessDenied"),
        }


@pytest.fixture(scope="module")
def closed(tmp_path_factory):
    """A node that was founded a while ago, so that a session is over already."""
    directory = tmp_path_factory.mktemp("every-route")
    node = Node(directory)
    node.found_closed()
    clock = WallClock(directory / "clock")
    clock.set(-AGO.total_seconds())
    node.environment.update(clock.environment)
    try:
        node.start()
        expired = begin_session(node)
        clock.set(0.0)
        iam = client.of_service("iam", node.endpoint, ROOT)
        yield Closed(node, expired, new_user(iam, "nobody"))
        assert node.unexpected_errors() == []
    finally:
        node.remove()


def begin_session(node: Node) -> AccessKey:
    host = f"{node.place.host}:{node.port}"
    parameters = {
        "Action": "GetSessionToken",
        "Version": "2011-06-15",
        "DurationSeconds": str(SESSION_SECONDS),
    }
    request = as_form(Request("POST", host, query=tuple(parameters.items())))
    answer = Signer(ROOT, service="sts", age=AGO).sign(request).send()
    assert answer.status == 200, answer.body
    found = {
        part.tag.rsplit("}")[-1]: part.text for part in ElementTree.fromstring(answer.body).iter()
    }
    return AccessKey(found["AccessKeyId"], found["SecretAccessKey"], found["SessionToken"])


def code_of(answer: Answer) -> str:
    if "x-amzn-query-error" in answer.headers:
        return answer.headers["x-amzn-query-error"].split(";")[0]
    found = ElementTree.fromstring(answer.body).iter()
    return next(part.text for part in found if part.tag.endswith("Code"))


def send(request: Request) -> Answer:
    return request.send(next(ADDRESSES))


# What another account does there it does with queues of its own.
OWN = {"CreateQueue", "ListQueues"}


@pytest.mark.parametrize("form", FORMS)
def test_every_action_of_sqs(closed, unique, form):
    """MinIO CVE-2026-40344, CVE-2026-41145, CVE-2025-31489 and SeaweedFS CVE-2026-133463: one form of a
    request skipped the check."""
    sqs = client.of_service("sqs", closed.node.endpoint, ROOT)
    sign = FORMS[form].sign
    asked = calls(sqs, unique())
    assert asked.keys() == declared_actions("sqs")
    for action, parameters in asked.items():
        request = FORMS[form].request(closed.host, action, parameters)
        for who, stranger in closed.strangers("sqs").items():
            if who == "another account" and action in OWN:
                continue
            answer = send(sign(stranger.signer, request) if stranger.signer else request)
            said = (answer.status, code_of(answer))
            assert said == (403, stranger.code), f"{action} with {who}: {answer.body!r}"
        answer = send(sign(Signer(ROOT), request))
        assert answer.status == 200, f"{action}: {answer.body!r}"


# Everybody may ask who he is, and begin a session of his own.
FREE = {"GetCallerIdentity", "GetSessionToken"}


@pytest.mark.parametrize("service", ["iam", "sts"])
def test_every_action_of_iam_and_sts(closed, service):
    model = client.of_service(service, closed.node.endpoint, ROOT).meta.service_model
    # test_web_identity.py covers the action that takes a token instead of a signature.
    for action in sorted(declared_actions(service) - {"AssumeRoleWithWebIdentity"}):
        operation = model.operation_model(action)
        members = operation.input_shape.required_members if operation.input_shape else []
        parameters = {name: IAM_VALUES[name] for name in members}
        request = as_form(query_call(closed.host, operation, parameters))
        strangers = closed.strangers(service)
        # What another account names is its own.
        del strangers["another account"]
        strangers["no credentials"] = Stranger(None, "MissingAuthenticationToken")
        if action in FREE:
            del strangers["a user without rights"]
        for who, stranger in strangers.items():
            answer = send(stranger.signer.sign(request) if stranger.signer else request)
            said = (answer.status, code_of(answer))
            assert said == (403, stranger.code), f"{action} with {who}: {answer.body!r}"


# Of the admin port: whether the root may, besides the owner of the data directory.
ROUTES = {
    ("GET", "/status"): True,
    ("GET", "/status/queue"): True,
    ("GET", "/queues"): True,
    ("GET", "/queues/{account}/{name}"): True,
    ("GET", "/queues/{account}/{name}/history"): True,
    ("GET", "/queues/{account}/{name}/clients"): True,
    ("GET", "/queues/{account}/{name}/links"): True,
    ("GET", "/problems"): True,
    ("GET", "/history"): True,
    ("GET", "/queues/{account}/{name}/messages"): True,
    ("POST", "/queues/{account}/{name}/messages/delete"): True,
    ("POST", "/queues/{account}/{name}/messages/release"): True,
    ("POST", "/queues/{account}/{name}/messages/redrive"): True,
    ("GET", "/queues/{account}/{name}/groups"): True,
    ("GET", "/queues/{account}/{name}/causes"): True,
    ("GET", "/topics"): True,
    ("GET", "/topics/{account}/{name}"): True,
    ("POST", "/topics/{account}/{name}/match"): True,
    ("GET", "/topics/{account}/{name}/history"): True,
    ("GET", "/functions"): True,
    ("GET", "/functions/{name}/history"): True,
    ("GET", "/schedules"): True,
    ("GET", "/schedules/{group}/{name}"): True,
    ("GET", "/schedules/{group}/{name}/check"): True,
    ("POST", "/schedules/{group}/{name}/run"): True,
    ("POST", "/nodes"): True,
    ("POST", "/nodes/prepare-stop"): True,
    ("POST", "/upgrade"): True,
    ("POST", "/cluster"): True,
    ("GET", "/rebalance"): True,
    ("POST", "/rebalance"): True,
    ("GET", "/scrub"): True,
    ("POST", "/scrub"): True,
    ("GET", "/recovery"): True,
    ("POST", "/recovery"): True,
    ("GET", "/access"): False,
    ("POST", "/access"): False,
    ("GET", "/keys"): True,
    ("POST", "/keys"): True,
    ("GET", "/policy/explain"): True,
    ("GET", "/metrics"): True,
    ("POST", "/backup"): True,
    ("GET", "/backup/chunks"): True,
    ("GET", "/backup/chunk"): True,
    ("GET", "/restore"): True,
    ("POST", "/restore"): True,
    ("POST", "/restore/chunk"): True,
}
# Any valid signature is enough for this route.
SIGNED = {("POST", "/session/permissions")}
PUBLIC = {("GET", "/health/live"), ("GET", "/health/ready"), ("GET", "/session")}


def test_every_route_of_the_admin_port(closed, unique):
    """SeaweedFS CVE-2026-72920 and MinIO CVE-2020-11012: a port for operators let everybody in."""
    assert admin_routes() == ROUTES.keys() | SIGNED | PUBLIC
    name = unique()
    client.of_service("sqs", closed.node.endpoint, ROOT).create_queue(QueueName=name)
    host = f"{closed.node.place.host}:{closed.node.admin_port}"
    for (method, route), is_the_roots in ROUTES.items():
        path = route.format(account=client.ACCOUNT, name=name, group="default")
        # Without the parameter, another account would read its own schedules.
        query = (("account", client.ACCOUNT),) if route.startswith("/schedules") else ()
        request = Request(method, host, path, query, headers={"content-type": "application/json"})
        for who, stranger in closed.strangers("squorum").items():
            answer = send(stranger.signer.sign(request) if stranger.signer else request)
            assert answer.status in (401, 403), f"{method} {path} with {who}: {answer}"
        for token in ("", "x", "0" * 64):
            answer = send(request.having(x_squorum_owner=token))
            assert answer.status in (401, 403), f"{method} {path}, token {token!r}: {answer}"
        answer = send(Signer(ROOT, service="squorum").sign(request))
        assert (answer.status not in (401, 403)) == is_the_roots, f"{method} {path}: {answer}"
        answer = send(request.having(**closed.node.owner_headers()))
        assert answer.status not in (401, 403), f"{method} {path} by the owner: {answer}"


def test_a_denied_queue_is_denied_however_it_is_named(closed, unique):
    name = unique()
    client.of_service("sqs", closed.node.endpoint, ROOT).create_queue(QueueName=name)
    iam = client.of_service("iam", closed.node.endpoint, ROOT)
    hidden = [f"arn:aws:sqs:{region}:{client.ACCOUNT}:{name}" for region in (REGION, "eu-west-1")]
    key = new_user(iam, unique(), allow("squorum:*"), deny("squorum:PeekMessages", hidden))
    signer = Signer(key, service="squorum")
    host = f"{closed.node.place.host}:{closed.node.admin_port}"
    encoded = f"%{ord(name[0]):X}{name[1:]}"
    for account, queue, query, status in (
        (client.ACCOUNT, "another", (), 404),
        (client.ACCOUNT, name, (), 403),
        (client.ACCOUNT, encoded, (), 403),
        (f"%30{client.ACCOUNT[1:]}", name, (), 403),
        (client.ACCOUNT, name, (("region", "eu-west-1"),), 403),
    ):
        request = Request("GET", host, f"/queues/{account}/{queue}/messages", query)
        answer = send(signer.sign(request))
        assert answer.status == status, f"{request.target}: {answer}"


def test_metrics_by_name_and_password(closed):
    """Scrapers cannot sign."""
    host = f"{closed.node.place.host}:{closed.node.admin_port}"
    for key, status in (
        (ROOT, 200),
        (AccessKey(ROOT.id, ""), 403),
        (AccessKey(ROOT.id, "x" * 40), 403),
        (AccessKey("", ""), 403),
        (closed.nobody, 403),
        (FOREIGN, 403),
    ):
        encoded = base64.b64encode(f"{key.id}:{key.secret}".encode()).decode()
        basic = {"authorization": f"Basic {encoded}"}
        assert send(Request("GET", host, "/metrics", headers=basic)).status == status, key.id
        assert send(Request("GET", host, "/status", headers=basic)).status in (400, 401, 403)


@pytest.fixture
def target(closed, unique):
    """A queue that no message may reach."""
    sqs = client.of_service("sqs", closed.node.endpoint, ROOT)
    queue = create_queue(sqs, unique())
    yield queue
    assert queue.counters() == (0, 0, 0)


def another(text: str) -> str:
    """With its last letter or digit changed."""
    at = max(index for index, character in enumerate(text) if character.isalnum())
    return text[:at] + ("1" if text[at] != "1" else "2") + text[at + 1 :]


@pytest.mark.parametrize("form", ["json", "query on the path"])
def test_nothing_that_is_signed_can_be_changed(closed, target, form):
    """Nor anything be added. MinIO CVE-2026-97731, CVE-2026-122267: headers that nobody had signed were
    obeyed."""
    sent = {"QueueUrl": target.url, "MessageBody": "x"}
    plain = FORMS[form].request(closed.host, "SendMessage", sent).having(x_amz_meta="one  two")
    request = Signer(ROOT).sign(plain)
    changed = {
        "the method": replace(request, method="PUT"),
        "the path": replace(request, path=f"{request.path}x"),
        "the query": replace(request, query=(("a", "b"),)),
        "the body": replace(request, body=request.body.replace(b"x", b"y")),
        "the host": request.having(host=another(closed.host)),
        "one more header": request.having(x_amz_more="x"),
        "the secret's owner": Signer(AccessKey(FOREIGN.id, ROOT.secret)).sign(plain),
    }
    signed = re.search(r"SignedHeaders=([^,]+)", request.headers["authorization"])[1].split(";")
    for header in signed:
        if header != "host":
            changed[f"no {header}"] = request.without(header)
            other = another(request.headers[header])
            changed[f"another {header}"] = request.having(**{header: other})
        listed = (
            request.headers["authorization"].replace(f"{header};", "").replace(f";{header},", ",")
        )
        changed[f"{header} unsigned"] = request.having(authorization=listed)
    authorization = request.headers["authorization"]
    for part in re.findall(r"[A-Za-z0-9]+", authorization):
        other = authorization.replace(part, another(part), 1)
        changed[f"another {part}"] = request.having(authorization=other)
    for what, other in changed.items():
        answer = send(other)
        assert answer.status in (400, 403), f"{what}: {answer}"


def test_nothing_of_a_presigned_request_can_be_changed(closed, target):
    """Nor given twice, also in other letter case: aws-iam-authenticator CVE-2022-2385."""
    sent = {"QueueUrl": target.url, "MessageBody": "x"}
    plain = FORMS["presigned"].request(closed.host, "SendMessage", sent)
    request = Signer(ROOT).presign(plain)
    changed = {
        "its time is over": Signer(ROOT, age=datetime.timedelta(seconds=20)).presign(plain, 10),
        "signed twice": Signer(ROOT).sign(request),
    }
    for index, (name, value) in enumerate(request.query):
        before, after = request.query[:index], request.query[index + 1 :]
        for what, instead in {
            "no": (),
            "another": ((name, another(value)),),
            "twice": ((name, value), (name, value)),
            "in both cases": ((name, value), (name.lower(), value)),
        }.items():
            changed[f"{what} {name}"] = replace(request, query=(*before, *instead, *after))
    for what, other in changed.items():
        answer = send(other)
        assert answer.status in (400, 403), f"{what}: {answer}"


def test_the_queue_that_is_judged_is_the_one_that_is_used(closed, target, unique):
    """SeaweedFS CVE-2026-54917: the path named one, the parameters the other."""
    iam = client.of_service("iam", closed.node.endpoint, ROOT)
    sqs = target.sqs
    own = create_queue(sqs, unique())
    arn = own.attributes("QueueArn")["QueueArn"]
    signer = Signer(new_user(iam, unique(), allow("sqs:*", arn)))
    for build in (json_call, form_call):
        for path, url in ((own.url, target.url), (target.url, own.url)):
            parameters = {"QueueUrl": url, "MessageBody": "x"}
            request = build(closed.host, "SendMessage", parameters)
            send(signer.sign(replace(request, path=urlsplit(path).path)))
