"""`squorum serve --resources`."""

import json

import pytest

from squorum_tests.nodes import keys
from squorum_tests.nodes.commands import run_as_user
from squorum_tests.programs.resources import EVERYTHING, EXAMPLE, User, wait_for_findings
from squorum_tests.programs.web_endpoint import WebEndpoint
from squorum_tests.sqs import access_keys
from squorum_tests.sqs.topic import follow
from squorum_tests.sqs.web_subscriber import with_masked_path
from squorum_tests.waiting import wait_for


@pytest.fixture
def file(tmp_path):
    path = tmp_path / "declared.toml"
    path.write_text(EXAMPLE)
    return path


def test_three_nodes_create_everything_once_before_they_are_ready(
    make_local_cluster, tmp_path, function
):
    cluster = make_local_cluster("--resources", str(EVERYTHING), *function)
    for node in cluster.nodes:
        node.found_closed()
        keys.use_master_keys(node, "one")
    cluster.start()
    user = User(tmp_path, cluster.nodes[0].endpoint, access_keys.ROOT)
    assert user.apply(EVERYTHING.read_text(), "--dry-run") == []
    assert len(user.client("sns").list_subscriptions()["Subscriptions"]) == 3
    assert len(user.client("lambda").list_event_source_mappings()["EventSourceMappings"]) == 2
    for node in cluster.nodes:
        wait_for_findings(node)
        assert "cannot create" not in node.log_path.read_text()


def test_a_node_is_not_ready_until_the_last_queue_exists(make_node, tmp_path, file):
    file.write_text("".join(f"[queues.q{number}]\n" for number in range(100)))
    node = make_node()
    node.environment["SQUORUM_RESOURCES"] = str(file)
    node.start()
    node.wait_for_log("created declared resources count=100")
    assert len(User(tmp_path, node.endpoint).queue_names()) == 100


def test_the_files_account_can_publish_and_only_changes_are_audited(serve, tmp_path, file):
    account, audit = access_keys.OTHER_ACCOUNTS[0], tmp_path / "audit.log"
    file.write_text(f"account = '{account}'\nregion = 'eu-west-1'\n{EXAMPLE}")
    (tmp_path / "squorum.toml").write_text(f"resources = '{file}'\naudit-log = '{audit}'")
    node = serve("--config", str(tmp_path / "squorum.toml"), closed=True)
    user = User(tmp_path, node.endpoint, access_keys.root_of(account), "eu-west-1")
    assert user.publish_and_receive("events", "orders") == ["hello"]
    assert node.stop() == 0
    events = [json.loads(line) for line in audit.read_text().splitlines()]
    own = [it["eventName"] for it in events if "Boto" not in (it.get("userAgent") or "")]
    assert own == ["CreateQueue", "CreateQueue", "CreateTopic", "Subscribe"]


def test_a_restart_changes_nothing_and_findings_follow_the_cluster(serve, tmp_path, file):
    node = serve("--resources", str(file), "--immediate-recreate-and-purge")
    user = User(tmp_path, node.endpoint)
    user.apply("[queues.orders]\nvisibility-timeout = 5")
    node.stop()
    node.start()
    assert user.attributes("orders")["VisibilityTimeout"] == "5"
    assert "queue orders (visibility-timeout)" in wait_for_findings(node, "resources-differ")
    assert node.status()["health"] == "healthy"

    file.write_text(EXAMPLE.replace("= 60", "= 5"))
    wait_for_findings(node)
    user.client("sqs").delete_queue(QueueUrl=user.queue_url("orders-dead"))
    assert "do not exist: queue orders-dead" in wait_for_findings(node, "resources-differ")
    assert user.queue_names() == ["orders"]
    node.stop()
    node.start()
    assert user.queue_names() == ["orders", "orders-dead"]


def test_a_rejected_resource_does_not_block_the_others(serve, tmp_path, file, web):
    url = web.url.replace("//", "//ana:hunter2@")
    subscription = f"[[topics.a.subscriptions]]\nurl = '{url}'\n"
    file.write_text(subscription + EXAMPLE)
    node = serve("--resources", str(file))
    text = wait_for_findings(node, "resources-failed")
    assert "subscription a -> http://ana:****@" in text
    assert "hunter2" not in text + node.log_path.read_text()
    assert User(tmp_path, node.endpoint).publish_and_receive("events", "orders") == ["hello"]


def test_a_restart_asks_an_endpoint_that_was_down_to_confirm(serve, file):
    with WebEndpoint() as server:
        route = server.route("/hook")
        server.stop()
        # Without retries, the first confirmation request is lost at once.
        policy = "{healthyRetryPolicy = {numRetries = 0, minDelayTarget = 1, maxDelayTarget = 1}}"
        file.write_text(
            f"[[topics.t.subscriptions]]\nurl = '{route.url}'\ndelivery-policy = {policy}"
        )
        node = serve("--resources", str(file), "--push-allow", server.url)
        node.wait_for_log("could not deliver messages")
        name = f"t -> {with_masked_path(route.url)}"
        assert name in wait_for_findings(node, "resources-unconfirmed")
        wait_for(lambda: node.status()["health"] == "degraded")

        node.stop()
        server.start()
        node.start()
        assert follow(route.wait_for(1)[0].json()["SubscribeURL"])[0] == 200
        wait_for_findings(node)
        assert node.status()["health"] == "healthy"


def test_a_mistake_stops_the_node_before_it_writes_anything(make_node, tmp_path, file):
    file.write_text(EXAMPLE.replace('queue = "orders-dead"', 'queue = "orders-ded"'))
    node = make_node(arguments=("--resources", str(file)))
    node.spawn()
    assert node.process.wait(60) == 1
    message = f"{file}:3: queue orders: dead-letter-queue: the queue `orders-ded` is not declared"
    assert message in node.log_path.read_text()
    assert not node.data_dir.exists()
    (tmp_path / "squorum.toml").write_text(f"resources = '{file}'")
    checked = run_as_user(tmp_path, "config", "check", "squorum.toml")
    assert checked.returncode == 1
    assert message in checked.stderr
