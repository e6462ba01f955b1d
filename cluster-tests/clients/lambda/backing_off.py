"""A handler that changes the visibility timeout of a message, and then fails it.

The body of a message has the queue's URL, the timeout and the kind of failure.
"""

import json
import os
import time

import boto3
from handlers import misbehavior, record_call

SQS = boto3.client("sqs", endpoint_url=os.environ["AWS_ENDPOINT_URL"])


def handler(event, context):
    (record,) = event["Records"]
    if not misbehavior(record):
        return record_call(event, context)
    url, seconds, failure = json.loads(record["body"])
    handle = record["receiptHandle"]
    SQS.change_message_visibility(QueueUrl=url, ReceiptHandle=handle, VisibilityTimeout=seconds)
    record_call(event, context)
    if failure == "raise":
        raise ValueError("the handler failed")
    if failure == "exit":
        os._exit(3)
    if failure == "hang":
        time.sleep(300)
    identifier = record["messageId"] if failure == "reported" else "unknown"
    return {"batchItemFailures": [{"itemIdentifier": identifier}]}
