"""examples/webhook: the receiver rejects forgeries, and it gets every order while nodes are killed."""

import json
import sys
import urllib.error
import urllib.request

import pytest

from squorum_tests.machines.network import HOST_OCTET
from squorum_tests.nodes.node import free_port
from squorum_tests.programs import clients
from squorum_tests.programs.background import ended_by_a_signal
from squorum_tests.programs.examples import kills_in_turn, run_to_the_end, words
from squorum_tests.programs.web_endpoint import WebEndpoint
from squorum_tests.repository import ROOT
from squorum_tests.sqs.topic import Topic

pytestmark = pytest.mark.timeout(900)

ORDERS = 300


def post(url: str, body: object) -> int:
    try:
        with urllib.request.urlopen(url, json.dumps(body).encode(), timeout=30) as response:
            return response.status
    except urllib.error.HTTPError as error:
        return error.code


def test_the_receiver_accepts_only_signed_messages_from_its_topic(
    node, sns, topic, queue, unique, tmp_path
):
    """A queue receives the same envelopes as an endpoint, so it supplies the genuine messages."""
    genuine = []
    for source, version in ((topic, 1), (topic, 2), (Topic(sns, unique()), 2)):
        source.set(SignatureVersion=version)
        source.may_send_to(inbox := queue())
        source.subscribe(inbox)
        source.publish(f"é{version}", **({"Subject": "s"} if version == 1 else {}))
        genuine.append(json.loads(inbox.receive_one()["Body"]))
    first, second, of_another_topic = genuine
    address, log_path = f"127.0.0.1:{free_port()}", tmp_path / "log"
    command = [sys.executable, str(ROOT / "examples/webhook/receiver.py"), topic.arn]
    command += ["--squorum-url", node.endpoint, "--listen", address]
    environment = clients.environment(node.endpoint)
    with (
        WebEndpoint() as other,
        ended_by_a_signal(command, tmp_path, environment, log_path, "listening"),
    ):
        path = first["SigningCertURL"].removeprefix(node.endpoint)
        forgeries = [
            first | {"Message": "forged"},
            first | {"Subject": None},
            first | {"SigningCertURL": other.url + path},
            first | {"SigningCertURL": f"{node.endpoint}@{other.host}:{other.port}{path}"},
            first | {"Type": "SubscriptionConfirmation", "SubscribeURL": other.url, "Token": "0"},
            of_another_topic,
            [],
        ]
        assert [post(f"http://{address}", body) for body in forgeries] == [403] * len(forgeries)
        assert [post(f"http://{address}", body) for body in (first, second, first)] == [204] * 3
    assert other.connections == 0
    lines = log_path.read_text().splitlines()
    assert lines[-3:] == ["stored é1", "stored é2", "skipped duplicate é1"]


@pytest.mark.long("a kill delays the interrupted requests by their timeout")
def test_every_order_is_stored_while_nodes_are_killed(make_cluster, tmp_path):
    cluster = make_cluster()
    address = f"{cluster.places[0].host.rpartition('.')[0]}.{HOST_OCTET}:{free_port()}"
    for node in cluster.nodes:
        node.environment["SQUORUM_PUSH_ALLOW"] = f"http://{address}/"
    cluster.start()
    arguments = ("webhook/demo.py", "--orders", str(ORDERS), "--listen", address)
    with kills_in_turn(cluster) as kills:
        for directory in kills.rounds(tmp_path):
            lines = run_to_the_end(cluster, directory, *arguments)
            assert {int(line[2]) for line in words(lines, "stored")} == set(range(1, ORDERS + 1))
            assert len(words(lines, "rejected")) == 1
