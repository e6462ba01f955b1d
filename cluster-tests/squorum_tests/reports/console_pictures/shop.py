"""Creates the queues, topics and problems of an imaginary online shop."""

import json
import random
from dataclasses import dataclass

from squorum_tests.browser.scene import CONTROL, return_messages
from squorum_tests.programs.web_endpoint import Response, Route
from squorum_tests.sqs import client
from squorum_tests.sqs.mapping import Mapping, lambda_at
from squorum_tests.sqs.topic import Topic
from squorum_tests.sqs.web_subscriber import WebSubscriber, immediate_retries

PREFIX = f"{client.REGION}:{client.ACCOUNT}"
QUIET_QUEUES = (
    "account-exports",
    "cart-reminders",
    "catalog-imports",
    "fraud-reviews",
    "gift-cards",
    "price-updates",
    "refunds",
    "returns",
    "sms-alerts",
)
# The errors of the consumer of `orders`, and the number of dead letters that each one causes.
FAILURES = {
    "OperationalError: connection to db-1.internal:5432 failed: Connection refused": 212,
    "ValidationError: shipping_address.postcode is required": 37,
    "PaymentDeclined: the card has expired": 9,
    "": 4,
}
CONTROLS = {
    "catalog-imports": {"paused": "true"},
    "emails": {"max-rate": "14/s burst=14"},
    "invoices": {"retry-delay": "min=2s max=1m", "max-in-flight": "20"},
}


@dataclass(frozen=True)
class Flow:
    """The messages per second that arrive on average, and that the consumers can handle."""

    queue: str
    sent: float
    capacity: int


FLOWS = (
    Flow("orders", 24, 29),
    Flow("search-indexing", 9, 18),
    Flow("emails", 9, 10),
    Flow("inventory-sync", 5, 7),
    Flow("shipping-labels", 2, 4),
)


def arn_of(queue: str) -> str:
    return f"arn:aws:sqs:{PREFIX}:{queue}"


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

    def open(self, webhook: Route) -> None:
        for queue in (*QUIET_QUEUES, "payments", "thumbnails", "warehouse-dlq"):
            self.create(queue)
        for queue in ("orders", "invoices"):
            self.create(f"{queue}-dlq")
            policy = {"deadLetterTargetArn": arn_of(f"{queue}-dlq"), "maxReceiveCount": 3}
            self.create(queue, RedrivePolicy=json.dumps(policy))
        for flow in FLOWS:
            self.create(flow.queue)
        self.create("ledger.fifo", FifoQueue="true", ContentBasedDeduplication="true")
        self._add_dead_letters()
        self._add_topics(webhook)
        functions = lambda_at(self.endpoint)
        Mapping(functions, arn_of("invoices"), "create-invoice", BatchSize=1)
        Mapping(functions, arn_of("thumbnails"), "resize")
        for queue, controls in CONTROLS.items():
            tags = {CONTROL + name: value for name, value in controls.items()}
            self.sqs.tag_queue(QueueUrl=self.url(queue), Tags=tags)
        for number in range(40):
            body = json.dumps({"file": f"catalog-{number}.csv"})
            self.sqs.send_message(QueueUrl=self.url("catalog-imports"), MessageBody=body)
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
        kind = {"type": {"DataType": "String", "StringValue": "order.placed"}}
        for error, total in FAILURES.items():
            for _ in range(total):
                self.sns.publish(TopicArn=topic, Message=order(self.chance), MessageAttributes=kind)
            while messages := self.receive("orders", WaitTimeSeconds=1):
                return_messages(self.sqs, self.url("orders"), messages, error)

    def _add_topics(self, webhook: Route) -> None:
        topic = Topic(self.sns, "order-events")
        self._subscribe(topic.arn, "invoices", RawMessageDelivery="true")
        self._subscribe(topic.arn, "search-indexing", RawMessageDelivery="true")
        self._subscribe(topic.arn, "refunds", FilterPolicy='{"type":["order.cancelled"]}')
        warehouse = WebSubscriber(
            topic,
            webhook,
            FilterPolicy={"total": [{"numeric": [">", 220]}]},
            FilterPolicyScope="MessageBody",
            DeliveryPolicy=immediate_retries(2),
            RedrivePolicy={"deadLetterTargetArn": arn_of("warehouse-dlq")},
        )
        warehouse.confirm().answer(Response(502, "upstream connect error"))

    def publish_orders(self, total: int) -> None:
        entries = [{"Id": str(n), "Message": order(self.chance)} for n in range(total)]
        topic = f"arn:aws:sns:{PREFIX}:order-events"
        self.sns.publish_batch(TopicArn=topic, PublishBatchRequestEntries=entries)

    def _subscribe(self, topic: str, queue: str, **attributes: str) -> None:
        endpoint = arn_of(queue)
        self.sns.subscribe(TopicArn=topic, Protocol="sqs", Endpoint=endpoint, Attributes=attributes)
