"""Where a request comes from, from a node's flags to a policy's verdict."""

import http.client
import time
from concurrent.futures import ThreadPoolExecutor

from squorum_tests.nodes.node import free_port
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT, AccessKey
from squorum_tests.sqs.policies import allow, document
from squorum_tests.sqs.queue import create_queue
from squorum_tests.sqs.signatures import Request, Signer

PROXY, STRANGER = "127.0.0.9", "127.0.0.7"


def send(port: int, source: str, preface: str = "", **headers: str) -> int | None:
    """The status of an unsigned send; none if the node hangs up."""
    connection = http.client.HTTPConnection("127.0.0.1", port, 30, (source, 0))
    try:
        connection.send(preface.encode())
        path = f"/{client.ACCOUNT}/jobs?Action=SendMessage&MessageBody=x"
        connection.request("GET", path, headers=headers)
        return connection.getresponse().status
    except ConnectionError:
        return None
    finally:
        connection.close()


def test_listeners_and_proxies_reach_conditions(make_node):
    inside, balanced = free_port(), free_port()
    node = make_node(
        arguments=(
            *("--listen", f"inside=127.0.0.1:{inside},balanced=127.0.0.1:{balanced}"),
            *("--network", "inside=office"),
            *("--proxy-protocol", "balanced"),
            *("--trusted-proxies", PROXY),
        )
    )
    node.found_closed()
    node.start()
    sqs = client.of_service("sqs", node.endpoint, ROOT)
    queue = create_queue(sqs, "jobs")

    def demand(operator, key, value):
        condition = {operator: {key: value}}
        queue.set(Policy=document(allow("sqs:SendMessage", Principal="*", Condition=condition)))

    for key, value in (("aws:SourceVpce", "inside"), ("aws:SourceVpc", "office")):
        demand("StringEquals", key, value)
        assert [send(port, STRANGER) for port in (inside, node.port)] == [200, 403]

    demand("IpAddress", "aws:SourceIp", "192.0.2.7")
    forwarded = {"X-Forwarded-For": "192.0.2.7"}
    assert [send(node.port, source, **forwarded) for source in (PROXY, STRANGER)] == [200, 403]

    demand("IpAddress", "aws:VpcSourceIp", "192.0.2.7")
    header = "PROXY TCP4 192.0.2.7 192.0.2.1 4711 9324\r\n"
    assert send(balanced, PROXY, header) == 200
    assert send(balanced, PROXY, header.replace(".7", ".8")) == 403
    assert send(balanced, STRANGER, header) is None
    assert send(balanced, PROXY) is None


def test_failing_signatures_wait_and_valid_ones_are_served(node):
    """All come from one address, as behind a load balancer."""
    request = Request("GET", f"127.0.0.1:{node.port}", query=(("Action", "ListQueues"),))
    wrong = Signer(AccessKey(ROOT.id, "wrong")).sign(request)
    began = time.monotonic()
    with ThreadPoolExecutor(30) as pool:
        failing = [pool.submit(wrong.send, PROXY) for _ in range(30)]
        while not all(failure.done() for failure in failing):
            assert Signer(ROOT).sign(request).send(PROXY).status == 200
    assert {failure.result().status for failure in failing} == {403}
    # Ten are told at once, and ten more each second.
    assert time.monotonic() - began > 1.5
