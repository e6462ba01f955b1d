"""Searches a test node's data directory for secrets, and reads what `squorum keys` reports.

A test cannot choose the cluster's own keys. It recognizes them by a token that they have signed.
"""

import base64
import hashlib
import hmac
import re
import ssl
from collections.abc import Iterator

from squorum_tests.nodes import keys
from squorum_tests.nodes.node import Node

# A protobuf field of 32 bytes follows its tag and its length.
KEY_FIELD = re.compile(rb"[\x0a\x12\x1a\x22]\x20(?=(.{32}))", re.DOTALL)
RSA_MODULUS = re.compile(rb"\x02\x82\x01\x01\x00(.{256})", re.DOTALL)
HANDLE_CHECK_BYTES = 12
TOKEN_TAG_BYTES = 32


class DiskCopy:
    """The content of the data directories at the time of the call."""

    def __init__(self, *nodes: Node):
        paths = (path for node in nodes for path in node.data_dir.rglob("*") if path.is_file())
        # Most of a log segment is preallocated space. The padding restores a key's trailing zeros.
        self._content = bytes(32).join(path.read_bytes().rstrip(b"\0") for path in paths) + bytes(
            32
        )

    def has(self, marker: str | bytes) -> bool:
        return (marker.encode() if isinstance(marker, str) else marker) in self._content

    def has_session_key(self, token: str) -> bool:
        raw = base64.b64decode(token + "==")
        tag, content = raw[:TOKEN_TAG_BYTES], b"token\0" + raw[TOKEN_TAG_BYTES:]
        return any(hmac.digest(key, content, "sha256") == tag for key in self._possible_keys())

    def has_receipt_handle_key(self, handle: str) -> bool:
        # Below feature level 18, a handle has 52 characters of base64.
        raw = base64.urlsafe_b64decode(handle) if len(handle) == 52 else bytes.fromhex(handle)
        fields, check = raw[:-HANDLE_CHECK_BYTES], raw[-HANDLE_CHECK_BYTES:]
        digests = (hashlib.sha256(key + fields).digest() for key in self._possible_keys())
        return any(digest.startswith(check) for digest in digests)

    def has_sns_key(self, certificate: str) -> bool:
        """The private key contains the modulus in binary. The stored certificate is in base64."""
        modulus = RSA_MODULUS.search(ssl.PEM_cert_to_DER_cert(certificate))
        assert modulus is not None, certificate
        return self.has(modulus[1])

    def has_digest(self, deduplication_id: str, scope: str | None = None) -> bool:
        """Looks for the unkeyed digest of a deduplication id."""
        text = deduplication_id if scope is None else f"{scope}\0{deduplication_id}"
        return self.has(hashlib.sha256(text.encode()).digest()[:16])

    def has_topic_digest(self, topic_arn: str, deduplication_id: str) -> bool:
        """A topic's digests cover its random id, which its record stores after the ARN."""
        pattern = re.escape(topic_arn.encode()) + rb"\x12\x10(.{16})"
        ids = {int.from_bytes(it) for it in re.findall(pattern, self._content, re.DOTALL)}
        assert ids, f"no record of {topic_arn}"
        return any(self.has_digest(deduplication_id, f"{it:x} ") for it in ids)

    def _possible_keys(self) -> Iterator[bytes]:
        return (match[1] for match in KEY_FIELD.finditer(self._content))


def reported_secrets(node: Node) -> dict[str, str]:
    """Maps the name of each exposed secret to `yes` or `possibly`."""
    return {it["name"]: it["plaintext"] for it in keys.keys(node)["exposure"]["secrets"]}
