"""The quota on an account's resources, policies and tags."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from botocore.exceptions import ClientError

from squorum_tests.nodes.node import Node, free_port
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS, ROOT, AccessKey, root_of
from squorum_tests.sqs.identities import delete_user, new_key, new_user, set_policy
from squorum_tests.sqs.mapping import Mapping, filters
from squorum_tests.sqs.policies import allow, deny, document, trust
from squorum_tests.sqs.queue import Queue, code_of
from squorum_tests.sqs.topic import Subscription, Topic, queue_arn
from squorum_tests.waiting import wait_for

METADATA = "max-metadata-mib-per-account"
MIB = 1 << 20
RESOURCE_BYTES = 1024
FILTER_BYTES = 240_000
TAGS = {f"{number:020}": "x" * 180 for number in range(40)}
TAG_LIST = [{"Key": key, "Value": value} for key, value in TAGS.items()]


def with_quota(node: Node) -> None:
    """Sets only the storage quota, which the metadata quota defaults to."""
    node.found_closed()
    node.environment["SQUORUM_MAX_STORED_MIB_PER_ACCOUNT"] = "1"
    node.environment["SQUORUM_FUNCTION"] = f"f=http://127.0.0.1:{free_port()}/"


def usage(node: Node) -> float:
    if "squorum_quota_usage" not in node.admin_get("/metrics", 30)[1]:
        return 0
    return node.metric("squorum_quota_usage", limit=METADATA, subject=client.ACCOUNT)


def policy(length: int, **more) -> str:
    condition = {"StringEquals": {"aws:UserAgent": "x" * length}}
    return document(allow("sqs:SendMessage", Condition=condition, **more))


class Account:
    """Each method adds one kind of metadata."""

    def __init__(self, node: Node, key: AccessKey = ROOT):
        self.sqs, self.sns, self.iam, self.functions = (
            client.of_service(it, node.endpoint, key) for it in ("sqs", "sns", "iam", "lambda")
        )
        self.events = Topic(self.sns, "events")
        self.id = self.events.arn.split(":")[4]

    def filter_policy(self, name: str, length: int = FILTER_BYTES) -> Subscription:
        queue = queue_arn(name, self.id)
        return self.events.subscribe(queue, FilterPolicy={"kind": ["x" * length]})

    def queue(self, name: str, **more) -> Queue:
        return Queue(self.sqs, self.sqs.create_queue(QueueName=name, **more)["QueueUrl"])

    def queue_with_policy(self, name: str) -> Queue:
        return self.queue(name, Attributes={"Policy": policy(7_000, Principal="*")})

    def queue_with_tags(self, name: str) -> Queue:
        return self.queue(name, tags=TAGS)

    def topic(self, name: str) -> str:
        return self.sns.create_topic(Name=name, Tags=TAG_LIST)["TopicArn"]

    def mapping(self, name: str, source: str = "source") -> Mapping:
        patterns = filters(*({"body": [it * 4_000]} for it in "xy"))
        return Mapping(self.functions, self.queue(source).arn, f"f:{name}", **patterns)

    def managed_policy(self, name: str) -> str:
        made = self.iam.create_policy(PolicyName=name, PolicyDocument=policy(5_000))
        return made["Policy"]["Arn"]

    def user(self, name: str) -> None:
        self.iam.create_user(UserName=name, Tags=TAG_LIST)

    def role(self, name: str) -> None:
        self.iam.create_role(RoleName=name, AssumeRolePolicyDocument=trust("*"), Tags=TAG_LIST)

    def nearly_fill(self) -> list[Subscription]:
        return [self.filter_policy(f"ballast{number}") for number in range(4)]

    def add_one_of_each(self, name: str):
        """Returns a function that deletes the resources again."""
        queues = [self.queue_with_policy(f"{name}-policy"), self.queue_with_tags(f"{name}-tags")]
        subscription, mapping = self.filter_policy(name), self.mapping(name, name)
        topic, managed = self.topic(name), self.managed_policy(name)
        self.user(name)
        self.role(name)

        def delete() -> None:
            subscription.end()
            mapping.delete()
            for queue in (*queues, self.queue(name)):
                queue.delete_queue()
            self.sns.delete_topic(TopicArn=topic)
            self.iam.delete_policy(PolicyArn=managed)
            delete_user(self.iam, name)
            self.iam.delete_role(RoleName=name)

        return delete


@pytest.mark.parametrize(("concurrency", "length"), [(1, FILTER_BYTES), (50, 40_000)])
def test_filter_policies_stop_at_the_storage_quota(start_node, concurrency, length):
    node = start_node(with_quota)
    account, count_max = Account(node), MIB // (RESOURCE_BYTES + length)

    def subscribe(number: int) -> str | None:
        return code_of(lambda: account.filter_policy(f"q{number}", length))

    with ThreadPoolExecutor(concurrency) as pool:
        codes = list(pool.map(subscribe, range(2 * count_max)))
    assert set(codes) == {None, "LimitExceeded"}
    assert len(account.events.subscriptions()) == codes.count(None) <= count_max
    # A rejected request keeps no reservation.
    for number in range(codes.count(None), count_max):
        account.filter_policy(f"late{number}", length)
    assert MIB - length < usage(node) <= MIB
    Account(node, root_of(OTHER_ACCOUNTS[0])).filter_policy("foreign")


@pytest.mark.parametrize(
    ("add", "text_bytes", "code"),
    [
        (Account.queue_with_policy, 7_000, "OverLimit"),
        (Account.queue_with_tags, 8_000, "OverLimit"),
        (Account.topic, 8_000, "LimitExceeded"),
        (Account.mapping, 8_000, "InvalidParameterValueException"),
        (Account.managed_policy, 5_000, "LimitExceeded"),
        (Account.user, 8_000, "LimitExceeded"),
        (Account.role, 8_000, "LimitExceeded"),
    ],
)
def test_every_kind_of_resource_counts(start_node, add, text_bytes, code):
    node = start_node(with_quota)
    account = Account(node)
    account.nearly_fill()
    count_max = (MIB - 4 * FILTER_BYTES) // (RESOURCE_BYTES + text_bytes)

    def fill() -> None:
        for number in range(count_max + 1):
            add(account, f"r{number}")

    with pytest.raises(ClientError, match=rf"\({code}\).*--{METADATA}"):
        fill()
    assert MIB - 2 * text_bytes < usage(node) <= MIB
    assert node.metric("squorum_limit_rejections", limit=METADATA) == 1


def test_a_full_account_can_change_everything_that_needs_no_space(start_node):
    node = start_node(with_quota)
    account = Account(node)
    sqs, sns, iam = account.sqs, account.sns, account.iam
    delete = account.add_one_of_each("old")
    queue, mapping = account.queue("jobs"), account.mapping("other")
    new_user(iam, "ana")
    ballast = [account.filter_policy(f"q{number}") for number in range(3)]
    last = account.filter_policy("last", 1)
    last.set(FilterPolicy={"kind": ["x" * (1 + MIB - int(usage(node)))]})
    assert usage(node) == MIB

    for code, grow in (
        ("OverLimit", lambda: account.queue("new")),
        ("OverLimit", lambda: queue.set(Policy=policy(1, Principal="*"))),
        ("OverLimit", lambda: sqs.tag_queue(QueueUrl=queue.url, Tags={"a": "b"})),
        ("LimitExceeded", lambda: sns.tag_resource(ResourceArn=account.events.arn, Tags=TAG_LIST)),
        ("LimitExceeded", lambda: iam.put_user_policy(**inline_policy("ana", 1_000))),
    ):
        assert code_of(grow) == code

    account.queue_with_tags("old-tags")
    account.topic("old")
    account.filter_policy("old")
    queue.set(VisibilityTimeout=600)
    account.events.set(DisplayName="Events")
    last.set(RawMessageDelivery="true")
    mapping.update(BatchSize=1)
    queue.send()
    new_key(iam, "ana")
    set_policy(iam, "ana", deny("*"))
    assert usage(node) > MIB
    ballast[0].set(FilterPolicy={"kind": ["x" * (FILTER_BYTES - 1)]})
    delete()
    account.queue("new")


def inline_policy(user: str, length: int) -> dict[str, str]:
    return {"UserName": user, "PolicyName": "large", "PolicyDocument": policy(length)}


def test_usage_survives_a_restart_and_returns_to_zero(start_node):
    node = start_node(with_quota)
    account = Account(node)
    delete = account.add_one_of_each("a")
    before = usage(node)
    assert before > FILTER_BYTES
    node.kill()
    node.start()
    wait_for(lambda: usage(node) == before)
    delete()
    account.filter_policy("deleted-with-its-topic")
    account.events.delete()
    wait_for(lambda: usage(node) == 0)


@pytest.mark.long("writes enough to force a snapshot")
def test_usage_is_the_same_after_a_snapshot_and_a_restore(start_cluster, start_node, repository):
    def with_small_log(node: Node) -> None:
        node.arguments += ("--checkpoint-mib", "1", "--log-retention-mib", "1")

    first, second, away = start_cluster(3, with_quota, with_small_log).nodes
    account = Account(first)
    delete = account.add_one_of_each("a")
    wait_for(lambda: usage(away) == usage(second) == usage(first) > 0)
    away.stop()
    delete()
    account.add_one_of_each("b")
    for number in range(80):
        account.filter_policy(f"q{number}").end()
    account.queue_with_tags("last")
    expected = usage(first)
    away.start()
    wait_for(lambda: away.metric("squorum_snapshots_installed") > 0)
    wait_for(lambda: usage(away) == usage(second) == expected)

    repository.create(first)
    repository.restore(target := start_node(with_quota))
    wait_for(lambda: usage(target) == expected)
