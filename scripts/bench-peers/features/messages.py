"""Jobs that measure the nodes' CPU time for each message or request."""

import contextlib
import json
import re
import ssl
import subprocess
from collections.abc import Callable, Iterator, Sequence
from functools import cache, partial
from itertools import cycle, islice
from typing import Any, ClassVar

from features import wire
from features.api import BATCH, body, url
from features.figures import Bar, Baseline, Figure
from features.testbed import CPU_US, Testbed, started, wait
from features.wire import Conversation, JobFailed
from squorum_tests.machines.http_server import QuietHandler, serving
from squorum_tests.nodes.node import Node, binary
from squorum_tests.sqs.encryption import offering_tls
from squorum_tests.sqs.raw_http import request_bytes

RAW = {"RawMessageDelivery": "true"}
FILTERS = 100
MANY_QUEUES = 200
RECEIPT_HANDLE = re.compile(rb'"ReceiptHandle": ?"([^"]+)"')


class Subscriber(QuietHandler):
    """Counts notifications, and keeps the confirmation token of each topic."""

    protocol_version = "HTTP/1.1"
    url = ""
    tokens: ClassVar[dict[str, str]] = {}
    notifications: ClassVar[list[None]] = []

    def do_POST(self) -> None:
        content = self.rfile.read(int(self.headers["Content-Length"]))
        if self.headers["x-amz-sns-message-type"] == "SubscriptionConfirmation":
            self.tokens[self.headers["x-amz-sns-topic-arn"]] = json.loads(content)["Token"]
        else:
            self.notifications.append(None)
        self.reply(200, [], b"")


@contextlib.contextmanager
def subscriber() -> Iterator[str]:
    """Runs the subscriber, and yields its URL."""
    with serving(Subscriber) as port:
        Subscriber.url = f"http://127.0.0.1:{port}"
        yield Subscriber.url


@contextlib.contextmanager
def testbed(size_percent: int) -> Iterator[Testbed]:
    """Starts nodes that accept TLS as well as plain HTTP, and that may call the subscriber."""

    def prepare(node: Node) -> None:
        out, name = node.directory.parent / "tls", node.directory.name
        command = [str(binary("squorum", "SQUORUM_BINARY")), "certificates", "--host=127.0.0.1"]
        subprocess.run(
            [*command, f"--out={out}", f"--name={name}"], check=True, capture_output=True
        )
        node.environment |= offering_tls(out / name / "node.pem", out / name / "node-key.pem")
        node.environment["SQUORUM_PUSH_ALLOW"] = Subscriber.url

    with subscriber(), started(size_percent, prepare) as bed:
        yield bed


def publish_batch(bed: Testbed, topic: str, messages: Sequence[dict[str, Any]]) -> bytes:
    entries = [{"Id": str(number), **message} for number, message in enumerate(messages)]
    return bed.sns.request("PublishBatch", TopicArn=topic, PublishBatchRequestEntries=entries)


def publish_us(
    bed: Testbed, requests: Sequence[bytes], count: int, delivered: Callable[[], int]
) -> float:
    """Repeats the batches, and returns the CPU time per message up to the last delivery."""

    def publish(count: int) -> None:
        expected = delivered() + count
        bed.call_all(islice(cycle(requests), count // BATCH))
        wait(lambda: delivered() >= expected, f"{expected} deliveries")
        if (found := delivered()) != expected:
            raise JobFailed(f"expected {expected} deliveries, but found {found}")

    # The first messages wait for the signing key and for connections.
    publish(len(bed.nodes) * BATCH * max(3, len(requests)))
    return bed.cost(lambda: publish(count)).cpu_us_per(count)


def to_queue(bed: Testbed, name: str, count: int, raw: bool = False, **attributes: str) -> float:
    bed.create_queues(name)
    topic = bed.create_topic(name, **attributes)
    bed.call_all([bed.subscription(name, name, **(RAW if raw else {}))])
    request = publish_batch(bed, topic, [{"Message": body()}] * BATCH)
    return publish_us(bed, [request], bed.scaled(count), lambda: bed.count(name))


def to_http(bed: Testbed, name: str, count: int, raw: bool = False, **attributes: str) -> float:
    topic, sns = bed.create_topic(name, **attributes), bed.sns.boto3
    target = {"Protocol": "http", "Endpoint": f"{Subscriber.url}/{name}"}
    sns.subscribe(TopicArn=topic, Attributes=RAW if raw else {}, **target)
    wait(lambda: topic in Subscriber.tokens, "the confirmation request")
    sns.confirm_subscription(TopicArn=topic, Token=Subscriber.tokens.pop(topic))
    request = publish_batch(bed, topic, [{"Message": body()}] * BATCH)
    return publish_us(bed, [request], bed.scaled(count), lambda: len(Subscriber.notifications))


@cache
def raw_publish(bed: Testbed) -> Baseline:
    return Baseline("a raw publish", to_queue(bed, "raw", 20_000, raw=True), CPU_US)


@cache
def openssl_signature_us(bed: Testbed) -> float:
    report = bed.execute(["openssl", "speed", "-seconds", "1", "-mr", "rsa2048"])
    line = next(line for line in report.splitlines() if line.startswith("+F2:"))
    return 1e6 / float(line.split(":")[3])


def signatures(
    bed: Testbed, name: str, deliver: Callable[..., float], raw_us: float
) -> Iterator[Figure]:
    floor = Baseline("a raw publish and `openssl`", raw_us + openssl_signature_us(bed), CPU_US)
    second = deliver(bed, f"{name}-2", 4000, SignatureVersion="2")
    default = deliver(bed, f"{name}-default", 4000)
    yield Figure(f"{name}, default", default, Baseline("version 2", second, CPU_US), Bar(1.1))
    yield Figure(f"{name}, version 2", second, floor, Bar(1.5))


def publish(bed: Testbed) -> Iterator[Figure]:
    return signatures(bed, "publish", to_queue, raw_publish(bed).value)


def publish_http(bed: Testbed) -> Iterator[Figure]:
    return signatures(bed, "publish-http", to_http, to_http(bed, "raw-http", 4000, raw=True))


def filtered_us(bed: Testbed, name: str, scope: str, matched: int) -> float:
    """Each message is a JSON object of about 1 KiB that matches one of the subscriptions. The
    messages take turns among the first `matched` of them."""
    topic, queues = bed.create_topic(name), [f"{name}-{n}" for n in range(FILTERS)]
    bed.create_queues(*queues)
    for queue in queues:
        attributes = {"FilterPolicyScope": scope, "FilterPolicy": json.dumps({"kind": [queue]})}
        bed.call_all([bed.subscription(name, queue, **attributes, **RAW)])
    bed.settle()
    fields = {f"field{n}": body(36) for n in range(20)}
    messages = [
        {
            "Message": json.dumps({**fields, "kind": queue}),
            "MessageAttributes": {"kind": {"DataType": "String", "StringValue": queue}},
        }
        for queue in islice(cycle(queues[:matched]), FILTERS)
    ]
    requests = [publish_batch(bed, topic, messages[n::BATCH]) for n in range(FILTERS // BATCH)]
    cpu_us = publish_us(bed, requests, bed.scaled(8000), partial(bed.count, *queues[:matched]))
    bed.expect(0, *queues[matched:])
    return cpu_us


def filters(bed: Testbed) -> Iterator[Figure]:
    """Each message matches one subscription, which is either always the same or each in turn."""
    baseline = raw_publish(bed)
    for name, scope in (("body", "MessageBody"), ("attributes", "MessageAttributes")):
        cpu_us = filtered_us(bed, name, scope, matched=1)
        yield Figure(f"filters, {FILTERS} on the {name}", cpu_us, baseline, Bar(2))
    spread = filtered_us(bed, "spread", "MessageBody", matched=FILTERS)
    yield Figure(f"filters, on the body, to {FILTERS} queues", spread, baseline, Bar(2))


def round_trips(queue: str, count: int) -> Conversation:
    """Sends, receives and deletes `count` messages, one at a time."""
    send = request_bytes("SendMessage", {"QueueUrl": url(queue), "MessageBody": body()})
    receive = request_bytes("ReceiveMessage", {"QueueUrl": url(queue), "WaitTimeSeconds": 20})
    for _ in range(count):
        yield send
        if not (handle := RECEIPT_HANDLE.search((yield receive))):
            raise JobFailed(f"a message of {queue} was not delivered")
        delete = {"QueueUrl": url(queue), "ReceiptHandle": handle[1].decode()}
        yield request_bytes("DeleteMessage", delete)


def many_queues(bed: Testbed) -> Iterator[Figure]:
    queues, each = [f"many-{n}" for n in range(MANY_QUEUES)], bed.scaled(50)
    bed.create_queues("one", *queues)
    bed.settle()

    def cpu_us(names: list[str]) -> float:
        wire.converse(bed.ports, [round_trips(name, 2) for name in names])
        cost = bed.cost(lambda: wire.converse(bed.ports, [round_trips(n, each) for n in names]))
        bed.expect(0, *set(names))
        return cost.cpu_us_per(len(names) * each)

    one = Baseline("one queue", cpu_us(["one"] * MANY_QUEUES), CPU_US)
    yield Figure(f"many-queues, {MANY_QUEUES}", cpu_us(queues), one, Bar(1.3))


def fifo_pollers(bed: Testbed) -> Iterator[Figure]:
    def cpu_us(consumers: int) -> float:
        report = bed.bench("fifo", groups=1, batch=BATCH, producers=1, consumers=consumers)
        return float(report["server_cpu_us_per_message"])

    one = Baseline("one poller", cpu_us(1), CPU_US)
    yield Figure("fifo-pollers, 32 on one group", cpu_us(32), one, Bar(1.3))


def tls(bed: Testbed) -> Iterator[Figure]:
    """One client sends one message at a time, each on a new connection."""
    bed.create_queues("tls")
    count, port = bed.scaled(500), bed.ports[0]
    request = bed.sqs.request("SendMessage", QueueUrl=url("tls"), MessageBody=body())
    context = ssl.create_default_context(cafile=bed.directory / "tls/ca.pem")

    def send_plain() -> None:
        with wire.connect(port) as connection:
            wire.exchange(connection, request)

    def send_secure(session: ssl.SSLSession | None) -> ssl.SSLSession | None:
        plain = wire.connect(port)
        with context.wrap_socket(plain, server_hostname="127.0.0.1", session=session) as connection:
            wire.exchange(connection, request)
            if session and not connection.session_reused:
                raise JobFailed("the node did not resume the TLS session")
            return connection.session

    def cpu_us(send: Callable[[], object]) -> float:
        return bed.cost(lambda: [send() for _ in range(count)]).cpu_us_per(count)

    session = send_secure(None)
    plain = Baseline("no TLS", cpu_us(send_plain), CPU_US)
    resumed, full = cpu_us(lambda: send_secure(session)), cpu_us(lambda: send_secure(None))
    bed.expect(3 * count + 1, "tls")
    yield Figure("tls, resumed session", resumed, plain, Bar(2))
    yield Figure("tls, full handshake", full, plain)
