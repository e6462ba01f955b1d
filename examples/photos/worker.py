"""Resizes photos from a queue until it receives SIGTERM.

Any number of workers can share one queue. A worker deletes a message only after it has written the
thumbnail. If the worker crashes before then, the message becomes visible again when its visibility
timeout expires, and another worker processes it.
"""

import argparse
import logging
import os
import signal
import sys
import threading
import time
from pathlib import Path

import boto3
from PIL import Image

# An idle worker takes up to this long to shut down. In production, use the maximum of 20 seconds
# to reduce the number of requests.
WAIT_SECONDS = 2
THUMBNAIL_PIXELS = (160, 160)

log = logging.getLogger("worker")


def resize(photo: Path) -> None:
    """Writes the thumbnail for a photo.

    A message can be delivered more than once, so this function is idempotent. It writes to a
    temporary file and then renames the file, so that readers never see a partial thumbnail.
    """
    thumbnail = photo.parent / "small" / photo.name
    unfinished = thumbnail.with_suffix(f".{os.getpid()}")
    with Image.open(photo) as picture:
        picture.thumbnail(THUMBNAIL_PIXELS)
        picture.save(unfinished, format="JPEG")
    unfinished.replace(thumbnail)


def work(queue_url: str, stopping: threading.Event) -> None:
    sqs = boto3.client("sqs")
    while not stopping.is_set():
        started = time.monotonic()
        # Receive one message at a time, so that the rest remain available to idle workers.
        response = sqs.receive_message(
            QueueUrl=queue_url, MaxNumberOfMessages=1, WaitTimeSeconds=WAIT_SECONDS
        )
        for message in response.get("Messages", []):
            waited = time.monotonic() - started
            photo = Path(message["Body"])
            log.info("received %s %s after %.3f s", message["MessageId"], photo.name, waited)
            resize(photo)
            sqs.delete_message(QueueUrl=queue_url, ReceiptHandle=message["ReceiptHandle"])
            log.info("deleted %s %s", message["MessageId"], photo.name)
    log.info("stopped")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("queue_url")
    arguments = parser.parse_args()
    # The handler only sets a flag, so the worker finishes its current message before it exits.
    stopping = threading.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda *_: stopping.set())
    line = "%(asctime)s.%(msecs)03d worker %(process)d %(message)s"
    logging.basicConfig(format=line, datefmt="%Y-%m-%dT%H:%M:%S", stream=sys.stdout)
    log.setLevel(logging.INFO)
    work(arguments.queue_url, stopping)


if __name__ == "__main__":
    main()
