"""Places numbered orders for several customers.

If a response is lost, the producer cannot tell whether the order was stored, so it sends the order
again with the same MessageDeduplicationId. A FIFO queue stores the order once and returns the
original message ID. This program simulates a lost response for every third order.

Each order is sent in a separate call. In a batch, an earlier entry can fail while a later one
succeeds, which would reorder a customer's orders.
"""

import argparse
import json

import boto3


def place(sqs, queue_url: str, order: dict) -> str:
    """Sends an order and returns its message ID. SDK retries reuse the same deduplication ID."""
    return sqs.send_message(
        QueueUrl=queue_url,
        MessageBody=json.dumps(order),
        MessageGroupId=order["customer"],
        MessageDeduplicationId=order["id"],
    )["MessageId"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("queue_url")
    parser.add_argument("--run", required=True, help="prefix for the order IDs of this run")
    parser.add_argument("--customers", type=int, required=True)
    parser.add_argument("--orders", type=int, required=True)
    arguments = parser.parse_args()
    sqs = boto3.client("sqs")
    for number in range(arguments.orders):
        for index in range(arguments.customers):
            customer = f"customer-{index}"
            order = {
                "id": f"{arguments.run}-{customer}-{number}",
                "customer": customer,
                "number": number,
                "cents": 100 + number,
            }
            message_id = place(sqs, arguments.queue_url, order)
            print(f"placed {order['id']} {message_id}", flush=True)
            if (number + index) % 3 == 0:
                retry_id = place(sqs, arguments.queue_url, order)
                print(f"placed {order['id']} {retry_id} (retry)", flush=True)
                assert retry_id == message_id, "the queue did not deduplicate the order"


if __name__ == "__main__":
    main()
