"""Requests signed by hand (AWS Signature Version 4), so that tests can change what no SDK would."""

import datetime
import hashlib
import hmac
import http.client
import json
from dataclasses import dataclass, field, replace
from urllib.parse import quote, urlencode

from squorum_tests.nodes.node import Node
from squorum_tests.sqs.access_keys import AccessKey
from squorum_tests.sqs.client import REGION
from squorum_tests.sqs.raw_http import Answer

ALGORITHM = "AWS4-HMAC-SHA256"
TIMEOUT_SECONDS = 30.0


@dataclass(frozen=True)
class Request:
    """`host` has the port, as the header has it."""

    method: str
    host: str
    path: str = "/"
    query: tuple[tuple[str, str], ...] = ()
    headers: dict[str, str] = field(default_factory=dict)
    body: bytes = b""

    def having(self, **headers: str) -> "Request":
        """With more headers, or others; underscores become dashes."""
        named = {name.replace("_", "-"): value for name, value in headers.items()}
        return replace(self, headers={**self.headers, **named})

    def without(self, header: str) -> "Request":
        return replace(self, headers={k: v for k, v in self.headers.items() if k != header})

    @property
    def target(self) -> str:
        return f"{self.path}?{encoded(self.query)}" if self.query else self.path

    def send(self, from_address: str = "") -> Answer:
        """From any address of the loopback, if the node is there."""
        host, port = self.host.split(":")
        source = (from_address, 0) if from_address else None
        connection = http.client.HTTPConnection(host, int(port), TIMEOUT_SECONDS, source)
        try:
            skipped = {"skip_host": True, "skip_accept_encoding": True}
            connection.putrequest(self.method, self.target, **skipped)
            for name, value in {"host": self.host, **self.headers}.items():
                connection.putheader(name, value)
            connection.putheader("content-length", str(len(self.body)))
            connection.endheaders(self.body)
            answer = connection.getresponse()
            headers = {name.lower(): value for name, value in answer.getheaders()}
            return Answer(answer.status, headers, answer.read())
        finally:
            connection.close()


@dataclass(frozen=True)
class Signer:
    """`age` makes signatures of the past."""

    key: AccessKey
    service: str = "sqs"
    region: str = REGION
    age: datetime.timedelta = datetime.timedelta()

    def sign(self, request: Request) -> Request:
        """By headers. All that the request has are signed."""
        moment = self._moment()
        request = request.having(x_amz_date=moment)
        if self.key.token is not None:
            request = request.having(x_amz_security_token=self.key.token)
        signed = ";".join(sorted({"host", *request.headers}))
        signature = self._signature(request, signed, moment)
        parts = (
            f"Credential={self.key.id}/{self._scope(moment)}",
            f"SignedHeaders={signed}",
            f"Signature={signature}",
        )
        return request.having(authorization=f"{ALGORITHM} {', '.join(parts)}")

    def presign(self, request: Request, expires_seconds: int | None = 600) -> Request:
        """By parameters of the query; the host is the one header that is signed."""
        moment = self._moment()
        parameters = {
            "X-Amz-Algorithm": ALGORITHM,
            "X-Amz-Credential": f"{self.key.id}/{self._scope(moment)}",
            "X-Amz-Date": moment,
            "X-Amz-SignedHeaders": "host",
        }
        if expires_seconds is not None:
            parameters["X-Amz-Expires"] = str(expires_seconds)
        if self.key.token is not None:
            parameters["X-Amz-Security-Token"] = self.key.token
        request = replace(request, query=(*request.query, *parameters.items()))
        signature = self._signature(request, "host", moment)
        return replace(request, query=(*request.query, ("X-Amz-Signature", signature)))

    def _moment(self) -> str:
        return (datetime.datetime.now(datetime.UTC) - self.age).strftime("%Y%m%dT%H%M%SZ")

    def _scope(self, moment: str) -> str:
        return f"{moment[:8]}/{self.region}/{self.service}/aws4_request"

    def _signature(self, request: Request, signed: str, moment: str) -> str:
        headers = {"host": request.host, **request.headers}
        canonical = "\n".join(
            (
                request.method,
                quote(request.path, safe="/-_.~"),
                encoded(sorted(request.query)),
                *(f"{name}:{' '.join(headers[name].split())}" for name in signed.split(";")),
                "",
                signed,
                hashlib.sha256(request.body).hexdigest(),
            )
        )
        digest = hashlib.sha256(canonical.encode()).hexdigest()
        key = f"AWS4{self.key.secret}".encode()
        for part in (moment[:8], self.region, self.service, "aws4_request"):
            key = hmac.digest(key, part.encode(), "sha256")
        text = "\n".join((ALGORITHM, moment, self._scope(moment), digest))
        return hmac.new(key, text.encode(), "sha256").hexdigest()


def admin_request(node: Node, path: str, body: object = None, /, **query: str) -> Request:
    """Returns an unsigned request to the admin port. It is a POST of JSON if it has a body."""
    request = Request("GET", f"{node.place.host}:{node.admin_port}", path, tuple(query.items()))
    if body is None:
        return request
    request = replace(request, method="POST", body=json.dumps(body).encode())
    return request.having(content_type="application/json")


def call_admin(
    key: AccessKey, node: Node, path: str, body: object = None, /, **query: str
) -> Answer:
    return Signer(key, service="squorum").sign(admin_request(node, path, body, **query)).send()


def encoded(parameters) -> str:
    return urlencode(parameters, quote_via=quote, safe="-_.~")
