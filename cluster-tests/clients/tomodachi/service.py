"""`tomodachi run service.py` makes topics and queues whose names begin with NAME, publishes to them,
and writes what its handlers get to the file NOTES."""

import os
from pathlib import Path

import tomodachi

NAME, ENDPOINT = os.environ["NAME"], os.environ["AWS_ENDPOINT_URL"]
urls = tomodachi.Options.AWSEndpointURLs(sns=ENDPOINT, sqs=ENDPOINT, sts=ENDPOINT)


def note(line: str) -> None:
    with Path(os.environ["NOTES"]).open("a") as notes:
        print(line, file=notes)


class Service(tomodachi.Service):
    name = "colours"
    options = tomodachi.Options(aws_endpoint_urls=urls)

    @tomodachi.aws_sns_sqs(NAME, queue_name=f"{NAME}-all")
    async def every(self, data: str) -> None:
        note(f"all-{data}")

    @tomodachi.aws_sns_sqs(NAME, queue_name=f"{NAME}-blue", filter_policy={"colour": ["blue"]})
    async def blue(self, data: str) -> None:
        note(f"only-{data}")

    @tomodachi.aws_sns_sqs(f"{NAME}-fifo", queue_name=f"{NAME}.fifo", fifo=True)
    async def ordered(self, data: str) -> None:
        note(f"fifo-{data}")

    async def _started_service(self) -> None:
        for colour in ("red", "blue"):
            await tomodachi.aws_sns_sqs_publish(
                self, colour, topic=NAME, message_attributes={"colour": colour}
            )
            await tomodachi.aws_sns_sqs_publish(self, colour, topic=f"{NAME}-fifo", group_id="g")
        print("published", flush=True)
