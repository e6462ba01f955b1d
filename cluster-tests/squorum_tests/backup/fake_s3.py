"""An S3 server on loopback that has one bucket, verifies signatures, and imitates a `Service`."""

import base64
import calendar
import contextlib
import hashlib
import http.server
import re
import ssl
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from email.utils import formatdate
from pathlib import Path
from urllib.parse import parse_qsl, quote, quote_plus, unquote
from xml.sax.saxutils import escape, unescape

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from squorum_tests.backup.seaweedfs import BUCKET, KEY
from squorum_tests.backup.services import Response, Service, error

VIRTUAL_HOST = f"{BUCKET}.localhost"
# A service may return fewer keys than the client asks for. Short pages test the continuation.
PAGE_KEYS = 5
SKEW_SECONDS_MAX = 15 * 60
AUTHORIZATION = re.compile(
    r"AWS4-HMAC-SHA256 Credential=(?P<key>[^/]+)/\d{8}/(?P<region>[^/]+)/s3/aws4_request, ?"
    r"SignedHeaders=(?P<headers>[^,]+), ?Signature=(?P<signature>\w+)"
)


@dataclass
class Request:
    method: str
    path: str
    query: dict[str, str]
    # The names are in lower case.
    headers: dict[str, str]
    body: bytes

    @property
    def is_virtual(self) -> bool:
        return self.headers["host"].startswith(f"{VIRTUAL_HOST}:")

    def matches(self, method: str, folder: str) -> bool:
        return self.method == method and f"/{folder}/" in self.path


@dataclass
class Object:
    body: bytes
    modified_at: float
    storage_class: str = "STANDARD"
    # The archive tiers of Intelligent-Tiering are not visible in the storage class.
    is_readable: bool = True

    @property
    def etag(self) -> str:
        return f'"{hashlib.md5(self.body).hexdigest()}"'


class FakeS3:
    """Use it as a context manager.

    `base_path` is the path of the endpoint's URL. `tls` is a directory from `make_certificates`.
    """

    def __init__(self, service: Service, base_path: str = "", tls: Path | None = None):
        self.service = service
        self.base_path = base_path
        self.objects: dict[str, Object] = {}
        # The bucket's default retention period, or 0 if it has none.
        self.retention_seconds = 0
        # How far the service's clock is ahead of the real time.
        self.clock_offset_seconds = 0
        # The headers that the bucket's policy requires in an upload.
        self.required_headers: dict[str, str] = {}
        # Replaces the function that serves a request. It can return `None` to close the connection.
        self.handle: Callable[[Request], Response | None] = self.serve
        self._lock = threading.Lock()
        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), _Handler)
        self._server.socket.listen(128)
        if tls is not None:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(tls / "node.pem", tls / "node-key.pem")
            self._server.socket = context.wrap_socket(self._server.socket, server_side=True)
        self._server.s3 = self  # type: ignore[attr-defined]
        self.port = self._server.server_port

    def __enter__(self) -> "FakeS3":
        threading.Thread(target=self._server.serve_forever, args=(0.01,), daemon=True).start()
        return self

    def __exit__(self, *_failure: object) -> None:
        self._server.shutdown()
        self._server.server_close()

    def keys(self, prefix: str) -> set[str]:
        with self._lock:
            return {key for key in self.objects if key.startswith(prefix)}

    def put(self, key: str, body: bytes = b"") -> None:
        with self._lock:
            self.objects[key] = Object(body, time.time())

    def archive(self, key: str, storage_class: str = "GLACIER") -> None:
        """Makes an object unreadable until it is written again, as a lifecycle rule does."""
        with self._lock:
            self.objects[key].storage_class = storage_class
            self.objects[key].is_readable = False

    def age(self, seconds: float) -> None:
        """Makes every object older."""
        with self._lock:
            for stored in self.objects.values():
                stored.modified_at -= seconds

    def serve(self, request: Request) -> Response:
        path = unquote(request.path)
        if not path.startswith(f"{self.base_path}/") and path != self.base_path:
            return Response(404)
        bucket, key = BUCKET, path.removeprefix(self.base_path).removeprefix("/")
        if not request.is_virtual:
            if self.service.path_style:
                return self.service.path_style
            bucket, _, key = key.partition("/")
        if refusal := self._authenticate(request):
            return refusal
        if bucket != BUCKET:
            return error(404, "NoSuchBucket")
        if "x-id" in request.query and not self.service.ignores_unknown_parameters:
            return error(400, "InvalidArgument")
        with self._lock:
            match request.method, bool(key):
                case "GET", False if request.query.get("list-type") == "2":
                    return self._list(request.query)
                case "POST", False if "delete" in request.query and self.service.has_delete_objects:
                    return self._delete_objects(request.body)
                case "GET" | "HEAD", True:
                    return self._get(key)
                case "PUT", True:
                    return self._put(key, request)
                case "DELETE", True:
                    return self._delete(key)
        return error(400, "NotImplemented")

    def _authenticate(self, request: Request) -> Response | None:
        found = AUTHORIZATION.fullmatch(request.headers.get("authorization", ""))
        if found is None or found["key"] != KEY.id:
            return error(403, "InvalidAccessKeyId")
        if found["region"] != self.service.region and self.service.wrong_region:
            return self.service.wrong_region
        signed_at = calendar.timegm(time.strptime(request.headers["x-amz-date"], "%Y%m%dT%H%M%SZ"))
        if abs(time.time() + self.clock_offset_seconds - signed_at) > SKEW_SECONDS_MAX:
            return error(403, "RequestTimeTooSkewed")
        signed = {name: request.headers[name] for name in found["headers"].split(";")}
        required = {name for name in request.headers if name.startswith(("host", "x-amz-"))}
        if not required | {"x-amz-content-sha256"} <= signed.keys():
            return error(403, "AccessDenied", "A header is not signed.")
        url = f"http://{request.headers['host']}{quote(unquote(request.path))}"
        canonical = AWSRequest(request.method, url, signed, params=request.query)
        canonical.context["timestamp"] = request.headers["x-amz-date"]
        signer = S3SigV4Auth(Credentials(KEY.id, KEY.secret), "s3", found["region"])
        text = signer.string_to_sign(canonical, signer.canonical_request(canonical))
        if signer.signature(text, canonical) != found["signature"]:
            return error(403, "SignatureDoesNotMatch")
        return None

    def _list(self, query: dict[str, str]) -> Response:
        prefix, delimiter = query.get("prefix", ""), query.get("delimiter", "")
        after = base64.b64decode(query.get("continuation-token", "")).decode().removeprefix(">>>")
        # Maps each entry to its object, or to `None` if it is a common prefix.
        entries: dict[str, Object | None] = {}
        for key, stored in self.objects.items():
            if key.startswith(prefix):
                end = key.find(delimiter, len(prefix)) if delimiter else -1
                entries |= {key: stored} if end < 0 else {key[: end + len(delimiter)]: None}
        names = sorted(name for name in entries if name > after)
        page = names[: min(PAGE_KEYS, int(query.get("max-keys", PAGE_KEYS)))]
        is_encoded, is_truncated = query.get("encoding-type") == "url", len(page) < len(names)
        text = f"<Name>{BUCKET}</Name><KeyCount>{len(page)}</KeyCount>"
        text += f"<IsTruncated>{str(is_truncated).lower()}</IsTruncated>"
        if is_truncated:
            # The token starts with "Pj4+", which a client must encode and must not decode.
            token = base64.b64encode(f">>>{page[-1]}".encode()).decode()
            text += f"<NextContinuationToken>{token}</NextContinuationToken>"
        for name in page:
            shown = quote_plus(name, "/") if is_encoded else _xml(name)
            text += _entry(shown, entries[name], self.clock_offset_seconds)
        text += "<EncodingType>url</EncodingType>" if is_encoded else ""
        return _document("ListBucketResult", text)

    def _get(self, key: str) -> Response:
        if (stored := self.objects.get(key)) is None:
            return error(404, "NoSuchKey")
        if not stored.is_readable:
            return error(403, "InvalidObjectState", "The object is archived.")
        modified = formatdate(stored.modified_at + self.clock_offset_seconds, usegmt=True)
        return Response(200, stored.body, {"ETag": stored.etag, "Last-Modified": modified})

    def _put(self, key: str, request: Request) -> Response:
        headers, body = request.headers, request.body
        has_checksum = any(name.startswith("x-amz-checksum-") for name in headers)
        md5 = base64.b64encode(hashlib.md5(body).digest()).decode()
        sha256 = hashlib.sha256(body).hexdigest()
        if "content-length" not in headers:
            return error(411, "MissingContentLength")
        if not self.required_headers.items() <= headers.items():
            return error(403, "AccessDenied")
        if has_checksum and not self.service.has_checksum_headers:
            return error(400, "InvalidArgument", "The service has no x-amz-checksum headers.")
        if self._has_object_lock() and not has_checksum and "content-md5" not in headers:
            return error(400, "InvalidRequest", "Object Lock requires a checksum header.")
        if headers.get("content-md5", md5) != md5:
            return self.service.wrong_md5
        if headers["x-amz-content-sha256"] not in ("UNSIGNED-PAYLOAD", sha256):
            return error(400, "XAmzContentSHA256Mismatch")
        if refusal := self._retention_of(key):
            return refusal
        self.objects[key] = Object(body, time.time())
        return Response(200, headers={"ETag": self.objects[key].etag})

    def _delete(self, key: str) -> Response:
        if refusal := self._retention_of(key):
            return refusal
        if self.objects.pop(key, None) is None and not self.service.can_delete_missing_objects:
            return error(404, "NoSuchKey")
        marker = {"x-amz-delete-marker": "true", "x-amz-version-id": "marker"}
        return Response(204, headers=marker if self._has_object_lock() else {})

    def _delete_objects(self, body: bytes) -> Response:
        text = ""
        for key in re.findall("<Key>(.*?)</Key>", body.decode()):
            refusal = re.search("<Error>(.*)</Error>", self._delete(unescape(key)).body.decode())
            name, reason = ("Error", refusal[1]) if refusal else ("Deleted", "")
            text += f"<{name}><Key>{key}</Key>{reason}</{name}>"
        return _document("DeleteResult", text)

    def _has_object_lock(self) -> bool:
        return self.retention_seconds > 0 and self.service.retained is None

    def _retention_of(self, key: str) -> Response | None:
        stored = self.objects.get(key)
        is_retained = stored and time.time() < stored.modified_at + self.retention_seconds
        return self.service.retained if self.retention_seconds and is_retained else None


def _xml(text: str) -> str:
    """Escapes control characters as Amazon S3 does, although XML 1.0 does not allow them."""
    return re.sub("[\x00-\x1f]", lambda found: f"&#x{ord(found[0]):x};", escape(text))


def _entry(name: str, stored: Object | None, clock_offset_seconds: int) -> str:
    if stored is None:
        return f"<CommonPrefixes><Prefix>{name}</Prefix></CommonPrefixes>"
    modified_at = time.gmtime(stored.modified_at + clock_offset_seconds)
    modified = time.strftime("%Y-%m-%dT%H:%M:%S.000Z", modified_at)
    return (
        f"<Contents><Key>{name}</Key><LastModified>{modified}</LastModified>"
        f"<ETag>{stored.etag}</ETag><Size>{len(stored.body)}</Size>"
        f"<StorageClass>{stored.storage_class}</StorageClass></Contents>"
    )


def _document(root: str, text: str) -> Response:
    start = f'<{root} xmlns="http://s3.amazonaws.com/doc/2006-03-01/">'
    body = f'<?xml version="1.0" encoding="UTF-8"?>\n{start}{text}</{root}>'
    return Response(200, body.encode(), {"Content-Type": "application/xml"})


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self) -> None:
        # A command that fails or is killed abandons its other requests.
        with contextlib.suppress(ConnectionError, ssl.SSLError):
            super().handle()

    def respond(self) -> None:
        path, _, query = self.path.partition("?")
        headers = {name.lower(): value for name, value in self.headers.items()}
        body = self.rfile.read(int(headers.get("content-length", 0)))
        parameters = dict(parse_qsl(query, keep_blank_values=True))
        s3: FakeS3 = self.server.s3  # type: ignore[attr-defined]
        response = s3.handle(Request(self.command, path, parameters, headers, body))
        if response is None:
            self.close_connection = True
            return
        if response.delivery != "unanswered":
            self.send(response, time.time() + s3.clock_offset_seconds)
        if response.delivery in ("unanswered", "stalled"):
            # This returns when the client gives up.
            self.rfile.read()
        if response.delivery != "complete":
            self.close_connection = True

    def send(self, response: Response, now: float) -> None:
        self.send_response_only(response.status)
        self.send_header("Date", formatdate(now, usegmt=True))
        for name, value in response.headers.items():
            self.send_header(name, value)
        if response.delivery != "cut off without a length":
            self.send_header("Content-Length", str(len(response.body)))
        self.end_headers()
        length = len(response.body) // (1 if response.delivery == "complete" else 2)
        if self.command != "HEAD":
            self.wfile.write(response.body[:length])

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = respond

    def log_message(self, *_arguments: object) -> None:
        pass
