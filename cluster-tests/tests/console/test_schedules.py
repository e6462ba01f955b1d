"""The console lists schedules, pages through them, and shows why a run failed."""

from playwright.sync_api import expect

from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT

# If this were parsed as HTML, the script would report an incident or violate the page's policy.
MARKUP = "<img src=x onerror=reportIncident(1)><script>reportIncident(2)</script>"
PAGE_SIZE = 50


def test_schedules_are_listed_with_their_runs_and_failures(console, scene):
    scheduler = client.of_service("scheduler", scene.node.endpoint, ROOT)
    queue = scene.queue("reminders")

    def create(name: str, expression: str, arn: str = queue.arn, **settings) -> None:
        role = f"arn:aws:iam::{client.ACCOUNT}:role/scheduler"
        scheduler.create_schedule(
            Name=name,
            ScheduleExpression=expression,
            FlexibleTimeWindow={"Mode": "OFF"},
            Target={"Arn": arn, "RoleArn": role, "Input": MARKUP},
            **settings,
        )

    console.open("schedules")
    expect(console.main).to_contain_text("squorum schedule create")

    create("broken", "at(2020-01-01T00:00:00)", f"{queue.arn}-missing", Description=MARKUP)
    create("daily", "rate(1 day)", ScheduleExpressionTimezone="Europe/Berlin")
    scheduler.create_schedule_group(Name="later")
    for number in range(PAGE_SIZE):
        create(f"reminder-{number:02}", "at(2090-01-01T00:00:00)", GroupName="later")
    rows = console.rows("Schedules")
    expect(rows).to_have_count(PAGE_SIZE)
    expect(rows.nth(0)).to_contain_text("dropped")
    for text in ("default", "rate(1 day) Europe/Berlin", "reminders", "enabled", "enqueued"):
        expect(rows.nth(1)).to_contain_text(text)
    assert console.serious_violations() == []

    console.button("Next page").click()
    expect(rows).to_have_count(2)
    expect(console.button("Next page")).to_be_disabled()
    # A new prefix starts again at the first page.
    console.main.get_by_role("searchbox").fill("bro")
    expect(rows).to_have_count(1)

    # The node's error for a missing queue cannot contain markup, so add some on its way.
    def add_markup(route) -> None:
        details = route.fetch().json()
        details["last_run"]["failure"]["message"] += MARKUP
        route.fulfill(json=details)

    console.page.route("**/schedules/default/broken?*", add_markup)
    console.button("broken").click()
    expect(console.dialog.get_by_role("alert")).to_contain_text("The last run failed.")
    expect(console.dialog.get_by_text(MARKUP)).to_have_count(3)
    assert console.page.locator("body script, img[src=x]").count() == 0
    console.page.set_viewport_size({"width": 360, "height": 800})
    assert (console.serious_violations(), console.overflow_pixels()) == ([], 0)
    console.save("Close")

    console.open()
    problems = console.region("Problems")
    expect(problems).to_contain_text("Lost runs")
    problems.get_by_role("link", name="View the schedules").click()
    expect(rows).to_have_count(1)
