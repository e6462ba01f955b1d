"""The console finds a schedule, follows its changes, and disables, enables and deletes it."""

import re
from datetime import UTC, datetime

import pytest
from playwright.sync_api import expect

from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.policies import allow
from squorum_tests.sqs.schedule import FUTURE, Group, new_role, scheduler_at, take_one

HOURLY = "rate(1 hour)"


@pytest.fixture
def group(scene):
    return Group(scheduler_at(scene.node.endpoint, ROOT), "shop")


def state_in(console):
    return console.dialog.locator("dt:text-is('State') + dd, dt:has(:text-is('State')) + dd")


def test_the_failing_schedule_is_found_and_deleted(console, scene, group):
    jobs = scene.queue("jobs")
    for number in range(52):
        group.create(f"a-{number:02}", jobs.arn, FUTURE, State="ENABLED" if number else "DISABLED")
    group.create("z-Nightly-Report", f"{jobs.arn}-missing", "at(2020-01-01T00:00:00)")
    console.open("schedules")
    rows = console.rows("Schedules")
    expect(console.main).to_contain_text("53 schedules")
    console.button("Next page").click()
    expect(rows).to_have_count(3)
    expect(console.main).to_contain_text("53 schedules")

    console.button("Disabled").click()
    expect(rows).to_have_text([re.compile("a-00")])
    console.button("Any state").click()
    console.button("Failing").click()
    # The run was due in 2020, but has only just taken place.
    expect(rows).to_have_text([re.compile(r"z-Nightly-Report.*dropped .* ago")])
    ran_at = datetime.fromisoformat(rows.locator("time").get_attribute("datetime"))
    assert ran_at >= group.get("z-Nightly-Report")["CreationDate"]
    console.button("Any outcome").click()
    console.main.get_by_role("searchbox").fill("nightly-r")
    expect(console.main).to_contain_text("1 matching schedule")

    console.button("z-Nightly-Report").click()
    console.submit("Delete")
    assert console.serious_violations() == []
    console.save("Delete schedule", confirm="z-Nightly-Report")
    expect(console.main).to_contain_text("No schedule matches")
    assert group.names(NamePrefix="z") == []


def test_a_schedule_is_followed_and_switched_without_other_changes(console, scene, group):
    jobs, dead = scene.queue("jobs.fifo"), scene.queue("dead")
    settings = {
        "Description": "first",
        "ScheduleExpressionTimezone": "Europe/Berlin",
        "StartDate": datetime(2090, 1, 1, tzinfo=UTC),
        "EndDate": datetime(2091, 1, 1, tzinfo=UTC),
        "FlexibleTimeWindow": {"Mode": "FLEXIBLE", "MaximumWindowInMinutes": 5},
        "ActionAfterCompletion": "DELETE",
        "Input": '{"id": 12345678901234567890}',
        "SqsParameters": {"MessageGroupId": "g"},
        "DeadLetterConfig": {"Arn": dead.arn},
        "RetryPolicy": {"MaximumRetryAttempts": 0, "MaximumEventAgeInSeconds": 60},
    }

    def update(description: str) -> dict:
        changed = {**settings, "Description": description, "State": "DISABLED"}
        group.update("report", jobs.arn, HOURLY, **changed)
        return group.get("report")

    group.create("report", jobs.arn, HOURLY, **settings)
    console.open("schedules")
    console.button("report").click()
    expect(state_in(console)).to_have_text("enabled")
    update("second")
    expect(state_in(console)).to_have_text("disabled")
    # Each read of the definition is audited, so there is only one for each version.
    assert sum("/schedules/shop/report?" in it.url for it in console.requests) == 2

    console.submit("Enable")
    expect(console.dialog).to_contain_text("missed while it was disabled are not made up")
    assert console.serious_violations() == []
    edits = []

    def edit_before_the_update(route) -> None:
        if route.request.method == "PUT" and not edits:
            edits.append(update("third"))
        route.fallback()

    console.page.route("**/schedules/report?*", edit_before_the_update)
    console.submit("Enable schedule")
    expect(console.dialog.get_by_role("alert")).to_contain_text("has been modified")
    assert [group.get("report")] == edits
    console.save("Enable schedule")
    after = group.get("report")
    assert {it for it in after | edits[0] if after.get(it) != edits[0].get(it)} == {
        "State",
        "LastModificationDate",
    }

    console.button("report").click()
    console.submit("Disable")
    console.save("Disable schedule")
    assert group.get("report")["State"] == "DISABLED"


@pytest.mark.long("waits for several refreshes")
def test_the_dialog_reports_a_deletion_and_an_outage(console, scene, group):
    for name in ("a", "ab"):
        group.create(name, scene.queue("jobs").arn, FUTURE)
    console.open("schedules")
    console.button("a").click()
    expect(state_in(console)).to_have_text("enabled")
    for _ in range(2):
        console.page.wait_for_event("response", lambda it: "prefix=a" in it.url)
    assert sum("/schedules/shop/a?" in it.url for it in console.requests) == 1
    group.delete("a")
    expect(console.dialog).to_contain_text("This schedule has been deleted.")
    expect(console.dialog.get_by_role("button")).to_have_text(["Close"])
    console.save("Close")

    console.button("ab").click()
    expect(state_in(console)).to_have_text("enabled")
    scene.node.stop()
    expect(console.dialog).to_contain_text("Stale")
    expect(console.page.locator(".badge.good")).to_have_count(0)


@pytest.mark.long("needs a browser for a rare case")
@pytest.mark.parametrize("mode", ["secured"])
def test_enabling_needs_permissions_a_target_and_a_role(console, scene, group, open_console):
    iam, jobs = client.of_service("iam", scene.node.endpoint, ROOT), scene.queue("jobs")
    role = new_role(iam, "sender", allow("sqs:SendMessage", f"{jobs.arn}*"))
    targets = {"good": jobs.arn, "lost": f"{jobs.arn}-missing", "denied": scene.queue("other").arn}
    for name, target in targets.items():
        group.create(name, target, HOURLY, RoleArn=role, State="DISABLED")
    console.open("schedules")
    for name, reason in (("lost", "jobs-missing does not exist"), ("denied", "role cannot send")):
        console.button(name).click()
        console.submit("Enable")
        console.submit("Enable schedule")
        expect(console.dialog.get_by_role("alert")).to_contain_text(reason)
        console.save("Cancel")
        assert group.get(name)["State"] == "DISABLED"

    def open_as(user: str, *statements: dict):
        reading = allow(["scheduler:ListSchedules", "scheduler:GetSchedule"])
        tab = open_console(scene.node)
        tab.open("schedules")
        tab.sign_in(new_user(iam, user, reading, *statements))
        tab.button("good").click()
        return tab

    viewer = open_as("viewer")
    for button, action in (("Enable", "UpdateSchedule"), ("Delete", "DeleteSchedule")):
        expect(viewer.dialog_button(button)).to_have_attribute("title", re.compile(action))
    updating = allow("scheduler:UpdateSchedule")
    editor = open_as("editor", updating)
    expect(editor.dialog_button("Enable")).to_have_attribute("title", re.compile("iam:PassRole"))

    operator = open_as("operator", updating, allow("iam:PassRole", role))
    operator.submit("Enable")
    expect(operator.dialog).to_contain_text("It runs immediately")
    operator.save("Enable schedule")
    take_one(jobs)
