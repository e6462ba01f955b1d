"""Runs `squorum apply` and `squorum export`, and starts nodes with a resources file."""

import json
import subprocess
from pathlib import Path
from typing import Any

from squorum_tests.nodes.commands import run_as_user
from squorum_tests.nodes.node import Node
from squorum_tests.programs.documents import blocks
from squorum_tests.repository import ROOT
from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.access_keys import AccessKey
from squorum_tests.waiting import wait_for

PAGE = "docs/develop/resources.md"
# Two queues, a topic and a subscription.
EXAMPLE = blocks(PAGE, "toml")[0]
EVERYTHING = ROOT / "cluster-tests/tests/resources/everything.toml"
# The same resources without their settings.
BARE = """
queues = { orders = {}, orders-dead = {}, secrets = {}, "jobs.fifo" = {} }
topics.events.subscriptions = [{ queue = "orders" }, { function = "resize" }]
topics."changes.fifo".subscriptions = [{ queue = "jobs.fifo" }]
mappings = [
  { queue = "orders", function = "resize" },
  { queue = "jobs.fifo", function = "resize:live" },
]"""


class User:
    """A user of one endpoint, account and region."""

    def __init__(
        self, home: Path, endpoint: str, key: AccessKey | None = None, region: str = client.REGION
    ):
        self.home, self.endpoint, self.region = home, endpoint, region
        self.key = key or access_keys.of_account(None)

    def client(self, service: str) -> Any:
        return client.make(self.endpoint, None, self.key, self.region, service=service)

    def run(self, *arguments: str | Path) -> subprocess.CompletedProcess:
        environment = {**self.key.environment, "AWS_REGION": self.region}
        arguments = (*arguments, "--endpoint-url", self.endpoint)
        return run_as_user(self.home, *arguments, stdout=None, **environment)

    def try_apply(self, text: str, *flags: str) -> subprocess.CompletedProcess:
        (self.home / "resources").write_text(text)
        return self.run("apply", "resources", *flags)

    def apply(self, text: str, *flags: str) -> list[tuple[str, str, list[str]]]:
        """Returns the action, the name and the changed settings of each change."""
        result = self.try_apply(text, "-o", "json", *flags)
        assert result.returncode == 0, result.stderr
        return [
            (change["action"], change["name"], [it["setting"] for it in change["differences"]])
            for change in json.loads(result.stdout)["changes"]
        ]

    def export(self, *flags: str) -> str:
        result = self.run("export", *flags)
        assert result.returncode == 0, result.stderr
        return result.stdout

    def queue_url(self, name: str) -> str:
        return self.client("sqs").get_queue_url(QueueName=name)["QueueUrl"]

    def attributes(self, queue: str) -> dict[str, str]:
        url = self.queue_url(queue)
        output = self.client("sqs").get_queue_attributes(QueueUrl=url, AttributeNames=["All"])
        return output["Attributes"]

    def queue_names(self) -> list[str]:
        urls = self.client("sqs").list_queues().get("QueueUrls", [])
        return sorted(url.rsplit("/", 1)[1] for url in urls)

    def publish_and_receive(self, topic: str, queue: str) -> list[str]:
        arn = self.attributes(queue)["QueueArn"].replace(":sqs:", ":sns:").removesuffix(queue)
        self.client("sns").publish(TopicArn=arn + topic, Message="hello")
        url = self.queue_url(queue)
        output = self.client("sqs").receive_message(QueueUrl=url, WaitTimeSeconds=20)
        return [message["Body"] for message in output.get("Messages", [])]


def wait_for_findings(node: Node, *codes: str) -> str:
    """Waits until the findings about resources have exactly these codes, and returns their text."""
    found = wait_for(
        lambda: [it for it in node.status()["findings"] if it["code"].startswith("resources-")],
        until=lambda found: sorted(it["code"] for it in found) == sorted(codes),
    )
    return "\n".join(it["what"] for it in found)
