"""The rules and the dashboard of examples/monitoring, against what a node really tells."""

import json
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from squorum_tests.repository import ROOT
from squorum_tests.sqs import client

EXAMPLE = ROOT / "examples/monitoring"
INSTALLED = Path.home() / ".cache/squorum/promtool"
QUEUES = 200
SCRAPE_SECONDS = 15
MINUTES = 10
SERIES = re.compile(r"^(?P<series>(?P<name>\w+)(\{.*\})?) (?P<value>[-+0-9.e]+)$")
METRIC = re.compile(r"\bsquorum_\w+")


@pytest.fixture
def promtool():
    directory = Path(os.environ.get("SQUORUM_PROMTOOL_DIR", INSTALLED))
    found = shutil.which("promtool", path=f"{directory}:{os.environ['PATH']}")
    assert found, "promtool is missing: scripts/install-promtool"

    def run(*arguments: str) -> None:
        ran = subprocess.run([found, *arguments], capture_output=True, text=True, timeout=60)
        assert ran.returncode == 0, ran.stdout + ran.stderr

    return run


def scrape(node) -> dict[str, float]:
    status, text = node.admin_get("/metrics", accept="text/plain;version=0.0.4")
    assert status == 200
    found = map(SERIES.match, text.splitlines())
    return {match["series"]: float(match["value"]) for match in found if match}


def test_an_alert_names_the_one_queue_in_trouble(own_node, promtool, tmp_path):
    """What the node tells is gone on with as if nothing happened any more: ages grow."""
    sqs = client.sqs(own_node.endpoint)
    for number in range(QUEUES):
        url = sqs.create_queue(QueueName=f"queue-{number}")["QueueUrl"]
        sqs.send_message(QueueUrl=url, MessageBody="x")
        if number == 17:
            continue
        (message,) = sqs.receive_message(QueueUrl=url)["Messages"]
        sqs.delete_message(QueueUrl=url, ReceiptHandle=message["ReceiptHandle"])
    scrapes = MINUTES * 60 // SCRAPE_SECONDS
    series = []
    for name, value in scrape(own_node).items():
        grows = name.startswith("squorum_queue_oldest_message_age_seconds") and value > 0
        first = int(value) if grows else value
        step = SCRAPE_SECONDS if grows else 0
        named = name[:-1] + ',instance="node1"}' if "{" in name else name + '{instance="node1"}'
        series.append({"series": named, "values": f"{first}+{step}x{scrapes}"})
        if grows:
            age = first
    stuck = {"account": client.ACCOUNT, "region": client.REGION, "queue": "queue-17"}
    alert = {
        "exp_labels": {**stuck, "severity": "warning"},
        "exp_annotations": {
            "summary": f"Messages of queue-17 wait for {MINUTES}m {age}s",
            "description": "Its consumers are gone or too slow. `squorum queue show queue-17` tells "
            "which, and who sends.",
        },
    }
    alerts = re.findall(r"alert: (\w+)", (EXAMPLE / "alerts.yml").read_text())
    expected = {"SquorumQueueWaits": [alert]}
    tests = tmp_path / "tests.yml"
    document = {
        "rule_files": [str(EXAMPLE / "alerts.yml")],
        "evaluation_interval": f"{SCRAPE_SECONDS}s",
        "tests": [
            {
                "interval": f"{SCRAPE_SECONDS}s",
                "input_series": series,
                "alert_rule_test": [
                    {
                        "eval_time": f"{MINUTES}m",
                        "alertname": name,
                        "exp_alerts": expected.get(name, []),
                    }
                    for name in alerts
                ],
            }
        ],
    }
    # JSON is YAML.
    tests.write_text(json.dumps(document))
    assert len(alerts) > 1
    promtool("test", "rules", str(tests))


def test_the_example_is_well_formed_and_names_metrics_that_exist(own_node, promtool):
    promtool("check", "config", str(EXAMPLE / "prometheus.yml"))
    sqs = client.sqs(own_node.endpoint)
    url = sqs.create_queue(QueueName="jobs")["QueueUrl"]
    sqs.send_message(QueueUrl=url, MessageBody="x")
    text = own_node.admin_get("/metrics", accept="text/plain;version=0.0.4")[1]
    told = {series.split("{")[0] for series in scrape(own_node)}
    told |= set(re.findall(r"^# TYPE (\w+) ", text, re.MULTILINE))
    for file in ("alerts.yml", "dashboard.json"):
        named = set(METRIC.findall((EXAMPLE / file).read_text()))
        assert named
        assert named <= told, file
