"""examples/task_tokens, with moto's Step Functions sending to a node."""

import json
import sys

import pytest

from squorum_tests.programs import clients, moto
from squorum_tests.programs.background import ended_by_a_signal
from squorum_tests.programs.documents import blocks
from squorum_tests.programs.web_endpoint import Response, WebEndpoint
from squorum_tests.repository import ROOT
from squorum_tests.sqs import access_keys, encryption
from squorum_tests.waiting import wait_for

EXAMPLE = ROOT / "examples/task_tokens"


@pytest.mark.long("moto takes several seconds to load its Step Functions interpreter")
def test_executions_wait_for_the_worker(node, tmp_path):
    if access_keys.is_secured or encryption.scheme() == "https":
        pytest.skip("moto sends plain HTTP with made-up credentials")
    command = [sys.executable, str(EXAMPLE / "demo.py"), "--moto", str(moto.SERVER)]
    printed = clients.run(command, node.endpoint, tmp_path)
    assert [printed] == blocks("examples/task_tokens/README.md", "text")


def test_a_task_that_has_timed_out_is_not_retried(node, queue, tmp_path):
    source, log_path = queue(), tmp_path / "log"
    source.send(json.dumps({"order": {"id": 7, "amount": 1}, "taskToken": "token"}))
    command = [sys.executable, str(EXAMPLE / "worker.py"), source.url]
    with WebEndpoint() as states:
        route = states.route("/", lambda _: Response(400, {"__type": "TaskTimedOut"}))
        environment = clients.environment(node.endpoint, AWS_ENDPOINT_URL_SFN=states.url)
        with ended_by_a_signal(command, tmp_path, environment, log_path, "skipped order 7"):
            wait_for(lambda: source.counters() == (0, 0, 0))
    assert [request.json()["taskToken"] for request in route.requests] == ["token"]
