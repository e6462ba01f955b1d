"""Version 0.4.0 showed secrets to backup users, and stored the paths of URLs in plaintext."""

import json
import subprocess

import pytest

from squorum_tests.backup.contents import connect
from squorum_tests.backup.repository import Repository
from squorum_tests.nodes import keys
from squorum_tests.nodes.commands import environment_of_user
from squorum_tests.nodes.node import Node
from squorum_tests.nodes.released import RELEASES
from squorum_tests.nodes.upgrading import finish_upgrade, restart
from squorum_tests.programs.web_endpoint import WebEndpoint
from squorum_tests.sqs.access_keys import ROOT, AccessKey
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.identities import set_policy
from squorum_tests.sqs.policies import allow
from squorum_tests.sqs.topic import Topic
from squorum_tests.sqs.web_subscriber import WebSubscriber, subscribe, with_masked_path

pytestmark = pytest.mark.released_binary

(RELEASE,) = (release for release in RELEASES if str(release) == "0.4.0")
SECRET = "no-line-has-this"


def add_backup_user(node: Node, name: str) -> AccessKey:
    """Runs the command of the release, so that the user gets the policy of that version."""
    command = [RELEASE.binary(), "user", "add", name, "--backup", "-o", "json"]
    settings = {"AWS_ENDPOINT_URL": node.endpoint, **ROOT.environment}
    environment = environment_of_user(node.directory, **settings)
    printed = json.loads(subprocess.check_output(command, env=environment, timeout=120))
    return AccessKey(printed["access_key_id"], printed["secret_access_key"])


@pytest.mark.long("rolls three nodes forward and back")
@pytest.mark.parametrize("remedy", ["master key", "permission"])
def test_a_backup_user_keeps_working_after_the_upgrade_step(start_cluster, tmp_path, remedy):
    def use_release(node: Node) -> None:
        node.found_closed()
        node.program = RELEASE.binary()

    def roll(program) -> None:
        for node in cluster.nodes:
            restart(node, program)
            cluster.wait_until_well()
            for each in cluster.nodes:
                backups.create(each)

    cluster = start_cluster(3, use_release)
    first = cluster.nodes[0]
    job, forgotten = (add_backup_user(first, it) for it in ("job", "forgotten"))
    no_owner_token = {"SQUORUM_DATA_DIR": str(tmp_path / "absent")}
    backups, others = (
        Repository(tmp_path / name, tmp_path, **no_owner_token, **key.environment)
        for name, key in (("backups", job), ("others", forgotten))
    )
    if remedy == "permission":
        set_policy(connect(first, "iam"), "job", allow("squorum:BackupSecrets"))
    else:
        for node in cluster.nodes:
            keys.use_master_keys(node, "one")
        roll(RELEASE.binary())
        keys.wait_until_sealed(first, "one")

    roll(None)
    if remedy == "permission":
        assert "squorum:BackupSecrets" in others.fail("create", node=first)
    else:
        others.create(first)
        assert keys.files_with(tmp_path / "others", ROOT.secret.encode()) == []
    roll(RELEASE.binary())
    assert backups.verify()


def test_a_path_becomes_a_secret_when_the_upgrade_is_finished(make_node, tmp_path):
    def check(count: int) -> None:
        assert [subscribe(topic, it.url).arn for it in hooks] == [
            it.subscription.arn for it in hooks
        ]
        assert sorted(it["Endpoint"] for it in topic.subscriptions()) == [it.url for it in hooks]
        topic.publish()
        for hook in hooks:
            hook.wait_for(count)

    def new_hook(name: str) -> WebSubscriber:
        route = web.route(f"/{SECRET}/{name}")
        return WebSubscriber(topic, route, f"{route.url}?token=a").confirm()

    with WebEndpoint() as web:
        node = make_node(arguments=("--push-allow", web.url))
        node.found_closed()
        keys.use_master_keys(node, "one")
        node.program = RELEASE.binary()
        node.start()
        topic = Topic(connect(node, "sns"), "t")
        hooks = [new_hook("1")]
        restart(node)
        hooks.append(new_hook("2"))
        check(1)
        shown = node.admin_get(f"/topics/{ACCOUNT}/t", 30)[1]
        assert SECRET not in shown
        restart(node, RELEASE.binary())
        check(2)
        restart(node)
        finish_upgrade(node)
        node.wait_for_log("upgraded stored mappings")
        check(3)
        Repository(tmp_path / "backup", tmp_path).create(node)
        for masked in (with_masked_path(it.route.url) for it in hooks):
            assert masked in shown
            assert keys.files_with(tmp_path / "backup", masked.encode())
        assert keys.files_with(tmp_path / "backup", SECRET.encode()) == []
