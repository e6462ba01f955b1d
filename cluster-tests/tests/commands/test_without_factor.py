"""The commands for rebalancing against a cluster of 0.4.0 that has no replication factor."""

import json

import pytest

from squorum_tests.machines.http_server import QuietHandler, serving


@pytest.fixture
def admin(node):
    """The option for an admin port that reports a null factor, as such a cluster does."""

    class Handler(QuietHandler):
        def do_GET(self):
            status, body = node.admin_get(self.path, 30)
            if self.path.startswith("/rebalance"):
                body = json.dumps(json.loads(body) | {"replication_factor": None})
            self.reply(status, [("Content-Type", "application/json")], body.encode())

    with serving(Handler) as port:
        yield ("--admin", f"http://127.0.0.1:{port}")


def test_the_status_does_not_invent_a_factor(shell, admin):
    assert "has no replication factor" in shell.error("cluster", "rebalance", "status", *admin)


def test_a_factor_can_be_tried_out(shell, admin):
    forecast = shell.json("cluster", "set", "--replication-factor", "5", "--dry-run", *admin)
    assert forecast["replication_factor"] == 5
