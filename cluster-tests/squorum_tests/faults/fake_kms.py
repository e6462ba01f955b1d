"""A KMS on loopback that fails in the ways that a test asks for."""

import base64
import json
import os
import re
import time
from dataclasses import dataclass
from typing import Any

from squorum_tests.machines.http_server import QuietHandler, serving
from squorum_tests.nodes.node import Node

HANG = "hang"
HANG_SECONDS = 5.0
STATUSES = {"TooManyRequestsException": 429, "KMSInternalException": 500, "Teapot": 418}
KEY_FAULTS = ("DisabledException", "AccessDeniedException")
TRANSIENT_FAULTS = (
    "ExpiredTokenException",
    "LimitExceededException",
    "TooManyRequestsException",
    "ThrottlingException",
    "KMSInternalException",
    "Teapot",
)


def arn_of(key: str, region: str = "us-east-1") -> str:
    return key if key.startswith("arn:") else f"arn:aws:kms:{region}:000000000000:key/{key}"


@dataclass(frozen=True)
class Call:
    action: str
    key: str
    access_key_id: str
    region: str


class FakeKms:
    """Every key id exists. Use it as a context manager."""

    def __init__(self) -> None:
        self.aliases: dict[str, str] = {}
        # Error codes, or HANG, by key id, action, access key id, or "*" for every call.
        self.faults: dict[str, str] = {}
        self.calls: list[Call] = []
        self._data_keys: dict[str, tuple[str, str]] = {}

    def __enter__(self) -> "FakeKms":
        respond = self.respond

        class Handler(QuietHandler):
            def do_POST(self) -> None:
                # The body is empty if the node was killed in the middle of its request.
                if text := self.rfile.read(int(self.headers["Content-Length"])):
                    action = self.headers["X-Amz-Target"].removeprefix("TrentService.")
                    status, body = respond(action, json.loads(text), self.headers["Authorization"])
                    self.reply(status, [], json.dumps(body).encode())

        self._server = serving(Handler)
        self.endpoint = f"http://127.0.0.1:{self._server.__enter__()}"
        return self

    def __exit__(self, *_failure: object) -> None:
        self._server.__exit__(None, None, None)

    def configure(self, node: Node, key: str = "master") -> Node:
        """Makes the node use this KMS from its next start on."""
        node.environment |= {
            "SQUORUM_KMS_ENDPOINT": self.endpoint,
            "SQUORUM_KMS_KEY": key,
            "AWS_ACCESS_KEY_ID": "node",
            "AWS_SECRET_ACCESS_KEY": "secret",
            "AWS_EC2_METADATA_DISABLED": "true",
        }
        return node

    def respond(self, action: str, request: dict[str, Any], authorization: str) -> tuple[int, Any]:
        if action == "GenerateDataKey":
            key = self.aliases.get(request["KeyId"], request["KeyId"])
            blob, plaintext = (base64.b64encode(os.urandom(32)).decode() for _ in range(2))
            self._data_keys[blob] = (key, plaintext)
        else:
            blob = request["CiphertextBlob"]
            key, plaintext = self._data_keys[blob]
        scope = re.search(r"Credential=([^/]+)/\d+/([^/]+)/kms/", authorization)
        assert scope is not None, authorization
        self.calls.append(Call(action, key, scope[1], scope[2]))
        faults = (self.faults.get(name) for name in ("*", key, action, scope[1]))
        fault = next(filter(None, faults), None)
        if fault == HANG:
            time.sleep(HANG_SECONDS)
        if fault is not None:
            return STATUSES.get(fault, 400), {"__type": fault, "message": f"{fault} for {key}"}
        return 200, {"KeyId": arn_of(key), "CiphertextBlob": blob, "Plaintext": plaintext}
