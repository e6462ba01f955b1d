"""Checks of the data set `secured`, which `cluster-tests/released/README.md` describes."""

import json
from typing import Any
from urllib.parse import urlsplit

from squorum_tests.nodes import keys
from squorum_tests.nodes.stored import (
    bodies,
    by_group,
    check_groups,
    number_of,
    queue,
    queue_names,
    receive_exactly,
)
from squorum_tests.nodes.stored_cluster import StoredCluster
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ANY, AccessKey
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.policies import allow
from squorum_tests.sqs.queue import Queue, code_of
from squorum_tests.sqs.topic import follow, queue_arn, typed
from squorum_tests.waiting import wait_for

# The number of messages that the release published to each topic.
STORED_MESSAGES = 40
LEDGER_GROUPS = 2
SESSION_SECONDS = 3600
USER_ARN = f"arn:aws:iam::{ACCOUNT}:user/reader"
ROLE_ARN = f"arn:aws:iam::{ACCOUNT}:role/sender"
SESSION_ARN = f"arn:aws:sts::{ACCOUNT}:assumed-role/sender/kept"


def connect(cluster: StoredCluster, service: str, principal: str = "root") -> Any:
    """Returns a client that signs with the stored key of `root`, `reader` or `session`."""
    access_key = AccessKey(*cluster.manifest[principal])
    return client.of_service(service, cluster.endpoints[-1], access_key)


def queue_as(cluster: StoredCluster, principal: str, name: str) -> Queue:
    return Queue(connect(cluster, "sqs", principal), f"{cluster.endpoints[-1]}/{ACCOUNT}/{name}")


def parity(number: int) -> str:
    return "odd" if number % 2 else "even"


def publish(cluster: StoredCluster, numbers: range) -> None:
    """Publishes to both topics in the same way as the release did."""
    sns, topics = connect(cluster, "sns"), cluster.manifest["topics"]
    for number in numbers:
        sns.publish(
            TopicArn=topics["events"],
            Message=f"event {number}",
            MessageAttributes=typed(parity=parity(number)),
        )
        publish_entry(sns, topics["ledger.fifo"], number)


def publish_entry(sns: Any, topic_arn: str, number: int) -> dict:
    return sns.publish(
        TopicArn=topic_arn,
        Message=f"entry {number}",
        MessageGroupId=f"g{number % LEDGER_GROUPS}",
        MessageDeduplicationId=f"e{number}",
    )


def check_authentication(cluster: StoredCluster) -> None:
    """Every node rejects an unknown access key and a wrong secret."""
    wrong_secret = AccessKey(cluster.manifest["root"][0], "wrong")
    for endpoint in cluster.endpoints:
        for key, code in ((ANY, "InvalidClientTokenId"), (wrong_secret, "SignatureDoesNotMatch")):
            assert code_of(client.of_service("sqs", endpoint, key).list_queues) == code


def check_user(cluster: StoredCluster) -> None:
    """The user may only read `raw`. `check_deliveries` does the reading."""
    iam = connect(cluster, "iam")
    assert [user["Arn"] for user in iam.list_users()["Users"]] == [USER_ARN]
    policy = iam.get_user_policy(UserName="reader", PolicyName="read")["PolicyDocument"]
    actions = ["sqs:ReceiveMessage", "sqs:DeleteMessage", "sqs:GetQueueUrl"]
    assert policy["Statement"] == [allow(actions, queue_arn("raw"))]
    assert connect(cluster, "sts", "reader").get_caller_identity()["Arn"] == USER_ARN
    assert code_of(queue_as(cluster, "reader", "raw").send) == "AccessDenied"
    assert code_of(queue_as(cluster, "reader", "even").receive) == "AccessDenied"


def check_role(cluster: StoredCluster) -> None:
    """The stored session may only send, and the user can still assume the role."""
    iam = connect(cluster, "iam")
    (role,) = iam.list_roles()["Roles"]
    assert (role["Arn"], role["MaxSessionDuration"]) == (ROLE_ARN, SESSION_SECONDS)
    policy = iam.get_role_policy(RoleName="sender", PolicyName="send")["PolicyDocument"]
    assert policy["Statement"] == [allow("sqs:SendMessage")]
    assert connect(cluster, "sts", "session").get_caller_identity()["Arn"] == SESSION_ARN

    raw = queue_as(cluster, "session", "raw")
    raw.send("from the session")
    assert code_of(raw.receive) == "AccessDenied"
    message = queue_as(cluster, "root", "raw").receive_one(wait=20)
    assert message["Body"] == "from the session"
    assert message["Attributes"]["SenderId"] == f"{role['RoleId']}:kept"

    assumed = connect(cluster, "sts", "reader").assume_role(RoleArn=ROLE_ARN, RoleSessionName="new")
    assert assumed["AssumedRoleUser"]["AssumedRoleId"] == f"{role['RoleId']}:new"


def check_session_expiry(cluster: StoredCluster) -> None:
    """Moves the clocks forward by an hour, so this must be the last check that sends requests."""
    identify = connect(cluster, "sts", "session").get_caller_identity
    cluster.set_age(SESSION_SECONDS - 600)
    wait_for(lambda: code_of(identify) is None)
    cluster.set_age(SESSION_SECONDS)
    wait_for(lambda: code_of(identify) == "ExpiredToken")


def check_topics(cluster: StoredCluster) -> None:
    sns, topics = connect(cluster, "sns"), cluster.manifest["topics"]
    assert sorted(t["TopicArn"] for t in sns.list_topics()["Topics"]) == sorted(topics.values())
    for name, arn in topics.items():
        attributes = sns.get_topic_attributes(TopicArn=arn)["Attributes"]
        assert attributes.get("FifoTopic") == ("true" if name.endswith(".fifo") else None)

    names = ("Endpoint", "TopicArn", "RawMessageDelivery", "FilterPolicy", "FilterPolicyScope")
    found = []
    for subscription in sns.list_subscriptions()["Subscriptions"]:
        arn = subscription["SubscriptionArn"]
        attributes = sns.get_subscription_attributes(SubscriptionArn=arn)["Attributes"]
        found.append(tuple(attributes.get(name) for name in names))
    assert sorted(found) == [
        (queue_arn("even"), topics["events"], "false", '{"parity":["even"]}', "MessageAttributes"),
        (queue_arn("ledger.fifo"), topics["ledger.fifo"], "true", None, None),
        (queue_arn("raw"), topics["events"], "true", None, None),
    ]
    assert queue_names(connect(cluster, "sqs")) == ["even", "ledger.fifo", "raw"]


def check_deliveries(cluster: StoredCluster, published: int) -> None:
    """Consumes all queues, which must hold the first `published` messages of their topics."""
    check_ledger(cluster, published)
    check_raw(cluster, published)
    check_even(cluster, published)


def check_raw(cluster: StoredCluster, published: int) -> None:
    raw = queue(connect(cluster, "sqs", "reader"), "raw")
    messages = receive_exactly(raw, published, delete=True)
    assert bodies(messages) == sorted(f"event {number}" for number in range(published))
    for message in messages:
        assert message["MessageAttributes"] == typed(parity=parity(number_of(message)))


def check_even(cluster: StoredCluster, published: int) -> None:
    expected = sorted(f"event {number}" for number in range(0, published, 2))
    messages = receive_exactly(queue_as(cluster, "root", "even"), len(expected))
    envelopes = [json.loads(message["Body"]) for message in messages]
    assert sorted(envelope["Message"] for envelope in envelopes) == expected
    for envelope in envelopes:
        assert envelope["Type"] == "Notification"
        assert envelope["TopicArn"] == cluster.manifest["topics"]["events"]
        assert envelope["MessageAttributes"] == {"parity": {"Type": "String", "Value": "even"}}
    # Old and new envelopes name the same certificate. The old URLs have a port that is now unused.
    (path,) = {urlsplit(envelope["SigningCertURL"]).path for envelope in envelopes}
    status, certificate = follow(cluster.endpoints[-1] + path)
    assert status == 200
    assert certificate.startswith("-----BEGIN CERTIFICATE-----")


def check_ledger(cluster: StoredCluster, published: int) -> None:
    # The deduplication ID is stored, so this must not deliver a second copy.
    publish_entry(connect(cluster, "sns"), cluster.manifest["topics"]["ledger.fifo"], 7)
    expected = by_group(range(published), LEDGER_GROUPS, prefix="g")
    for message in check_groups(queue_as(cluster, "root", "ledger.fifo"), expected):
        assert message["Attributes"]["MessageDeduplicationId"] == f"e{number_of(message)}"


def check_master_key(cluster: StoredCluster) -> None:
    """The stored master key encrypts new data and all secrets, and every node has it."""
    key_id = cluster.manifest["master_key_file"].split(":")[0]
    keys.wait_until_sealed(cluster.nodes[-1], key_id)


def check_no_plaintext(cluster: StoredCluster) -> None:
    """No file holds a message body or the user's secret. The nodes must be stopped."""
    secrets = [b"event 1", b"event 40", b"entry 1", b"entry 40", b"from the session"]
    secrets.append(cluster.manifest["reader"][1].encode())
    for node in cluster.nodes:
        has_queue_name = False
        for path in filter(lambda path: path.is_file(), node.data_dir.rglob("*")):
            # Most of a log segment is preallocated space.
            content = path.read_bytes().rstrip(b"\0")
            assert not [secret for secret in secrets if secret in content], path
            has_queue_name |= b"ledger.fifo" in content
        assert has_queue_name, "queue names are not encrypted, so the search must find them"
