"""An editor never erases another client's change, and an error names the field that caused it."""

import json

import pytest
from playwright.sync_api import expect

from squorum_tests.browser.console import queue_route
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.identities import new_user, set_policy
from squorum_tests.sqs.policies import allow
from squorum_tests.sqs.redrive import send_dead_letters

LONG = pytest.mark.long("fills in many forms")
POLICY = "Policy (JSON)"


def test_the_policy_editor_keeps_the_statements_of_other_clients(console, scene):
    queue = scene.queue("orders")

    def grant(label: str) -> None:
        scene.sqs.add_permission(
            QueueUrl=queue.url, Label=label, AWSAccountIds=["1" * 12], Actions=["SendMessage"]
        )

    def rename_and_submit() -> None:
        editor = console.field(POLICY)
        editor.fill(editor.input_value().replace('"first"', '"renamed"'))
        console.submit("Save")

    def labels() -> list[str]:
        return [it["Sid"] for it in json.loads(queue.attributes()["Policy"])["Statement"]]

    grant("first")
    console.open(queue_route("orders", "settings"))
    expect(console.region("Access policy")).to_contain_text("first")
    grant("second")
    console.button("Edit the access policy").click()
    assert '"second"' in console.field(POLICY).input_value()
    grant("third")
    rename_and_submit()
    expect(console.dialog.get_by_role("alert")).to_contain_text("Nothing was saved")
    assert labels() == ["first", "second", "third"]
    assert '"renamed"' in console.field(POLICY).input_value()
    assert console.serious_violations() == []
    console.dialog_button("Load the current value").click()
    rename_and_submit()
    expect(console.dialog).to_have_count(0)
    assert labels() == ["renamed", "second", "third"]

    console.button("Edit the redrive policy").click()
    console.field("Dead-letter queue").fill("orders")
    console.refuse("Save", "Dead-letter queue", "cannot be its own")
    assert "RedrivePolicy" not in queue.attributes()


@LONG
def test_every_editor_detects_a_conflict_only_in_what_it_overwrites(console, scene):
    queue, dead = scene.queue("orders"), scene.queue("dead")

    def tag(key: str, value: str) -> None:
        scene.sqs.tag_queue(QueueUrl=queue.url, Tags={key: value})

    tag("team", "a")
    dead.set(MessageRetentionPeriod="60")
    console.open(queue_route("orders", "settings"))
    cases = {
        "attributes": ("Delivery delay (seconds)", "5", lambda: queue.set(DelaySeconds="9")),
        "tags": ("Tag 1 value", "b", lambda: tag("team", "c")),
        "delivery controls": (
            "Maximum in flight",
            "5",
            lambda: tag("squorum:control:max-in-flight", "9"),
        ),
        "redrive policy": (
            "Dead-letter queue",
            "dead",
            lambda: send_dead_letters(queue, scene.queue("other")),
        ),
    }
    for number, (what, (label, value, interfere)) in enumerate(cases.items()):
        console.button(f"Edit the {what}").click()
        console.field(label).fill(value)
        interfere()
        console.submit("Save")
        expect(console.dialog.get_by_role("alert")).to_contain_text("Nothing was saved")
        assert dead.attributes()["MessageRetentionPeriod"] == "60"
        console.dialog_button("Load the current value").click()
        console.field(label).fill(value)
        queue.set(MessageRetentionPeriod=str(3600 * (number + 1)))
        console.save("Save")
    assert queue.attributes()["DelaySeconds"] == "5"
    queue.set(MessageRetentionPeriod="120")
    tag("team", "followed")
    expect(console.region("Attributes")).to_contain_text("Retention period2m")
    expect(console.region("Tags")).to_contain_text("followed")


@LONG
def test_dead_letters_cannot_be_made_to_expire_on_arrival(console, scene):
    dead, retention = scene.queue("dead"), "Retention period (seconds)"
    console.open("queues")
    console.button("Create queue").click()
    console.field("Name").fill("orders")
    console.field("Dead-letter queue").fill("dead")
    console.field("Keep dead letters for 14 days").uncheck()
    console.refuse("Create queue", "Dead-letter queue", "could expire on arrival")
    console.field("Keep dead letters for 14 days").check()
    console.save("Create queue")
    assert dead.attributes()["MessageRetentionPeriod"] == "1209600"
    for name, wrong, right in (("dead", "345600", "400000"), ("orders", "400000", "60")):
        console.open(queue_route(name, "settings"))
        console.button("Edit the attributes").click()
        console.field(retention).fill(wrong)
        console.refuse("Save", retention, "could expire on arrival")
        console.field(retention).fill(right)
        console.save("Save")


@LONG
@pytest.mark.parametrize("mode", ["secured"])
def test_a_refusal_ends_when_the_permission_is_granted(scene, open_console):
    scene.dead_letters("orders", "a")
    iam = client.of_service("iam", scene.node.endpoint, ROOT)
    console = open_console(scene.node)
    console.open()
    console.sign_in(new_user(iam, "viewer", allow("squorum:GetStatus")))
    expect(console.link("View the causes")).to_be_disabled()
    set_policy(iam, "viewer", allow("squorum:*"))
    console.link("View the causes").click()
    expect(console.region("Dead letters by cause")).to_be_visible()


def test_a_mistake_in_a_collapsed_section_is_shown(console):
    console.open("queues")
    console.button("Create queue").click()
    console.field("Name").fill("my queue")
    console.refuse("Create queue", "Name", "letters, digits")
    console.field("Name").fill("orders")
    more = console.dialog.get_by_text("More settings")
    for label, wrong, right in (("Delivery delay (seconds)", "901", "9"), ("Region", "EU", "eu")):
        more.click()
        console.field(label).fill(wrong)
        more.click()
        console.submit("Create queue")
        expect(console.field(label)).to_be_focused()
        console.field(label).fill(right)
        more.click()
    console.field("Dead-letter queue").fill("missing")
    console.field("Maximum receives").fill("3")
    more.click()
    console.field("Region").fill("us-east-1")
    console.refuse("Create queue", "Dead-letter queue", "does not exist")
    expect(console.dialog.get_by_role("alert")).not_to_contain_text("{")


@LONG
@pytest.mark.parametrize("mode", ["secured"])
def test_errors_use_the_words_of_the_form(scene, open_console):
    orders = scene.queue("orders.fifo")
    scene.queue("secret.fifo")
    send_dead_letters(scene.queue("back.fifo"), orders)
    iam = client.of_service("iam", scene.node.endpoint, ROOT)
    key = new_user(iam, "owner", allow("squorum:GetStatus"), allow("sqs:*", orders.arn))
    console = open_console(scene.node)
    console.open(queue_route(orders.name, "settings"))
    console.sign_in(key)
    for what, label, value, reason in (
        ("redrive policy", "Dead-letter queue", "secret.fifo", "send messages to secret.fifo"),
        ("redrive policy", "Dead-letter queue", "back.fifo", "return to this queue"),
        ("access policy", POLICY, "{,}", "not valid JSON"),
        ("access policy", POLICY, '{"Statement": {"Effect": "Allo"}}', "must be Allow or Deny"),
        ("delivery controls", "First delay", "13h", "from 1ms to 12h"),
    ):
        console.button(f"Edit the {what}").click()
        console.field(label).fill(value)
        console.refuse("Save", label, reason)
        console.save("Cancel")
    console.button("Edit the attributes").click()
    console.field("Throughput limit").select_option(label="Per message group")
    console.refuse("Save", "Throughput limit", "the Deduplication scope must be")
    console.save("Cancel")

    console.button("Edit the redrive allow policy").click()
    console.dialog.get_by_role("combobox").select_option(label="Only some queues")
    console.refuse("Save", "Source queues", "one to ten")
    console.field("Source queues").fill("back.fifo,\nsecret.fifo")
    console.save("Save")
    expect(console.region("Redrive allow policy")).to_contain_text("Only back.fifo, secret.fifo")


def test_a_long_name_does_not_hide_the_causes_of_problems(console, scene):
    for name in ("q" * 80, "short"):
        queue = scene.queue(name)
        send_dead_letters(queue, queue)
    console.open()
    causes = console.region("Problems").get_by_text("The queue is its own dead-letter queue.")
    expect(causes).to_have_count(2)
    widths = causes.evaluate_all("(all) => all.map((it) => it.parentElement.clientWidth)")
    assert min(widths) > 250
    assert console.overflow_pixels() == 0
