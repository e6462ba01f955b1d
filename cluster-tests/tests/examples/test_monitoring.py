"""The rules and the dashboard of examples/monitoring, against what a node really tells."""

import contextlib
import json
import os
import re
import shutil
import subprocess
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from squorum_tests import needs
from squorum_tests.machines import network
from squorum_tests.nodes import keys
from squorum_tests.nodes.cluster import peers_on_loopback
from squorum_tests.nodes.node import free_port
from squorum_tests.programs.documents import shown
from squorum_tests.repository import ROOT
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT as ROOT_KEY
from squorum_tests.sqs.encryption import offering_tls
from squorum_tests.sqs.queue import create_queue
from squorum_tests.sqs.redrive import redrive_policy
from squorum_tests.sqs.topic import Topic, sns_at
from squorum_tests.sqs.web_subscriber import function_arn, subscribe
from squorum_tests.waiting import wait_for

EXAMPLE = ROOT / "examples/monitoring"
INSTALLED = Path.home() / ".cache/squorum/promtool"
QUEUES = 200
SCRAPE_SECONDS = 15
MINUTES = 10
SERIES = re.compile(r"^(?P<series>(?P<name>\w+)(\{.*\})?) (?P<value>[-+0-9.e]+)$")
METRIC = re.compile(r"\b(?:squorum|process)_\w+")
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def installed(program: str) -> str:
    directory = Path(os.environ.get("SQUORUM_PROMTOOL_DIR", INSTALLED))
    found = shutil.which(program, path=f"{directory}:{os.environ['PATH']}")
    assert found, f"{program} is missing: scripts/install-promtool"
    return found


@pytest.fixture
def promtool():
    found = installed("promtool")

    def run(*arguments: str) -> None:
        ran = subprocess.run([found, *arguments], capture_output=True, text=True, timeout=240)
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
    metrics = scrape(own_node)
    # The result must not depend on how full the disk of the test machine is.
    assert 0 < metrics["squorum_disk_room_bytes"] <= metrics["squorum_disk_size_bytes"]
    metrics["squorum_disk_room_bytes"] = metrics["squorum_disk_size_bytes"] / 2
    for name, value in metrics.items():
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
            "summary": f"The oldest message in queue-17 has been waiting for {MINUTES}m {age}s",
            "description": "The queue's consumers have stopped or are too slow. "
            "Run `squorum queue show queue-17` to see its recent producers and consumers.",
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


def test_every_alert_has_a_passing_unit_test(promtool):
    promtool("test", "rules", str(EXAMPLE / "alerts_test.yml"))
    alerts = re.findall(r"alert: (\w+)", (EXAMPLE / "alerts.yml").read_text())
    tested = re.findall(r'alertname="(\w+)"', (EXAMPLE / "alerts_test.yml").read_text())
    assert set(alerts) == set(tested)


@pytest.mark.parametrize(
    ("values", "started_at", "is_shown"),
    [("_x9 1x3", -9000, True), ("1x13", 570, True), ("1x13", -9000, False)],
    ids=["new series", "new node", "old count"],
)
def test_every_panel_shows_the_first_count(promtool, tmp_path, values, started_at, is_shown):
    panels = json.loads((EXAMPLE / "dashboard.json").read_text())["panels"]
    queries = [target["expr"] for panel in panels for target in panel.get("targets", [])]
    queries = [query for query in queries if "_total" in query]
    counters = set(re.findall(r"\w+_total", " ".join(queries)))
    assert "squorum_queue_dead_letters_total" in counters
    series = dict.fromkeys(counters, values)
    series |= {"squorum_ready": "1x13", "process_start_time_seconds": f"{started_at}+0x13"}
    queries = [it.replace("$queue", ".*").replace("$__rate_interval", "4m") for it in queries]
    # One event in four minutes is a rate of 1/240.
    shown_counts = [f"sum(round(({it}) * {240 if 'rate(' in it else 1}) > 0)" for it in queries]
    expected = [{"labels": "{}", "value": 1}] if is_shown else []
    test = {
        "interval": "1m",
        "input_series": [
            {"series": name + '{job="squorum", instance="a"}', "values": samples}
            for name, samples in series.items()
        ],
        "promql_expr_test": [
            {"expr": query, "eval_time": "11m", "exp_samples": expected} for query in shown_counts
        ],
    }
    (tmp_path / "tests.yml").write_text(json.dumps({"tests": [test]}))
    promtool("test", "rules", str(tmp_path / "tests.yml"))


@pytest.mark.documented("prometheus --config.file")
@needs.NAMESPACES
def test_prometheus_starts_with_the_command_in_the_readme(tmp_path):
    program, *arguments = shown("examples/monitoring/README.md", "prometheus").split()
    # Prometheus stores its data below the working directory.
    (tmp_path / "examples").symlink_to(ROOT / "examples")
    with network.Network(1) as machines:
        command = [*machines.enter(0), installed(program), *arguments]
        with subprocess.Popen(command, cwd=tmp_path, stderr=subprocess.PIPE, text=True) as server:
            try:
                assert any("Server is ready" in line for line in server.stderr)
            finally:
                server.kill()


def certify(node, directory: Path, days: int) -> None:
    """Gives the node a certificate for clients."""
    certificate, key = directory / "node.pem", directory / "node-key.pem"
    command = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=node"]
    command += ["-days", str(days), "-out", certificate, "-keyout", key]
    subprocess.run(command, check=True, capture_output=True)
    node.environment |= offering_tls(certificate, key)


@contextlib.contextmanager
def prometheus(nodes, directory: Path) -> Iterator[Callable[[str], list[dict]]]:
    """Runs Prometheus with the shipped rules. Yields a function from a query to its label sets."""
    job = {
        "job_name": "squorum",
        "basic_auth": {"username": ROOT_KEY.id, "password": ROOT_KEY.secret},
        "static_configs": [{"targets": [f"{n.place.host}:{n.admin_port}" for n in nodes]}],
    }
    settings = {
        "global": {"scrape_interval": "2s", "evaluation_interval": "2s"},
        "scrape_configs": [job],
        "rule_files": [str(EXAMPLE / "alerts.yml")],
    }
    (directory / "prometheus.yml").write_text(json.dumps(settings))
    address = f"127.0.0.1:{free_port()}"

    def query(expression: str) -> list[dict]:
        url = f"http://{address}/api/v1/query?{urllib.parse.urlencode({'query': expression})}"
        try:
            with DIRECT.open(url, timeout=30) as response:
                return [series["metric"] for series in json.load(response)["data"]["result"]]
        except urllib.error.URLError:
            return []

    command = [installed("prometheus"), f"--web.listen-address={address}"]
    command += ["--config.file=prometheus.yml", "--storage.tsdb.path=series"]
    with subprocess.Popen(command, cwd=directory, stderr=subprocess.DEVNULL) as server:
        try:
            yield query
        finally:
            server.kill()


@pytest.mark.long("waits for alerts that fire after a minute")
@pytest.mark.timeout(600)
def test_alerts_fire_in_a_real_prometheus(make_cluster, tmp_path):
    cluster = make_cluster()
    for node in cluster.nodes:
        node.found_closed()
    certify(cluster.nodes[0], tmp_path, days=2)
    cluster.start()
    sqs = client.of_service("sqs", cluster.endpoints[1], ROOT_KEY, attempts=5)
    with prometheus(cluster.nodes, tmp_path) as query:

        def wait_until_firing(alert: str, count: int = 1) -> None:
            firing = f'ALERTS{{alertname="{alert}", alertstate="firing"}}'
            wait_for(lambda: len(query(firing)) == count, seconds=180, interval=1)

        wait_until_firing("SquorumCertificateExpires")
        dead = create_queue(sqs, "dead")
        policy = redrive_policy(dead)
        for number in range(6):
            queue = create_queue(sqs, f"q{number}", RedrivePolicy=policy)
            queue.send()
            queue.receive_one(VisibilityTimeout=0)
            assert queue.receive(wait=1) == []
        wait_until_firing("SquorumDeadLetters", count=6)

        cluster.kill(1, 2)
        wait_until_firing("SquorumClusterDown")
        cluster.start_node(1)
        wait_until_firing("SquorumClusterDown", count=0)
        cluster.kill(0, 1, 2)
        wait_until_firing("SquorumClusterDown")


def test_the_example_is_well_formed_and_names_metrics_that_exist(make_node, promtool, tmp_path):
    own_node = make_node(arguments=peers_on_loopback(1)[0])
    keys.use_cluster_certificate(own_node, tmp_path / "tls", "node")
    own_node.environment["SQUORUM_REPLICATION_FACTOR"] = "3"
    own_node.environment["SQUORUM_MAX_QUEUES_PER_ACCOUNT"] = "100"
    if "SQUORUM_TLS_KEY" not in own_node.environment:
        certify(own_node, tmp_path, days=90)
    # The function is never called, but its subscription makes the node export more metrics.
    own_node.environment["SQUORUM_FUNCTION"] = f"f=http://127.0.0.1:{free_port()}/"
    own_node.start()
    subscribe(Topic(sns_at(own_node.endpoint), "events"), function_arn("f"))
    wait_for(lambda: "squorum_subscription_" in own_node.admin_get("/metrics", 30)[1])
    promtool("check", "config", str(EXAMPLE / "prometheus.yml"))
    sqs = client.sqs(own_node.endpoint)
    url = sqs.create_queue(QueueName="jobs")["QueueUrl"]
    sqs.send_message(QueueUrl=url, MessageBody="x")
    backup = {"step": "end", "snapshot": "00" * 16, "taken_at_ms": 0}
    assert own_node.admin_post("/backup", backup)[0] == 200
    text = own_node.admin_get("/metrics", accept="text/plain;version=0.0.4")[1]
    told = {series.split("{")[0] for series in scrape(own_node)}
    told |= set(re.findall(r"^# TYPE (\w+) ", text, re.MULTILINE))
    for file in ("alerts.yml", "dashboard.json"):
        named = set(METRIC.findall((EXAMPLE / file).read_text()))
        assert named
        assert named - told == set(), file
