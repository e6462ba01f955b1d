"""`squorum apply` against a node with authentication enabled."""

import json
import re

import pytest

from squorum_tests.nodes.commands import run_as_user
from squorum_tests.nodes.node import free_port
from squorum_tests.programs.resources import BARE, EVERYTHING, EXAMPLE, User
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.policies import allow
from squorum_tests.sqs.topic import follow
from squorum_tests.sqs.web_subscriber import with_masked_path
from squorum_tests.waiting import wait_for


def test_a_declared_subscription_may_send_to_its_queue(user):
    created = [name for _, name, _ in user.apply(EXAMPLE)]
    assert created == ["orders-dead", "orders", "events", "events -> orders"]
    assert user.publish_and_receive("events", "orders") == ["hello"]
    assert user.apply(EXAMPLE) == []


def test_a_subscription_keeps_the_other_permissions_of_its_queue(user):
    user.apply(EXAMPLE)
    url, sqs = user.queue_url("orders"), user.client("sqs")
    sqs.add_permission(QueueUrl=url, Label="a", AWSAccountIds=["999999999999"], Actions=["*"])
    second = "[queues.orders]\n[[topics.news.subscriptions]]\nqueue = 'orders'\nraw = true"
    assert user.apply(second)[0] == ("update", "orders", ["policy"])
    statements = json.loads(user.attributes("orders")["Policy"])["Statement"]
    assert [it["Sid"] for it in statements] == ["a", "DeclaredSubscriptions"]
    assert user.publish_and_receive("events", "orders") == ["hello"]
    assert user.publish_and_receive("news", "orders") == ["hello"]


def test_a_dry_run_shows_the_changes_and_makes_none(user):
    planned = user.apply(EXAMPLE, "--dry-run")
    assert user.queue_names() == []
    assert user.apply(EXAMPLE) == planned
    changed = EXAMPLE.replace("= 60", "= 61")
    assert user.apply(changed, "--dry-run") == [("update", "orders", ["visibility-timeout"])]
    assert user.attributes("orders")["VisibilityTimeout"] == "60"


def test_a_dry_run_does_not_trigger_automatic_creation(serve, tmp_path):
    node = serve("--auto-create-queues")
    user = User(tmp_path, node.endpoint)
    assert {action for action, _, _ in user.apply(EXAMPLE, "--dry-run")} == {"create"}
    assert user.queue_names() == []


def test_a_user_needs_permissions_only_for_the_declared_queues(user, tmp_path):
    iam, name = user.client("iam"), user.region
    actions = ["sqs:CreateQueue", "sqs:GetQueueUrl", "sqs:*QueueAttributes"]
    key = new_user(iam, name, allow(actions, "arn:aws:sqs:*:*:own"))
    limited = User(tmp_path, user.endpoint, key, user.region)
    assert limited.apply("[queues.own]") == [("create", "own", [])]
    assert limited.apply("queues.own.delay-seconds = 1") == [("update", "own", ["delay-seconds"])]
    assert limited.run("export").returncode == 1


def test_every_setting_of_an_existing_resource_can_be_changed(user, other_user):
    user.apply(BARE)
    changes = user.apply(EVERYTHING.read_text(), "--yes")
    assert [action for action, _, _ in changes] == ["update"] * 11
    assert user.apply(EVERYTHING.read_text()) == []
    other_user.apply(EVERYTHING.read_text())
    assert user.export() == other_user.export()


def test_omitted_settings_stay_and_empty_ones_are_removed(user):
    user.apply(EVERYTHING.read_text())
    removal = """
        queues.orders = { dead-letter-queue = "", tags.new = "tag" }
        topics.events.display-name = ""
        topics.events.subscriptions = [{ queue = "orders", filter-policy = {} }]
        mappings = [{ queue = "orders", function = "resize", filters = [] }]"""
    assert len(user.apply(removal)) == 4
    assert user.apply(removal) == []
    exported = json.loads(user.export("-o", "json"))
    orders = exported["queues"]["orders"]
    assert "dead-letter-queue" not in orders
    assert orders["visibility-timeout"] == 60
    assert sorted(orders["tags"]) == ["cost:center", "new", "team"]
    assert "filter-policy" not in exported["topics"]["events"]["subscriptions"][1]
    assert len(exported["queues"]) == 4


def test_shortening_retention_needs_confirmation(user):
    user.apply("[queues.b]\nmessage-retention-period = 120")
    user.client("sqs").send_message(QueueUrl=user.queue_url("b"), MessageBody="a")
    shorter = "[queues.a]\n[queues.b]\nmessage-retention-period = 60"
    refused = user.try_apply(shorter)
    assert refused.returncode == 2
    assert "--yes" in refused.stderr
    assert "up to 1 message" in refused.stderr
    assert user.queue_names() == ["b"]
    user.apply(shorter, "--yes")
    assert user.attributes("b")["MessageRetentionPeriod"] == "60"
    user.apply("[queues.b]\nmessage-retention-period = 61")
    # An empty queue has nothing to lose.
    user.apply("[queues.a]\nmessage-retention-period = 60")


def test_dead_letter_queues_can_form_a_cycle(user):
    queue = "[queues.{}]\ndead-letter-queue = '{}'\nmax-receive-count = 2\n"
    cycle = queue.format("a", "b") + queue.format("b", "c") + queue.format("c", "a")
    assert len(user.apply(cycle)) == 3
    assert user.apply(cycle) == []


def test_the_arns_of_the_files_account_are_rewritten(user):
    arn = "arn:aws:sqs:ap-south-1:555555555555:a"
    statement = {"Effect": "Allow", "Action": "sqs:*", "Resource": arn}
    policy = {"Statement": [statement | {"Principal": {"AWS": ["555555555555", "999999999999"]}}]}
    file = {"account": "555555555555", "region": "ap-south-1", "queues": {"a": {"policy": policy}}}
    user.apply(json.dumps(file), "--region", user.region)
    attributes = user.attributes("a")
    stored = json.loads(attributes["Policy"])["Statement"][0]
    assert stored["Resource"] == attributes["QueueArn"]
    accounts = [arn.split(":")[4] for arn in stored["Principal"]["AWS"]]
    assert accounts == ["000000000000", "999999999999"]


def test_a_mistake_is_located_and_nothing_is_applied(user):
    result = user.try_apply('[queues.a]\n[queues.b]\n"delay\\u001b[2J" = 1', "-o", "json")
    assert result.returncode == 2
    assert (
        "resources:3: queue b: unknown key `delay\\u001b[2J`" in json.loads(result.stderr)["error"]
    )
    [mistake] = json.loads(result.stdout)["mistakes"]
    assert mistake["line"] == 3
    assert "`delay-seconds`" in mistake["message"]
    assert user.queue_names() == []


def test_an_unknown_function_is_found_before_anything_is_applied(user):
    result = user.try_apply("[queues.a]\n[[mappings]]\nqueue = 'a'\nfunction = 'unknown'")
    assert result.returncode == 2
    assert "function unknown does not exist" in result.stderr
    assert user.queue_names() == []


def test_a_rejected_change_reports_what_was_done(user):
    statements = [allow("*"), {"Effect": "Deny", "Action": "sns:CreateTopic", "Resource": "*"}]
    key = new_user(user.client("iam"), user.region, *statements)
    limited = User(user.home, user.endpoint, key, user.region)
    result = limited.try_apply("[queues.a]\n[topics.t]\n[topics.u]")
    assert (result.returncode, result.stdout) == (2, "+ queue a\n")
    assert "cannot apply topic t: CreateTopic" in result.stderr


def test_an_unconfirmed_subscription_is_reported_and_requested_again(node, user, web_server):
    route = web_server.route("/hook/unconfirmed")
    url = with_masked_path(route.url)
    file = f"[[topics.t.subscriptions]]\nurl = '{route.url}'\nraw = true"
    assert len(user.apply(file)) == 2
    assert "is not confirmed" in user.run("export").stderr
    dry_run = user.try_apply(file, "--dry-run")
    assert dry_run.returncode == 0
    assert f"! subscription t -> {url} is not confirmed" in dry_run.stdout
    assert "0 to create, 0 to update, 1 unconfirmed, 1 unchanged" in dry_run.stdout

    applied = user.try_apply(file, "-o", "json")
    report = json.loads(applied.stdout)
    assert (applied.returncode, report["changes"], report["unchanged"]) == (0, [], 1)
    assert report["unconfirmed"] == [f"t -> {url}"]
    # Other settings do not prevent the request, and are applied after the confirmation.
    changed = file.replace("true", "false")
    assert user.apply(changed) == []
    wait_for(lambda: "subscription-unconfirmed" in [it["code"] for it in node.status()["findings"]])
    assert follow(route.wait_for(3)[-1].json()["SubscribeURL"])[0] == 200
    assert user.apply(changed) == [("update", f"t -> {url}", ["raw"])]
    assert len(route.requests) == 3


@pytest.mark.parametrize("form", ["http://ana:{}@HOST", "http://HOST?token={}"])
def test_a_new_secret_makes_a_new_subscription(user, web_server, form):
    route = web_server.route(f"/hook/{user.region}")
    url = form.replace("HOST", route.url.removeprefix("http://"))
    old, new = (f"[[topics.t.subscriptions]]\nurl = '{url.format(it)}'" for it in ("s-1", "s-2"))
    for count, file in enumerate((old, new), 1):
        applied = user.try_apply(file)
        assert "+ subscription" in applied.stdout
        assert follow(route.wait_for(count)[-1].json()["SubscribeURL"])[0] == 200
    assert user.apply(new) == []
    assert "s-1" not in user.run("export").stderr != ""
    arn = re.search(r"`squorum topic unsubscribe (\S+)`", applied.stderr)[1]
    sns = user.client("sns")
    attributes = sns.get_subscription_attributes(SubscriptionArn=arn)["Attributes"]
    assert attributes["Endpoint"] == url.format("s-1")
    sns.unsubscribe(SubscriptionArn=arn)
    assert user.try_apply(new).stderr == ""


@pytest.mark.parametrize("is_listening", [True, False])
def test_a_connection_problem_is_explained(node, tmp_path, is_listening):
    endpoint = node.endpoint if is_listening else f"http://127.0.0.1:{free_port()}"
    result = run_as_user(tmp_path, "--endpoint-url", endpoint, "export")
    assert (result.returncode, result.stdout) == (1, "")
    assert ("requires authentication" if is_listening else "cannot connect") in result.stderr
