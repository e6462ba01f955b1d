"""How object storage services differ, according to their documentation and to public reports.

The statuses and error codes are those of the services. The messages are not.
"""

from dataclasses import dataclass, field
from typing import Literal
from xml.sax.saxutils import escape

# A body that is cut off or stalled ends in its middle.
Delivery = Literal["complete", "unanswered", "stalled", "cut off", "cut off without a length"]


@dataclass(frozen=True)
class Response:
    status: int
    body: bytes = b""
    headers: dict[str, str] = field(default_factory=dict)
    delivery: Delivery = "complete"


def error(
    status: int, code: str, message: str = "", headers: dict[str, str] | None = None, **more: str
) -> Response:
    """Returns an S3 error document. `more` holds elements that follow the message."""
    elements = {"Code": code, "Message": message or f"The message of {code}.", **more}
    quotes = {"'": "&apos;"}
    text = "".join(f"<{name}>{escape(it, quotes)}</{name}>" for name, it in elements.items())
    body = f'<?xml version="1.0" encoding="UTF-8"?>\n<Error>{text}</Error>'.encode()
    return Response(status, body, {"Content-Type": "application/xml", **(headers or {})})


def web_page(status: int) -> Response:
    """Returns the response of a load balancer, or of a server that is not an S3 service."""
    body = b"<!doctype html><html><body><p>This is a web page.</p></body></html>"
    return Response(status, body, {"Content-Type": "text/html"})


@dataclass(frozen=True)
class Service:
    name: str
    region: str
    # The responses that a client is expected to retry.
    temporary_errors: tuple[Response, ...]
    # The response to a request for another region, or `None` if the region is ignored.
    wrong_region: Response | None = None
    # The response to a request that has the bucket in its path, or `None` if that is allowed.
    path_style: Response | None = None
    # The response to deleting or overwriting a retained object. `None` stands for Object Lock,
    # which allows both and retains the old version.
    retained: Response | None = None
    wrong_md5: Response = field(default_factory=lambda: error(400, "BadDigest"))
    has_delete_objects: bool = True
    has_checksum_headers: bool = True
    can_delete_missing_objects: bool = True
    ignores_unknown_parameters: bool = True


S3 = Service(
    "s3",
    region="eu-west-1",
    temporary_errors=(
        error(503, "SlowDown"),
        error(500, "InternalError"),
        error(400, "RequestTimeout"),
        error(409, "OperationAborted"),
    ),
    wrong_region=error(301, "PermanentRedirect", headers={"x-amz-bucket-region": "eu-west-1"}),
)
GCS = Service(
    "gcs",
    region="auto",
    temporary_errors=(error(429, "SlowDown"), Response(408), web_page(502), web_page(504)),
    retained=error(403, "RetentionPolicyNotMet", Details="The object is retained until 2099."),
    has_delete_objects=False,
    has_checksum_headers=False,
    can_delete_missing_objects=False,
    ignores_unknown_parameters=False,
)
R2 = Service(
    "r2",
    region="auto",
    temporary_errors=(
        error(429, "TooManyRequests"),
        error(503, "ServiceUnavailable"),
        error(400, "IncompleteBody"),
        error(400, "ClientDisconnect"),
    ),
    wrong_region=error(400, "InvalidRegionName", "Use the region 'auto'."),
    # The documentation gives the status 403, but users report 409.
    retained=error(409, "ObjectLockedByBucketPolicy"),
)
MINIO = Service(
    "minio",
    region="rack-1",
    temporary_errors=(
        error(503, "SlowDownWrite"),
        error(503, "SlowDownRead"),
        error(503, "XMinioServerNotInitialized"),
    ),
    wrong_region=error(400, "AuthorizationHeaderMalformed", "Use 'rack-1'.", Region="rack-1"),
)
OSS = Service(
    "oss",
    region="ap-southeast-1",
    temporary_errors=(
        error(503, "UploadTrafficRateLimitExceeded"),
        error(503, "TotalQpsLimitExceeded"),
        error(400, "RequestTimeout"),
    ),
    path_style=error(403, "SecondLevelDomainForbidden"),
    retained=error(409, "FileImmutable"),
    wrong_md5=error(400, "InvalidDigest"),
    has_checksum_headers=False,
)
SERVICES = (S3, GCS, R2, MINIO, OSS)
