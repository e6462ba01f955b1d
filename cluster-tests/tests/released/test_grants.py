"""Version 0.3.0 stored neither the queue of a mapping nor the query of a URL as a secret."""

import pytest

from squorum_tests.backup.repository import Repository
from squorum_tests.nodes import keys
from squorum_tests.nodes.released import RELEASES
from squorum_tests.nodes.upgrading import finish_upgrade, restart
from squorum_tests.programs.function import Function, write_configuration
from squorum_tests.programs.web_endpoint import WebEndpoint
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS, ROOT, root_of
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.identities import delete_user, new_user, set_policy
from squorum_tests.sqs.mapping import Mapping, assert_delivers, assert_stopped, lambda_at
from squorum_tests.sqs.policies import allow, deny, document
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.topic import Topic
from squorum_tests.sqs.web_subscriber import WebSubscriber, redrive_to, subscribe, with_masked_path
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.released_binary

(RELEASE,) = (release for release in RELEASES if str(release) == "0.3.0")
TOKEN = "no-line-has-this"


def test_mappings_keep_running_unless_they_are_denied(make_node, tmp_path):
    def mapped(name, user_iam=None, **attributes):
        key = new_user(user_iam or iam, name, allow(["lambda:*", "sqs:*"]))
        if user_iam:
            named = {"AWS": f"arn:aws:iam::{OTHER_ACCOUNTS[0]}:user/{name}"}
            attributes["Policy"] = document(allow("sqs:*", Principal=named))
        queue = Queue(sqs, sqs.create_queue(QueueName=name, Attributes=attributes)["QueueUrl"])
        Mapping(lambda_at(node.endpoint, key), queue.arn, "work")
        return queue

    def replace(queue):
        queue.delete_queue()
        sqs.create_queue(QueueName=queue.name)

    def check():
        for queue in (deleted, revoked, replaced, foreign):
            assert_delivers(queue)
        assert_stopped(node, denied, "explicit deny")
        assert_stopped(node, later, "no longer exists")

    with Function("work") as work:
        arguments = write_configuration(tmp_path / "c.toml", [work])
        node = make_node(arguments=(*arguments, "--immediate-recreate-and-purge"))
        node.found_closed()
        node.program = RELEASE.binary()
        node.start()
        sqs, iam = (client.of_service(it, node.endpoint, ROOT) for it in ("sqs", "iam"))
        other_iam = client.of_service("iam", node.endpoint, root_of(OTHER_ACCOUNTS[0]))
        names = ("deleted", "revoked", "replaced", "denied", "later")
        deleted, revoked, replaced, denied, later = map(mapped, names)
        foreign = mapped("foreign", other_iam)
        replace(replaced)
        named = {"AWS": f"arn:aws:iam::{ACCOUNT}:user/denied"}
        denied.set(Policy=document(deny("sqs:ReceiveMessage", Principal=named)))
        set_policy(iam, "revoked", allow("s3:*"))
        for name in ("deleted", "replaced", "denied", "later"):
            delete_user(iam, name)
        delete_user(other_iam, "foreign")
        # A later user with the same name is not the owner.
        new_user(iam, "deleted", deny("*"))

        restart(node)
        node.wait_for_log("upgraded stored mappings")
        replace(later)
        check()
        finish_upgrade(node)
        restart(node)
        check()
        replace(replaced)
        assert_stopped(node, replaced, "no longer exists")


def test_a_token_in_a_url_becomes_a_secret(make_node, tmp_path):
    def check(count):
        assert [it["Endpoint"] for it in topic.subscriptions()] == [hook.url]
        assert subscribe(topic, hook.url, **redrive).arn == hook.subscription.arn
        topic.publish()
        assert hook.wait_for(count)[-1].target.endswith(f"?token={TOKEN}")

    with WebEndpoint() as web:
        node = make_node(arguments=("--push-allow", web.url))
        node.found_closed()
        keys.use_master_keys(node, "one")
        node.program = RELEASE.binary()
        node.start()
        sqs, sns = (client.of_service(it, node.endpoint, ROOT) for it in ("sqs", "sns"))
        dead = Queue(sqs, sqs.create_queue(QueueName="dead")["QueueUrl"])
        topic, route, redrive = (
            Topic(sns, "t"),
            web.route("/h"),
            {"RedrivePolicy": redrive_to(dead)},
        )
        hook = WebSubscriber(topic, route, f"{route.url}?token={TOKEN}", **redrive).confirm()

        restart(node)
        node.wait_for_log("upgraded stored mappings")
        check(1)
        assert TOKEN not in node.admin_get(f"/topics/{ACCOUNT}/t", 30)[1]
        finish_upgrade(node)
        wait_for(lambda: node.log_path.read_text().count("upgraded stored mappings") == 2)
        check(2)
        Repository(tmp_path / "backup", tmp_path).create(node)
        assert keys.files_with(tmp_path / "backup", with_masked_path(route.url).encode())
        assert keys.files_with(tmp_path / "backup", TOKEN.encode()) == []
