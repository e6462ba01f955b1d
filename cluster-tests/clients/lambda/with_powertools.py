"""A handler that reports partial failures with the batch processor of Powertools for AWS Lambda."""

from aws_lambda_powertools.utilities.batch import (
    BatchProcessor,
    EventType,
    SqsFifoPartialProcessor,
    process_partial_response,
)
from handlers import misbehavior, record_call

STANDARD = BatchProcessor(EventType.SQS)
FIFO = SqsFifoPartialProcessor()


def process(record) -> None:
    if misbehavior(record.raw_event) == "raise":
        raise ValueError("the record failed")
    print(f"processed {record.body}")


def handler(event, context):
    record_call(event, context)
    processor = FIFO if event["Records"][0]["eventSourceARN"].endswith(".fifo") else STANDARD
    return process_partial_response(event, process, processor, context)
