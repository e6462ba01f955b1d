"""Plays the shop's producers and consumers, including those that fail."""

import math
import time

from squorum_tests.reports.console_pictures.shop import FLOWS, Flow, Shop, order

BATCH = 10


def run(shop: Shop, seconds: range) -> None:
    start = time.monotonic() - seconds.start
    for second in seconds:
        for index, flow in enumerate(FLOWS):
            wave = 0.3 * math.sin(second / 23 + index / 2) + 0.15 * math.sin(second / 9 + index)
            consume(shop, flow)
            produce(shop, flow, round(flow.sent * (1 + wave + shop.chance.uniform(-0.2, 0.2))))
        shop.publish_orders(round(5 + 2 * math.sin(second / 31) + shop.chance.uniform(-1, 1)))
        # The consumer of this queue never manages to delete its message.
        shop.receive("payments", VisibilityTimeout=8)
        for message in shop.receive("ledger.fifo", 1, VisibilityTimeout=75):
            if message["Attributes"]["MessageGroupId"] != "customer-4711":
                shop.sqs.delete_message(
                    QueueUrl=shop.url("ledger.fifo"), ReceiptHandle=message["ReceiptHandle"]
                )
        time.sleep(max(0.0, start + second + 1 - time.monotonic()))


def batches(total: int) -> list[int]:
    return [min(BATCH, total - done) for done in range(0, total, BATCH)]


def produce(shop: Shop, flow: Flow, total: int) -> None:
    for size in batches(total):
        entries = [{"Id": str(n), "MessageBody": order(shop.chance)} for n in range(size)]
        shop.sqs.send_message_batch(QueueUrl=shop.url(flow.queue), Entries=entries)


def consume(shop: Shop, flow: Flow) -> None:
    """Deletes the messages of the previous second, so that some are always in flight."""
    for messages in shop.in_flight.pop(flow.queue, []):
        entries = [
            {"Id": str(n), "ReceiptHandle": message["ReceiptHandle"]}
            for n, message in enumerate(messages)
        ]
        shop.sqs.delete_message_batch(QueueUrl=shop.url(flow.queue), Entries=entries)
    received = [shop.receive(flow.queue, size) for size in batches(flow.capacity)]
    shop.in_flight[flow.queue] = [messages for messages in received if messages]
