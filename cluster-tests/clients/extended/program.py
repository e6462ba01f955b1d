"""Sends messages through AWS's extended client, which stores their bodies in S3, and deletes them.

The argument is the URL of a queue. AWS_ENDPOINT_URL_S3 names the S3 service.
"""

import json
import sys

import boto3
import sqs_extended_client  # noqa: F401 (importing the library extends boto3's SQS client)

BUCKET, MESSAGES = "payloads", 60

url = sys.argv[1]
s3, sqs = boto3.client("s3"), boto3.client("sqs")
s3.create_bucket(Bucket=BUCKET)
sqs.large_payload_support = BUCKET
sqs.always_through_s3 = True
sqs.delete_payload_from_s3 = True

for number in range(MESSAGES):
    sqs.send_message(QueueUrl=url, MessageBody=str(number))
stored = s3.list_objects_v2(Bucket=BUCKET)["KeyCount"]

bodies = []
while len(bodies) < MESSAGES:
    received = sqs.receive_message(QueueUrl=url, MaxNumberOfMessages=10, WaitTimeSeconds=5)
    first, *others = received["Messages"]
    bodies += [int(message["Body"]) for message in (first, *others)]
    handle = first["ReceiptHandle"]
    sqs.change_message_visibility(QueueUrl=url, ReceiptHandle=handle, VisibilityTimeout=60)
    sqs.delete_message(QueueUrl=url, ReceiptHandle=handle)
    if others:
        entries = [{"Id": it["Body"], "ReceiptHandle": it["ReceiptHandle"]} for it in others]
        deleted = sqs.delete_message_batch(QueueUrl=url, Entries=entries)
        assert not deleted.get("Failed"), deleted

left = s3.list_objects_v2(Bucket=BUCKET)["KeyCount"]
print(json.dumps({"stored": stored, "bodies": sorted(bodies), "left": left}))
