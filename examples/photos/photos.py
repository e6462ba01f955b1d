"""Generates photos and resizes them with a Lambda handler that runs in four processes.

To run it against a local Squorum node:

    export AWS_ENDPOINT_URL=http://localhost:9324
    export AWS_ACCESS_KEY_ID=anything AWS_SECRET_ACCESS_KEY=anything AWS_DEFAULT_REGION=us-east-1
    python photos.py
"""

import argparse
import os
import subprocess
import sys
import tempfile
import time
import uuid
from pathlib import Path

import boto3
from PIL import Image, ImageDraw

PROCESSES = 4
# An invocation that takes longer than this fails, and its process is replaced.
FUNCTION_TIMEOUT_SECONDS = 5
# A message that has failed is delivered again this long after it was received.
VISIBILITY_TIMEOUT_SECONDS = 10
BATCH = 10
SEND_ATTEMPTS = 5
DEADLINE_SECONDS = 300
COUNTERS = (
    "ApproximateNumberOfMessages",
    "ApproximateNumberOfMessagesNotVisible",
    "ApproximateNumberOfMessagesDelayed",
)


def generate_photos(directory: Path, count: int) -> list[Path]:
    """Generates numbered test images, each with a different background color."""
    (directory / "small").mkdir(parents=True, exist_ok=True)
    photos = []
    for number in range(count):
        color = (number * 37 % 256, number * 91 % 256, number * 153 % 256)
        picture = Image.new("RGB", (1280, 960), color)
        ImageDraw.Draw(picture).text((480, 360), str(number), fill="white", font_size=240)
        photos.append(directory / f"photo-{number:04}.jpg")
        picture.save(photos[-1])
    return photos


def send(sqs, queue_url: str, photos: list[Path]) -> None:
    """Sends one batch. A batch can partially fail, so entries listed in `Failed` are retried."""
    entries = [{"Id": str(n), "MessageBody": str(photo)} for n, photo in enumerate(photos)]
    for attempt in range(SEND_ATTEMPTS):
        time.sleep(attempt)
        response = sqs.send_message_batch(QueueUrl=queue_url, Entries=entries)
        failed = {entry["Id"] for entry in response.get("Failed", [])}
        entries = [entry for entry in entries if entry["Id"] in failed]
        if not entries:
            return
    raise RuntimeError(f"could not send these entries: {entries}")


def is_empty(sqs, queue_url: str) -> bool:
    found = sqs.get_queue_attributes(QueueUrl=queue_url, AttributeNames=COUNTERS)["Attributes"]
    return all(found[name] == "0" for name in COUNTERS)


def create_queue(sqs, name: str) -> str:
    attributes = {"VisibilityTimeout": str(VISIBILITY_TIMEOUT_SECONDS)}
    url = sqs.create_queue(QueueName=name, Attributes=attributes)["QueueUrl"]
    print(f"queue {url}", flush=True)
    return url


def start_function(
    arguments: argparse.Namespace, photos_url: str, thumbnails_url: str
) -> subprocess.Popen:
    """Starts the handler. On AWS, Lambda and an event source mapping would take this role."""
    command = [
        *(arguments.squorum, "function", "run", "--queue", photos_url.rpartition("/")[2]),
        *("--concurrency", str(PROCESSES), "--timeout", str(FUNCTION_TIMEOUT_SECONDS)),
        *("--batch-size", "2"),
        *(("--endpoint-url", arguments.nodes) if arguments.nodes else ()),
        *("--", sys.executable, "-m", "awslambdaric", "handler.handler"),
    ]
    environment = {**os.environ, "THUMBNAILS_QUEUE_URL": thumbnails_url}
    return subprocess.Popen(command, cwd=Path(__file__).parent, env=environment)


def collect(sqs, photos_url: str, thumbnails_url: str, count: int, function) -> set[str]:
    """Receives announcements until every photo is done. A set absorbs any duplicates."""
    thumbnails: set[str] = set()
    deadline = time.monotonic() + DEADLINE_SECONDS
    while len(thumbnails) < count or not is_empty(sqs, photos_url):
        if time.monotonic() > deadline or function.poll() is not None:
            break
        response = sqs.receive_message(
            QueueUrl=thumbnails_url, MaxNumberOfMessages=BATCH, WaitTimeSeconds=1
        )
        for message in response.get("Messages", []):
            thumbnails.add(message["Body"])
            sqs.delete_message(QueueUrl=thumbnails_url, ReceiptHandle=message["ReceiptHandle"])
    return thumbnails


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--photos", type=int, default=40)
    parser.add_argument("--directory", type=Path, help="output directory (default: temporary)")
    parser.add_argument("--keep", action="store_true", help="do not delete the queues on exit")
    parser.add_argument("--nodes", help="comma-separated node URLs (default: AWS_ENDPOINT_URL)")
    parser.add_argument("--squorum", default="squorum", help="path of the squorum binary")
    arguments = parser.parse_args()
    directory = arguments.directory or Path(tempfile.mkdtemp(prefix="photos-"))
    photos = generate_photos(directory.resolve(), arguments.photos)

    sqs = boto3.client("sqs")
    # The example creates new queues for each run. A real application would use permanent queues.
    suffix = uuid.uuid4().hex[:8]
    photos_url = create_queue(sqs, f"photos-{suffix}")
    thumbnails_url = create_queue(sqs, f"thumbnails-{suffix}")
    function = start_function(arguments, photos_url, thumbnails_url)
    try:
        for first in range(0, len(photos), BATCH):
            send(sqs, photos_url, photos[first : first + BATCH])
        print(f"sent {len(photos)}", flush=True)
        resized = len(collect(sqs, photos_url, thumbnails_url, len(photos), function))
    finally:
        function.terminate()
        exit_code = function.wait()
    empty = is_empty(sqs, photos_url)
    if not arguments.keep:
        for url in (photos_url, thumbnails_url):
            sqs.delete_queue(QueueUrl=url)
    print(f"resized {resized} of {len(photos)}, see {directory / 'small'}")
    return 0 if resized == len(photos) and empty and exit_code == 0 else 1


if __name__ == "__main__":
    sys.exit(main())
