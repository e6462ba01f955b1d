"""Peeks at messages and acts on them through the admin API."""

import json
import urllib.parse
from typing import Any

from squorum_tests.nodes.node import Node
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.queue import Queue

PAGES_MAX = 10_000
TIMEOUT_SECONDS = 30.0


class Browser:
    """The message routes of one queue, as served by one node."""

    def __init__(self, node: Node, queue: Queue):
        self.node, self.path = node, f"/queues/{ACCOUNT}/{queue.name}"

    def get(self, route: str, **parameters: object) -> tuple[int, str]:
        query = urllib.parse.urlencode(parameters)
        return self.node.admin_get(f"{self.path}/{route}?{query}", TIMEOUT_SECONDS)

    def pages(self, route: str, **parameters: object) -> list[dict]:
        pages: list[dict] = []
        for _ in range(PAGES_MAX):
            status, text = self.get(route, **parameters)
            assert status == 200, text
            pages.append(json.loads(text))
            if pages[-1]["next_token"] is None:
                return pages
            parameters["token"] = pages[-1]["next_token"]
        raise AssertionError("the pages do not end")

    def messages(self, **parameters: object) -> list[dict]:
        """Returns all matching messages, by default in any state."""
        pages = self.pages("messages", **{"state": "all", "limit": 1000, **parameters})
        return [message for page in pages for message in page["messages"]]

    def by_body(self) -> dict[str, dict]:
        return {message["Body"]: message for message in self.messages()}

    def groups(self, **parameters: object) -> list[dict]:
        return [group for page in self.pages("groups", **parameters) for group in page["groups"]]

    def post(self, action: str, messages: list[dict], **options: Any) -> tuple[int, str]:
        body = {"positions": [message["Position"] for message in messages], **options}
        return self.node.admin_post(f"{self.path}/messages/{action}", body)

    def act(self, action: str, messages: list[dict], **options: Any) -> list[str]:
        """Returns the outcome for each message."""
        status, text = self.post(action, messages, **options)
        assert status == 200, text
        return outcomes_in(text, messages)


def outcomes_in(response: str | bytes, messages: list[dict]) -> list[str]:
    """Checks the form of a response to an action on `messages`, and returns the outcomes."""
    results = json.loads(response)["results"]
    assert [it["position"] for it in results] == [it["Position"] for it in messages]
    assert all((it["reason"] is None) == (it["outcome"] == "done") for it in results), results
    return [it["outcome"] for it in results]


def dead_letter_all(source: Queue, dead: Queue, count: int) -> None:
    """Receives from `source`, which allows one receive, until `dead` holds `count` messages."""
    for _ in range(PAGES_MAX):
        if dead.counters()[0] >= count:
            return
        source.receive(VisibilityTimeout=0)
    raise AssertionError(f"{dead.name} holds {dead.counters()} messages instead of {count}")
