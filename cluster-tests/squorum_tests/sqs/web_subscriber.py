"""A web service that subscribes to a topic, and the delivery policies that tests give it."""

import base64
import hashlib
import itertools
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path
from urllib.parse import urlsplit

from squorum_tests.programs.web_endpoint import Handler, Raw, Request, Response, Route
from squorum_tests.sqs.client import ACCOUNT, REGION
from squorum_tests.sqs.queue import Queue
from squorum_tests.sqs.topic import Subscription, Topic, follow, texts

TYPE_HEADER = "x-amz-sns-message-type"
NOTIFICATION = "Notification"
CONFIRMATION = "SubscriptionConfirmation"
UNSUBSCRIBED = "UnsubscribeConfirmation"
DEAD_LETTER_POLLS = 3


class WebSubscriber:
    """A pending subscription of a route. `url` replaces the route's URL as the endpoint."""

    def __init__(self, topic: Topic, route: Route, url: str | None = None, **attributes: object):
        self.topic, self.route = topic, route
        self.url = url or route.url
        self.subscription = subscribe(topic, self.url, **attributes)

    def requests(self, kind: str = NOTIFICATION) -> list[Request]:
        return [it for it in list(self.route.requests) if it.headers[TYPE_HEADER] == kind]

    def wait_for(self, count: int, kind: str = NOTIFICATION, seconds: float = 60) -> list[Request]:
        self.route.wait_until(lambda: len(self.requests(kind)) >= count, seconds)
        return self.requests(kind)

    def messages(self, count: int) -> list[str]:
        """Waits for `count` envelopes, and returns the sorted messages of all that have arrived."""
        return sorted(request.json()["Message"] for request in self.wait_for(count))

    def confirm(self) -> "WebSubscriber":
        status, text = follow(self.wait_for(1, CONFIRMATION)[-1].json()["SubscribeURL"])
        assert status == 200, text
        return self

    def answer(self, *answers: Response | Raw) -> None:
        """Gives these answers to the next notifications, and then repeats the last one."""
        handler = in_turn(*answers)
        self.route.handler = lambda it: (
            handler(it) if it.headers[TYPE_HEADER] == NOTIFICATION else None
        )


def in_turn(*answers: Response | Raw) -> Handler:
    remaining = itertools.chain(answers, itertools.repeat(answers[-1]))
    return lambda _request: next(remaining)


def subscribe(topic: Topic, endpoint: str, **attributes: object) -> Subscription:
    """Subscribes a URL or a function's ARN with the matching protocol."""
    response = topic.sns.subscribe(
        TopicArn=topic.arn,
        Protocol="lambda" if endpoint.startswith("arn:") else endpoint.partition(":")[0],
        Endpoint=endpoint,
        Attributes=texts(attributes),
        ReturnSubscriptionArn=True,
    )
    return Subscription(topic.sns, response["SubscriptionArn"])


def with_masked_path(url: str) -> str:
    """Returns a URL as Squorum shows it. The URL must end with its path."""
    path = urlsplit(url).path
    return f"{url.removesuffix(path)}/****{hashlib.sha256(path.encode()).hexdigest()[:4]}"


def function_arn(name: str, account: str = ACCOUNT) -> str:
    return f"arn:aws:lambda:{REGION}:{account}:function:{name}"


def retries(count: int, delay: int = 1, **more: object) -> dict:
    """A subscription's delivery policy with the same delay before each retry."""
    retry = {"numRetries": count, "minDelayTarget": delay, "maxDelayTarget": delay}
    return {"healthyRetryPolicy": retry | more}


def immediate_retries(count: int) -> dict:
    return retries(count, numNoDelayRetries=count)


def redrive_to(queue: Queue) -> dict:
    return {"deadLetterTargetArn": queue.arn}


def dead_letter(queue: Queue) -> dict:
    for _ in range(DEAD_LETTER_POLLS):
        if messages := queue.receive(maximum=1, wait=20, VisibilityTimeout=3600):
            return messages[0]
    raise AssertionError(f"no dead letter arrived in {queue.name}")


def gaps(requests: Sequence[Request]) -> list[float]:
    """Returns the seconds between consecutive requests."""
    return [later.time - earlier.time for earlier, later in itertools.pairwise(requests)]


def is_signed(document: dict, fields: str, digest: str, url_field: str = "SigningCertURL") -> bool:
    """Returns whether OpenSSL accepts the document's signature over exactly these fields."""
    status, certificate = follow(document[url_field])
    assert status == 200, certificate
    text = "".join(f"{name}\n{document[name]}\n" for name in fields.split())
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "certificate").write_text(certificate)
        Path(directory, "signature").write_bytes(base64.b64decode(document["Signature"]))
        Path(directory, "text").write_bytes(text.encode())
        command = ["openssl", "pkeyutl", "-verify", "-rawin", "-digest", digest, "-in", "text"]
        command += ["-certin", "-inkey", "certificate", "-sigfile", "signature"]
        done = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=60)
    assert done.stdout.startswith("Signature Verif"), done.stderr
    return done.returncode == 0
