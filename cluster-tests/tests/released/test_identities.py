"""Version 0.4.0 accepted roles, attributes and ownerless mappings that are now rejected or stopped."""

import json

import pytest
from botocore.exceptions import ClientError

from squorum_tests.backup.repository import Repository
from squorum_tests.nodes import keys
from squorum_tests.nodes.node import Node
from squorum_tests.nodes.released import newest_below
from squorum_tests.nodes.upgrading import finish_upgrade, restart
from squorum_tests.programs.function import Function, write_configuration
from squorum_tests.programs.oidc_issuer import AUDIENCE, Issuer
from squorum_tests.programs.resources import User
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.identities import delete_user, new_user, session_of
from squorum_tests.sqs.mapping import Mapping, assert_delivers, assert_stopped, lambda_at
from squorum_tests.sqs.policies import allow
from squorum_tests.sqs.queue import Queue, code_of
from squorum_tests.sqs.topic import Topic
from squorum_tests.sqs.web_identity import WebRole, trusting
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.released_binary

RELEASE = newest_below(18)
GITHUB = "token.actions.githubusercontent.com"
KEY, POLICY = {"KmsMasterKeyId": "alias/mine"}, '{"Name": "p"}'


@pytest.fixture
def old_node(make_node):
    def start(*arguments: str) -> Node:
        node = make_node(arguments=arguments, program=RELEASE.binary())
        node.found_closed()
        node.start()
        return node

    return start


def reported(node, code: str, severity: str = "warning") -> str:
    findings = node.status()["findings"]
    return " ".join(
        it["why"] for it in findings if (it["code"], it["severity"]) == (code, severity)
    )


def test_an_old_trust_policy_is_reported_and_admits_no_stranger(old_node, tmp_path):
    def role(provider, **claims):
        condition = {"StringEquals": {f"{provider}:{name}": it for name, it in claims.items()}}
        return WebRole(node.endpoint, trusting(provider) | {"Condition": condition})

    with Issuer(tmp_path) as issuer:
        # The node reads the keys from a file, so it never contacts GitHub.
        (tmp_path / "jwks").write_text(json.dumps({"keys": issuer.published}))
        table = f"[oidc.'https://{GITHUB}']\njwks-file = '{tmp_path}/jwks'"
        (tmp_path / "node.toml").write_text(table)
        node = old_node("--config", str(tmp_path / "node.toml"), "--oidc-issuers", issuer.url)
        private, public = role(issuer.name, aud=AUDIENCE), role(GITHUB, aud=AUDIENCE)
        by_owner, by_subject = (
            role(GITHUB, repository_owner="shop"),
            role(GITHUB, sub="repo:shop/a"),
        )
        github = {"iss": f"https://{GITHUB}"}
        stranger = issuer.token(**github, sub="repo:eve/a", repository_owner="eve")
        member = issuer.token(**github, sub="repo:shop/a", repository_owner="shop")
        assert public.error(stranger) is None

        restart(node)
        with pytest.raises(ClientError, match=f"AccessDenied.*{GITHUB}:sub"):
            public.assume(stranger)
        assert [by_owner.error(member), by_subject.error(member)] == [None, None]
        assert private.error(issuer.token()) is None
    wait_for(lambda: reported(node, "trust-policy-unrestricted"))
    text = reported(node, "trust-policy-unrestricted")
    assert [it.arn in text for it in (private, public, by_owner, by_subject)] == [
        *[True] * 3,
        False,
    ]


@pytest.mark.long("restarts a node twice and restores a backup")
def test_stored_attributes_remain_until_they_are_removed(old_node, make_node, tmp_path):
    def repeat():
        sqs.create_queue(QueueName="jobs", Attributes=KEY)
        sns.create_topic(Name="events", Attributes=KEY, DataProtectionPolicy=POLICY)

    node = old_node()
    sqs, sns = (client.of_service(it, node.endpoint, ROOT) for it in ("sqs", "sns"))
    repeat()
    queue, topic = Queue(sqs, sqs.get_queue_url(QueueName="jobs")["QueueUrl"]), Topic(sns, "events")
    statement = {name: it for name, it in trusting(GITHUB).items() if name != "Condition"}
    role = WebRole(node.endpoint, statement)
    (repository := Repository(tmp_path / "backup", tmp_path)).create(node)

    restart(node)
    repeat()
    queue.set(**KEY)
    topic.set(**KEY)
    assert code_of(lambda: queue.set(KmsMasterKeyId="other")) == "InvalidAttributeValue"
    user = User(tmp_path, node.endpoint, ROOT)
    assert user.apply(user.export()) == []
    wait_for(lambda: reported(node, "protection-not-applied"))
    text = reported(node, "protection-not-applied")
    for name in (f"KeyId of {queue.arn}", f"KeyId of {topic.arn}", f"Policy of {topic.arn}"):
        assert name in text
    topic.set(KmsMasterKeyId="")
    sns.put_data_protection_policy(ResourceArn=topic.arn, DataProtectionPolicy="")
    wait_for(lambda: topic.arn not in reported(node, "protection-not-applied"))
    assert queue.arn in reported(node, "protection-not-applied")

    keys.use_master_keys(node, "one")
    restart(node)
    queue.set(KmsMasterKeyId="other")
    assert reported(node, "protection-not-applied") == ""

    (target := make_node()).found_closed()
    target.start()
    repository.restore(target)
    wait_for(lambda: role.arn in reported(target, "trust-policy-unrestricted"))
    assert queue.arn in reported(target, "protection-not-applied")


@pytest.mark.long("restarts a node three times")
def test_each_version_accepts_the_sessions_of_the_other(old_node):
    def sts(key):
        return client.of_service("sts", node.endpoint, key)

    node = old_node()
    iam = client.of_service("iam", node.endpoint, ROOT)
    key = new_user(iam, "ana")
    sessions = [session_of(sts(key).get_session_token())]
    restart(node)
    sessions.append(session_of(sts(key).get_session_token()))
    for program in (RELEASE.binary(), None):
        restart(node, program)
        assert [code_of(sts(it).get_caller_identity) for it in sessions] == [None, None]
    iam.delete_access_key(UserName="ana", AccessKeyId=key.id)
    assert [code_of(sts(it).get_caller_identity) for it in sessions] == [
        None,
        "InvalidClientTokenId",
    ]


def test_only_an_owner_that_is_removed_after_the_upgrade_stops_its_mapping(old_node, tmp_path):
    def mapped(name):
        key = new_user(iam, name, allow(["lambda:*", "sqs:*"]))
        queue = Queue(sqs, sqs.create_queue(QueueName=name)["QueueUrl"])
        Mapping(lambda_at(node.endpoint, key), queue.arn, "work")
        return queue

    with Function("work") as work:
        node = old_node(*write_configuration(tmp_path / "c.toml", [work]))
        sqs, iam = (client.of_service(it, node.endpoint, ROOT) for it in ("sqs", "iam"))
        before, after = mapped("before"), mapped("after")
        delete_user(iam, "before")
        new_user(iam, "before", allow("*"))

        restart(node)
        finish_upgrade(node)
        node.wait_for_log("bound mappings to their owners")
        delete_user(iam, "after")
        assert_stopped(node, after, "no longer exists")
        assert_delivers(before)
        wait_for(lambda: after.arn in reported(node, "mapping-owner-removed"))
        assert before.arn in reported(node, "mapping-owner-removed", "info")
        lambda_ = lambda_at(node.endpoint, ROOT)
        (old,) = lambda_.list_event_source_mappings(EventSourceArn=before.arn)[
            "EventSourceMappings"
        ]
        assert old["State"] == "Enabled"
        lambda_.update_event_source_mapping(UUID=old["UUID"], Enabled=True)
        wait_for(lambda: not reported(node, "mapping-owner-removed", "info"))
