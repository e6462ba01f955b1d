"""The limits of accounts and access keys."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from botocore.exceptions import ClientError

from squorum_tests.nodes.replicas import digests
from squorum_tests.nodes.shell import Shell
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS, ROOT, AccessKey, root_of
from squorum_tests.sqs.declared import admin_routes
from squorum_tests.sqs.identities import new_user, session_of
from squorum_tests.sqs.policies import allow, trust
from squorum_tests.sqs.queue import Queue, code_of, create_queue
from squorum_tests.sqs.redrive import send_dead_letters
from squorum_tests.sqs.schedule import new_role
from squorum_tests.sqs.signatures import Request, Signer
from squorum_tests.sqs.topic import Topic, queue_at, sns_at
from squorum_tests.waiting import wait_for

CUSTOM_REGIONS = 16
BODY = "x" * 250_000
STORED = "max-stored-mib-per-account"
METADATA = "max-metadata-mib-per-account"
QUEUES = "max-queues-per-account"
RATE = "max-requests-per-second"


def create(node, service: str, name: str, region: str = client.REGION, key=None) -> str:
    api = client.unchecked(service, node.endpoint, key, region)
    if service == "sqs":
        return api.create_queue(QueueName=name)["QueueUrl"]
    return api.create_topic(Name=name)["TopicArn"]


def assert_rejected(node, limit: str, code: str, call) -> None:
    """Checks the error and the metric, and that the metadata has not changed."""
    before = node.metric("squorum_limit_rejections", limit=limit), digests(node)["meta"]
    with pytest.raises(ClientError) as raised:
        call()
    error = raised.value.response["Error"]
    assert error["Code"] == code
    assert f"--{limit}" in error["Message"]
    after = node.metric("squorum_limit_rejections", limit=limit) - 1, digests(node)["meta"]
    assert after == before


def new_queue(node, name: str, account: str | None = None) -> Queue:
    return create_queue(client.sqs(node.endpoint, account=account), name)


def stored(node, account: str = client.ACCOUNT) -> float:
    return node.metric("squorum_account_stored_bytes", account=account)


@pytest.mark.parametrize(("service", "code"), [("sqs", "OverLimit"), ("sns", "TopicLimitExceeded")])
def test_a_user_cannot_invent_regions_without_bound(serve, service, code):
    node = serve(closed=True)
    iam = client.of_service("iam", node.endpoint, ROOT)
    only_one_name = allow(["sqs:CreateQueue", "sns:CreateTopic"], f"arn:*:{service}:*:*:jobs")
    key = new_user(iam, "creator", only_one_name)

    def creates(number: int) -> bool:
        error = code_of(lambda: create(node, service, "jobs", f"us-east-{number}", key))
        assert error in (None, code)
        return error is None

    numbers = range(10, 14 + CUSTOM_REGIONS)
    with ThreadPoolExecutor(8) as pool:
        created = [it for it, done in zip(numbers, pool.map(creates, numbers), strict=True) if done]
    assert len(created) == CUSTOM_REGIONS
    assert node.metric("squorum_limit_rejections", limit="allowed-regions") == 4
    assert creates(created[0])
    for region in ("eu-central-2", "cn-north-1", "local", "elasticmq"):
        create(node, service, "jobs", region, key)
    create(node, service, "jobs", "of-the-root", ROOT)

    listing = ["queue", "list", "--limit", "100"] if service == "sqs" else ["topic", "list"]
    shown = Shell(node.directory, node, ROOT.environment).run(*listing)
    assert all(f"us-east-{number}" in shown for number in created)


def test_allowed_regions(serve):
    node = serve()
    old = create(node, "sqs", "old", "eu-west-1")
    node.stop()
    node.environment["SQUORUM_ALLOWED_REGIONS"] = "us-east-1, office"
    node.start()
    for service, code in [("sqs", "AccessDenied"), ("sns", "AuthorizationError")]:
        create(node, service, "new", "office")
        assert_rejected(
            node, "allowed-regions", code, lambda it=service: create(node, it, "new", "eu-west-1")
        )
    assert create(node, "sqs", "old", "eu-west-1") == old
    client.sqs(node.endpoint, region="eu-west-1").delete_queue(QueueUrl=old)


@pytest.mark.core
@pytest.mark.parametrize(
    ("service", "limit", "code"),
    [
        ("sqs", "max-queues-per-account", "OverLimit"),
        ("sns", "max-topics-per-account", "TopicLimitExceeded"),
    ],
)
def test_resources_per_account(serve, service, limit, code):
    node = serve(f"--{limit}", "2")
    first = create(node, service, "first")
    create(node, service, "second", "cn-north-1")
    create(node, service, "foreign", key=AccessKey(OTHER_ACCOUNTS[0], "any"))
    assert_rejected(node, limit, code, lambda: create(node, service, "third", "eu-west-1"))
    assert create(node, service, "first") == first
    if service == "sqs":
        client.sqs(node.endpoint).delete_queue(QueueUrl=first)
    else:
        sns_at(node.endpoint).delete_topic(TopicArn=first)
    create(node, service, "third", "eu-west-1")


def test_stored_bytes_cover_every_way_in_and_every_way_out(serve):
    node = serve(f"--{STORED}", "1")
    queue, other = new_queue(node, "jobs"), new_queue(node, "other")
    sqs, topic = queue.sqs, Topic(sns_at(node.endpoint), "events")
    topic.subscribe(queue, RawMessageDelivery="true")
    entries = [{"Id": "a", "MessageBody": BODY}]
    ways = [
        ("ThrottlingException", lambda: sqs.send_message(QueueUrl=queue.url, MessageBody=BODY)),
        (
            "ThrottlingException",
            lambda: sqs.send_message_batch(QueueUrl=other.url, Entries=entries),
        ),
        ("Throttling", lambda: topic.sns.publish(TopicArn=topic.arn, Message=BODY)),
    ]
    for _, send in [*ways, ways[0]]:
        send()
    wait_for(lambda: stored(node) > 4 * len(BODY))
    for code, send in ways:
        assert_rejected(node, STORED, code, send)
    new_queue(node, "jobs", OTHER_ACCOUNTS[0]).send(BODY)

    full = stored(node)
    assert full < 4 * len(BODY) + 2_000
    node.kill()
    node.start()
    wait_for(lambda: stored(node) == full)

    sqs.delete_message(QueueUrl=queue.url, ReceiptHandle=queue.receive_one()["ReceiptHandle"])
    queue.send(BODY)
    sqs.purge_queue(QueueUrl=queue.url)
    assert len(BODY) < stored(node) < 2 * len(BODY)
    sqs.delete_queue(QueueUrl=other.url)
    assert stored(node) == 0


def test_a_move_to_a_full_account_waits(serve):
    node, account = serve(f"--{STORED}", "1"), OTHER_ACCOUNTS[0]
    dead, full = new_queue(node, "dead"), new_queue(node, "full", account)
    send_dead_letters(new_queue(node, "source"), dead)
    dead.send("moved")
    full.send("x" * (1 << 20))
    dead.sqs.start_message_move_task(SourceArn=dead.arn, DestinationArn=full.arn)
    before = stored(node)
    assert new_queue(node, "empty").receive(wait=1) == []
    assert stored(node) == before > 0
    full.sqs.purge_queue(QueueUrl=full.url)
    wait_for(lambda: stored(node) == 0 and stored(node, account) > 0)


@pytest.fixture
def start_cluster(make_local_cluster):
    def start(*arguments: str):
        cluster = make_local_cluster(*arguments)
        cluster.start()
        return cluster.nodes

    return start


def test_quotas_count_the_whole_cluster(start_cluster):
    first, *others = start_cluster(f"--{STORED}", "1", "--max-queues-per-account", "1")
    new_queue(first, "jobs").send("x" * 1_000_000)
    for node in others:
        with pytest.raises(ClientError, match="--max-queues-per-account"):
            new_queue(node, "second")
        wait_for(lambda node=node: stored(node) == stored(first) > 0)
        with pytest.raises(ClientError, match=f"--{STORED}"):
            new_queue(node, "jobs").send(BODY)


@pytest.mark.long("writes enough to force a snapshot")
def test_stored_bytes_are_measured_again_after_a_snapshot(start_cluster):
    small_log = ("--checkpoint-mib", "1", "--log-retention-mib", "1")
    first, _, away = start_cluster(f"--{STORED}", "100", *small_log)
    queue = queue_at(first.endpoint, "jobs")
    queue.send(BODY)
    away.stop()
    queue.delete(queue.receive_one())
    for _ in range(80):
        queue.send(BODY)
    away.start()
    wait_for(lambda: away.metric("squorum_snapshots_installed") > 0)
    wait_for(lambda: stored(away) == stored(first) > 80 * len(BODY))


def throttle(call, calls_max: int = 200) -> None:
    """Calls until the rate limit rejects a call."""

    def repeat() -> None:
        for _ in range(calls_max):
            call()

    with pytest.raises(ClientError, match=r"\(Throttling\).*--max-requests-per-second"):
        repeat()


def test_request_rate_per_key(serve):
    node = serve("--max-requests-per-second", "1")
    queue = new_queue(node, "jobs")
    throttle(lambda: queue.send("x"))
    queue.receive()
    throttle(queue.receive)
    throttle(sns_at(node.endpoint).list_topics)
    client.sqs(node.endpoint, account=OTHER_ACCOUNTS[0]).list_queues()
    assert node.metric("squorum_limit_rejections", limit="max-requests-per-second") == 3
    assert node.metric("squorum_requests", action="SendMessage", answer="throttled") == 1


def test_sessions_of_a_role_share_one_rate(serve):
    node = serve(closed=True)
    iam = client.of_service("iam", node.endpoint, ROOT)
    key = new_user(iam, "worker", allow("sts:AssumeRole"))
    role = new_role(iam, "jobs", allow("sqs:*"), trust=trust(client.ACCOUNT))
    sts = client.of_service("sts", node.endpoint, key)
    sessions = [sts.assume_role(RoleArn=role, RoleSessionName=f"s{n}") for n in range(10)]
    clients = [client.of_service("sqs", node.endpoint, session_of(it)) for it in sessions]
    node.stop()
    node.arguments = ("--max-requests-per-second", "1")
    node.start()

    # A forged signature does not use the allowance of the key that it names.
    forger = client.of_service("sqs", node.endpoint, AccessKey(ROOT.id, "wrong"))
    with pytest.raises(ClientError, match="SignatureDoesNotMatch"):
        forger.list_queues()
    client.of_service("sqs", node.endpoint, ROOT).list_queues()
    # Each session makes only one call.
    throttle(lambda: clients.pop().list_queues(), len(clients))


def fill(node, limit: str, account: str, count_max: int) -> int:
    """Adds units of one queue, one topic or nearly 1 MiB, and returns how many were accepted."""
    sns, key = sns_at(node.endpoint, account), AccessKey(account, "any")

    def add(name: str) -> None:
        if limit == STORED:
            new_queue(node, name, account).send("x" * 1_000_000)
        elif limit == METADATA:
            topic = Topic(sns, name)
            for it in "abcd":
                queue = f"arn:aws:sqs:{client.REGION}:{account}:{it}"
                topic.subscribe(queue, FilterPolicy={"kind": ["x" * 240_000]})
        else:
            create(node, "sqs" if limit == QUEUES else "sns", name, key=key)

    for count in range(count_max):
        try:
            add(f"r{count}")
        except ClientError as error:
            if f"--{limit}" not in str(error):
                raise
            return count
    return count_max


@pytest.mark.parametrize(
    ("setting", "limit"),
    [(it, it) for it in (QUEUES, "max-topics-per-account", STORED, METADATA)]
    + [(STORED, METADATA)],
)
def test_an_override_replaces_the_quota_of_one_account(serve, setting, limit):
    raised, unlimited = OTHER_ACCOUNTS
    overrides = f"{raised}:{setting}=2,{unlimited}:{setting}=unlimited"
    node = serve(f"--{setting}", "1", "--quota-overrides", overrides)
    assert [fill(node, limit, it, 3) for it in (client.ACCOUNT, raised, unlimited)] == [1, 2, 3]


def test_overrides_of_the_request_rate(serve, tmp_path):
    node = serve(closed=True)
    iam = client.of_service("iam", node.endpoint, ROOT)
    keys = {name: new_user(iam, name, allow("*")) for name in ("plain", "Slow", "free")}
    role = iam.create_role(RoleName="jobs", AssumeRolePolicyDocument=trust(client.ACCOUNT))["Role"]
    sts = client.of_service("sts", node.endpoint, keys["free"])
    session = session_of(sts.assume_role(RoleArn=role["Arn"], RoleSessionName="work"))
    own = {"": 2, ":user/slow": 3, ":role/jobs": 4, ":user/free": "unlimited"}
    overrides = [f"{client.ACCOUNT}{subject}:{RATE}={rate}" for subject, rate in own.items()]
    file = tmp_path / "squorum.toml"
    file.write_text(f"{RATE} = 1\nquota-overrides = {overrides}\n")
    node.stop()
    node.arguments = ("--config", str(file))
    node.start()

    def rejections(key: AccessKey) -> str:
        host, query = f"127.0.0.1:{node.port}", (("Action", "GetCallerIdentity"),)
        request = Request("GET", host, query=(*query, ("Version", "2011-06-15")))
        answers = burst(Signer(key, service="sts").sign(request))
        return "".join(it.body.decode() for it in answers if it.status != 200)

    for rate, key in enumerate((root_of(OTHER_ACCOUNTS[0]), keys["plain"], keys["Slow"], session)):
        wait_for(
            lambda rate=rate, key=key: f"limits this caller to {rate + 1} per" in rejections(key)
        )
    assert rejections(keys["free"]) == ""


def burst(request: Request, count: int = 8) -> list:
    with ThreadPoolExecutor(count) as pool:
        return list(pool.map(Request.send, [request] * count))


def test_every_admin_route_but_the_health_checks_is_throttled(serve):
    node = serve(f"--{RATE}", "1", closed=True)
    create(node, "sqs", "jobs", key=ROOT)

    def statuses(method: str, route: str, **headers: str) -> set[int]:
        path = route.format(account=client.ACCOUNT, name="jobs", group="default")
        request = Request(method, f"127.0.0.1:{node.admin_port}", path, headers=headers)
        signed = request if headers else Signer(ROOT, service="squorum").sign(request)
        return {answer.status for answer in burst(signed)}

    # Throttled changes do not use up the reports, and throttled reports do not use up the status.
    for exhausted, separate in ((("POST", "/scrub"), "/queues"), (("GET", "/queues"), "/status")):
        wait_for(lambda it=exhausted: 429 in statuses(*it))
        assert 200 in statuses("GET", separate)
    for method, route in sorted(admin_routes()):
        if route.startswith("/health/"):
            assert {it for _ in range(5) for it in statuses(method, route)} == {200}
        elif route == "/access":
            # Only the owner may use this route, and the owner is never throttled.
            assert statuses(method, route) == {403}
        else:
            wait_for(lambda method=method, route=route: 429 in statuses(method, route))
    assert statuses("GET", "/queues", **node.owner_headers()) == {200}


def nearly_full(node) -> list[dict]:
    return [it for it in node.status()["findings"] if it["code"] == "quota-nearly-full"]


def test_usage_is_reported_and_a_finding_appears_at_90_percent(serve):
    account = OTHER_ACCOUNTS[0]
    node = serve(f"--{STORED}", "2", "--quota-overrides", f"{account}:{QUEUES}=10")
    new_queue(node, "unlimited")
    queues = [new_queue(node, f"q{number}", account) for number in range(8)]
    queues[0].send(BODY)
    assert nearly_full(node) == []
    last = new_queue(node, "last", account)
    (finding,) = nearly_full(node)
    assert finding["severity"] == "info"
    assert f"account {account} uses 90% of a quota: 9 of 10 queues" in str(finding)
    assert node.status()["health"] == "healthy"

    def reported(limit: str, subject: str = account) -> list[float]:
        names = ("squorum_quota_usage", "squorum_quota_limit")
        return [node.metric(name, limit=limit, subject=subject) for name in names]

    assert reported(QUEUES) == [9, 10]
    assert reported(QUEUES, client.ACCOUNT) == [0, 0]
    assert reported(METADATA) == [9 * 1024, 2 << 20]
    wait_for(lambda: reported(STORED) == [stored(node, account), 2 << 20])
    last.delete_queue()
    assert nearly_full(node) == []


@pytest.mark.long("waits for the ten seconds over which a rate is averaged")
def test_the_request_rate_is_reported(serve):
    node = serve(f"--{RATE}", "2")
    sqs = client.sqs(node.endpoint, account=OTHER_ACCOUNTS[0])

    def is_reported() -> bool:
        code_of(sqs.list_queues)
        return f"account {OTHER_ACCOUNTS[0]}" in str(nearly_full(node))

    wait_for(is_reported)
    labels = {"limit": RATE, "subject": OTHER_ACCOUNTS[0]}
    assert node.metric("squorum_quota_usage", **labels) >= 2
    assert node.metric("squorum_quota_limit", **labels) == 2
