"""Builds signed requests for the AWS APIs, and makes single calls that are not measured."""

import base64
import json
import random
from typing import Any
from urllib.parse import urlencode

from botocore.serialize import create_serializer  # type: ignore[import-untyped]

from squorum_tests.nodes.node import Node
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT, AccessKey
from squorum_tests.sqs.client import ACCOUNT, REGION
from squorum_tests.sqs.signatures import Request, Signer

BODY_BYTES = 1024
BATCH = 10


class Api:
    """One service at one node."""

    def __init__(
        self, service: str, node: Node, region: str = REGION, key: AccessKey = ROOT
    ) -> None:
        self.boto3: Any = client.unchecked(service, node.endpoint, key, region)
        self._model = self.boto3.meta.service_model
        self._serializer = create_serializer(self._model.protocol, include_validation=False)
        self._signer = Signer(key, service, region)
        self._host = f"{node.place.host}:{node.port}"

    def parameters(self, action: str) -> set[str]:
        shape = self._model.operation_model(action).input_shape
        return set(shape.members if shape else ())

    def request(self, action: str, /, **parameters: Any) -> bytes:
        made = self._serializer.serialize_to_request(
            parameters, self._model.operation_model(action)
        )
        body = urlencode(made["body"]).encode() if isinstance(made["body"], dict) else made["body"]
        query = tuple(
            (name, str(value))
            for name, values in (made["query_string"] or {}).items()
            for value in (values if isinstance(values, list) else [values])
        )
        headers = {name.lower(): value for name, value in made["headers"].items()}
        request = Request(made["method"], self._host, made["url_path"], query, headers, body)
        return encode(self._signer.sign(request))


def encode(request: Request) -> bytes:
    headers = {"host": request.host, **request.headers, "content-length": len(request.body)}
    lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
    return f"{request.method} {request.target} HTTP/1.1\r\n{lines}\r\n".encode() + request.body


def arn(service: str, name: str) -> str:
    return f"arn:aws:{service}:{'' if service == 'iam' else REGION}:{ACCOUNT}:{name}"


def url(queue: str) -> str:
    return f"http://localhost/{ACCOUNT}/{queue}"


def body(size: int = BODY_BYTES) -> str:
    """Returns random text, so that compression gains little even across messages."""
    return base64.b64encode(random.randbytes(size)).decode()[:size]


def redrive_policy(dead_letters: str) -> str:
    return json.dumps({"deadLetterTargetArn": arn("sqs", dead_letters), "maxReceiveCount": 1})
