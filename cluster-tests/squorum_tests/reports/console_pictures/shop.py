"""Creates the queues, topics and problems of an imaginary online shop."""

import json
import random
from dataclasses import dataclass

from squorum_tests.sqs import client

PREFIX = f"{client.REGION}:{client.ACCOUNT}"
QUIET_QUEUES = (
    "account-exports",
    "cart-reminders",
    "catalog-imports",
    "fraud-reviews",
    "gift-cards",
    "invoices",
    "price-updates",
    "refunds",
    "returns",
    "sms-alerts",
)


@dataclass(frozen=True)
class Flow:
    """The messages per second that arrive on average, and that the consumers can handle."""

    queue: str
    sent: float
    capacity: int


FLOWS = (
    Flow("orders", 24, 29),
    Flow("search-indexing", 14, 17),
    Flow("emails", 9, 10),
    Flow("inventory-sync", 5, 7),
    Flow("shipping-labels", 2, 4),
)


def order(chance: random.Random) -> str:
    items = [
        {"sku": f"SKU-{chance.randrange(1000, 9999)}", "quantity": chance.randint(1, 3)}
        for _ in range(chance.randint(1, 2))
    ]
    document = {
        "order_id": 3544790567247868102 + chance.randrange(10**9),
        "total": round(chance.uniform(9, 240), 2),
        "currency": chance.choice(("EUR", "USD", "GBP")),
        "express": chance.random() < 0.3,
        "items": items,
    }
    return json.dumps(document)


class Shop:
    def __init__(self, endpoint: str):
        self.sqs = client.make(endpoint, None)
        self.sns = client.make(endpoint, None, service="sns")
        self.endpoint = endpoint
        self.chance = random.Random(7)
        # The batches that each queue's consumers are working on.
        self.in_flight: dict[str, list[list[dict]]] = {}

    def url(self, queue: str) -> str:
        return f"{self.endpoint}/{client.ACCOUNT}/{queue}"

    def create(self, queue: str, **attributes: str) -> None:
        tags = {"team": "checkout", "environment": "production"}
        self.sqs.create_queue(QueueName=queue, Attributes=attributes, tags=tags)

    def receive(self, queue: str, limit: int = 10, **options: int) -> list[dict]:
        reply = self.sqs.receive_message(
            QueueUrl=self.url(queue), MaxNumberOfMessages=limit, AttributeNames=["All"], **options
        )
        return reply.get("Messages", [])

    def open(self) -> None:
        for queue in (*QUIET_QUEUES, "orders-dlq", "payments", "thumbnails"):
            self.create(queue)
        policy = {"deadLetterTargetArn": f"arn:aws:sqs:{PREFIX}:orders-dlq", "maxReceiveCount": 3}
        for flow in FLOWS:
            redrive = {"RedrivePolicy": json.dumps(policy)} if flow.queue == "orders" else {}
            self.create(flow.queue, **redrive)
        self.create("ledger.fifo", FifoQueue="true", ContentBasedDeduplication="true")
        self._add_dead_letters()
        self._add_topics()
        self.sqs.send_message(QueueUrl=self.url("payments"), MessageBody=order(self.chance))
        for number in range(24):
            self.sqs.send_message(
                QueueUrl=self.url("ledger.fifo"),
                MessageBody=order(self.chance),
                MessageGroupId="customer-4711" if number < 18 else f"customer-{number}",
            )

    def _add_dead_letters(self) -> None:
        topic = self.sns.create_topic(Name="checkout-events")["TopicArn"]
        self._subscribe(topic, "orders")
        for _ in range(14):
            kind = {"type": {"DataType": "String", "StringValue": "order.placed"}}
            self.sns.publish(TopicArn=topic, Message=order(self.chance), MessageAttributes=kind)
        for _ in range(40):
            self.receive("orders", VisibilityTimeout=0)

    def _add_topics(self) -> None:
        topic = self.sns.create_topic(Name="order-events")["TopicArn"]
        self._subscribe(topic, "search-indexing", RawMessageDelivery="true")
        self._subscribe(topic, "emails", FilterPolicy='{"type":["order.placed","order.shipped"]}')
        self._subscribe(topic, "refunds", FilterPolicy='{"type":["order.cancelled"]}')
        large = '{"total":[{"numeric":[">",200]}]}'
        self._subscribe(topic, "fraud-reviews", FilterPolicy=large, FilterPolicyScope="MessageBody")

    def _subscribe(self, topic: str, queue: str, **attributes: str) -> None:
        endpoint = f"arn:aws:sqs:{PREFIX}:{queue}"
        self.sns.subscribe(TopicArn=topic, Protocol="sqs", Endpoint=endpoint, Attributes=attributes)
