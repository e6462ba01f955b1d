"""With authentication, the console has exactly the permissions of the user who signs in."""

import pytest
from playwright.sync_api import expect

from squorum_tests.browser.console import queue_route
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT, AccessKey
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.policies import allow

pytestmark = pytest.mark.parametrize("mode", ["secured"])
STORED = "JSON.stringify([{ ...sessionStorage }, { ...localStorage }, document.cookie])"


def test_a_user_with_few_permissions(scene, open_console):
    orders = scene.queue("orders", "private")
    scene.queue("payroll")
    iam = client.of_service("iam", scene.node.endpoint, ROOT)
    key = new_user(iam, "viewer", allow("squorum:GetStatus", orders.arn))
    console = open_console(scene.node)
    console.open("queues")
    console.sign_in(AccessKey(key.id, "x" * 40))
    expect(console.main.get_by_role("alert")).to_contain_text("secret access key is not correct")
    assert console.serious_violations() == []
    console.sign_in(key)
    expect(console.page.get_by_role("banner")).to_contain_text("viewer")
    expect(console.rows("Queues")).to_have_count(1)

    expect(console.button("Create queue")).to_be_disabled()
    console.link("orders").click()
    for name in ("Send message", "Pause"):
        expect(console.button(name)).to_be_disabled()
    console.button("More actions").click()
    expect(console.main.get_by_role("menuitem", disabled=True)).to_have_count(3)
    console.main.get_by_role("menuitem", name="Purge").press("Enter")
    expect(console.page.get_by_text("Ask an administrator for sqs:PurgeQueue")).to_be_visible()
    expect(console.dialog).to_have_count(0)
    for route in (queue_route("orders", "messages"), queue_route("payroll"), "topics", "cluster"):
        console.open(route)
        console.page.reload()
        expect(console.main).to_contain_text("Permission denied")
        expect(console.main).not_to_contain_text("private")
    assert orders.counters() == (1, 0, 0)

    sent = [(it.url, it.headers, it.post_data) for it in console.requests]
    assert key.secret not in repr(sent) + console.page.evaluate(STORED)
    # A new tab gets a copy of the session. One of them is away while the user signs out.
    tabs = []
    for _ in range(2):
        with console.context.expect_page() as opened:
            console.page.evaluate("void open(location.href)")
        tabs.append(opened.value)
        expect(opened.value.get_by_role("banner")).to_contain_text("viewer")
    tabs[1].goto(f"{console.base}/health/live")
    console.page.get_by_role("button", name="Sign out").click()
    tabs[1].go_back()
    for tab in (console.page, *tabs):
        expect(tab.get_by_role("heading", name="Sign in to Squorum")).to_be_visible()
        assert "sessionToken" not in tab.evaluate(STORED)


@pytest.mark.long("needs a browser for a rare case")
def test_a_disabled_key_is_signed_out(scene, open_console):
    iam = client.of_service("iam", scene.node.endpoint, ROOT)
    key = new_user(iam, "leaver", allow("squorum:GetStatus"))
    console = open_console(scene.node)
    console.open()
    console.sign_in(key)
    expect(console.region("Health")).to_contain_text("The only node is up")
    iam.update_access_key(UserName="leaver", AccessKeyId=key.id, Status="Inactive")
    expect(console.heading("Sign in to Squorum")).to_be_visible()
