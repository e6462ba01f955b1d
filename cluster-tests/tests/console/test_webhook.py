"""An HTTPS webhook is managed through the console, which must agree with the webhook's own log."""

import re

import pytest
from playwright.sync_api import expect

from squorum_tests.browser.console import topic_route
from squorum_tests.browser.scene import Scene
from squorum_tests.nodes import keys
from squorum_tests.programs.web_endpoint import Request, Response, WebEndpoint
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.topic import Subscription, follow
from squorum_tests.sqs.web_subscriber import retries
from squorum_tests.waiting import wait_for


class Webhook:
    """Logs each notification with the status that it answered."""

    def __init__(self, web: WebEndpoint) -> None:
        self.status = 200
        self.log: list[tuple[str, int]] = []
        self.route = web.route("/hook", self._answer)

    def _answer(self, request: Request) -> Response:
        if request.json()["Type"] != "Notification":
            return Response(200)
        self.log.append((request.json()["Message"], status := self.status))
        return Response(status)

    def wait_for(self, *entries: tuple[str, int]) -> None:
        self.route.wait_until(lambda: set(entries) <= set(self.log))


@pytest.mark.long("follows a webhook through a failure and its repair")
def test_a_webhook_fails_and_recovers(make_node, open_console, tmp_path):
    with WebEndpoint(tls=keys.make_certificates(tmp_path, "hook", "127.0.0.1")) as web:
        node = make_node(arguments=("--push-allow", web.url))
        node.environment["SSL_CERT_FILE"] = str(tmp_path / "ca.pem")
        node.start()
        scene, webhook, console = Scene(node), Webhook(web), open_console(node)
        topic, dead = scene.topic("events"), scene.queue("dead")
        row = console.rows("Subscriptions")

        def publish(body: str) -> None:
            console.button("Publish message").click()
            console.field("Body").fill(body)
            console.submit("Publish")
            console.finish("Published")

        console.open(topic_route("events"))
        console.button("Subscribe").click()
        console.field("Endpoint type").select_option("url")
        console.field("URL").fill(webhook.route.url)
        console.save("Subscribe")
        expect(row).to_contain_text("unconfirmed")
        publish("early")
        assert follow(webhook.route.wait_for(1)[0].json()["SubscribeURL"])[0] == 200
        expect(row).to_contain_text("running")
        subscription = Subscription(scene.sns, topic.subscriptions()[0]["SubscriptionArn"])
        subscription.set(DeliveryPolicy=retries(1))
        publish("first")
        webhook.wait_for(("first", 200))

        webhook.status = 500
        publish("lost")
        expect(row).to_contain_text(re.compile("HTTP 500.*1 dropped"))
        console.open()
        expect(console.region("Problems")).to_contain_text("1 notification was dropped")
        console.link("View the topic").click()
        console.button("Add a dead-letter queue").press("Enter")
        console.field("Dead-letter queue").fill("dead")
        assert console.serious_violations() == []
        console.field("Dead-letter queue").press("Enter")
        expect(console.dialog).to_have_count(0)
        publish("kept")
        expect(console.region("Flow")).to_contain_text("1 dead letter")

        subscription.set(DeliveryPolicy=retries(100))
        publish("waiting")
        webhook.wait_for(("waiting", 500))
        console.button(re.compile("^Unsubscribe")).click()
        expect(console.dialog).to_contain_text("1 undelivered message will be lost")
        expect(console.dialog).to_contain_text("dead holds 1 dead letter")
        assert console.serious_violations() == []
        webhook.status = 200
        expect(console.dialog).not_to_contain_text("undelivered")
        console.dialog.get_by_role("link", name="Redrive the dead letters first").click()
        console.button("Redrive all").click()
        console.submit("Redrive 1 message")
        console.finish("Redrove 1 message.")
        webhook.wait_for(("kept", 200))
        scene.wait_for_bodies(dead)

        assert [body for body, it in webhook.log if it == 200] == ["first", "waiting", "kept"]
        assert [webhook.log.count((body, 500)) for body in ("lost", "kept")] == [2, 2]
        console.open(topic_route("events"))
        expect(row).to_contain_text("1 dropped")
        expect(console.region("Flow")).to_contain_text("deadDead-letter queue")
        failed = sum(status == 500 for _, status in webhook.log)
        logged = {"published": 5, "delivered": 3, "filtered": 0, "failed": failed}
        logged |= {"dead_letters": 1, "dropped": 1}

        wait_for(
            lambda: node.admin_json(f"/topics/{ACCOUNT}/events/history"),
            until=lambda history: {name: sum(history[name]) for name in logged} == logged,
        )
