"""A Lambda handler that resizes photos and announces each thumbnail on a second queue.

It contains nothing that is specific to Squorum, so it also runs on AWS Lambda.
"""

import os
from datetime import datetime
from pathlib import Path

import boto3
from PIL import Image

THUMBNAIL_PIXELS = (160, 160)
THUMBNAILS_QUEUE_URL = os.environ["THUMBNAILS_QUEUE_URL"]

# Code outside the handler runs once per process, so all invocations share this client.
sqs = boto3.client("sqs")


def handler(event: dict, _context: object) -> dict:
    """Processes a batch. Only the messages that it reports as failed are delivered again."""
    failures = []
    for record in event["Records"]:
        photo = Path(record["body"])
        log(f"started {photo.name}")
        try:
            thumbnail = resize(photo)
            sqs.send_message(QueueUrl=THUMBNAILS_QUEUE_URL, MessageBody=str(thumbnail))
        except Exception as error:
            log(f"failed {photo.name}: {error}")
            failures.append({"itemIdentifier": record["messageId"]})
        else:
            log(f"finished {photo.name}")
    return {"batchItemFailures": failures}


def resize(photo: Path) -> Path:
    """Writes the thumbnail for a photo, and returns its path.

    A message can be delivered more than once, so this function is idempotent. It writes to a
    temporary file and then renames the file, so that readers never see a partial thumbnail.
    """
    thumbnail = photo.parent / "small" / photo.name
    unfinished = thumbnail.with_suffix(f".{os.getpid()}")
    with Image.open(photo) as picture:
        picture.thumbnail(THUMBNAIL_PIXELS)
        picture.save(unfinished, format="JPEG")
    return unfinished.replace(thumbnail)


def log(text: str) -> None:
    now = datetime.now().isoformat(timespec="milliseconds")
    # A single write keeps the lines of different processes apart.
    print(f"{now} handler {os.getpid()} {text}\n", end="")
