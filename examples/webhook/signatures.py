"""Verifies the signatures of SNS messages with the `openssl` command."""

import base64
import functools
import re
import subprocess
import tempfile
import urllib.request
from pathlib import Path

CONFIRMATION_FIELDS = "Message MessageId SubscribeURL Timestamp Token TopicArn Type"
SIGNED_FIELDS = {
    "Notification": "Message MessageId Subject Timestamp TopicArn Type",
    "SubscriptionConfirmation": CONFIRMATION_FIELDS,
    "UnsubscribeConfirmation": CONFIRMATION_FIELDS,
}
DIGESTS = {"1": "sha1", "2": "sha256"}
CERTIFICATE_PATH = r"/SimpleNotificationService-[0-9a-f]{32}\.pem"
TIMEOUT_SECONDS = 5


class InvalidMessage(Exception):
    """The message is malformed or does not come from the expected server."""


def verify(message: dict, squorum_url: str) -> None:
    """Raises InvalidMessage unless the server at `squorum_url` signed the message.

    Raises OSError if the certificate cannot be downloaded.
    """
    try:
        names = [name for name in SIGNED_FIELDS[message["Type"]].split() if name in message]
        text = "".join(name + "\n" + message[name] + "\n" for name in names).encode()
        digest = DIGESTS[message["SignatureVersion"]]
        signature = base64.b64decode(message["Signature"], validate=True)
        url = message["SigningCertURL"]
        # The sender chooses this URL. Without the check, anyone could sign with their own key.
        is_trusted = re.fullmatch(re.escape(squorum_url) + CERTIFICATE_PATH, url)
    except (KeyError, TypeError, ValueError) as error:
        raise InvalidMessage("the message is malformed") from error
    if not is_trusted:
        raise InvalidMessage("the certificate is not on the configured server")
    if not is_signed(text, signature, digest, download_certificate(url)):
        raise InvalidMessage("the signature is invalid")


@functools.lru_cache(maxsize=16)
def download_certificate(url: str) -> bytes:
    """Each signing key has its own URL, so a cached certificate is never out of date."""
    with urllib.request.urlopen(url, timeout=TIMEOUT_SECONDS) as response:
        return response.read()


def is_signed(text: bytes, signature: bytes, digest: str, certificate: bytes) -> bool:
    """Checks an RSA signature with PKCS #1 v1.5 padding."""
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "certificate").write_bytes(certificate)
        Path(directory, "signature").write_bytes(signature)
        Path(directory, "text").write_bytes(text)
        command = ["openssl", "pkeyutl", "-verify", "-rawin", "-digest", digest, "-in", "text"]
        command += ["-certin", "-inkey", "certificate", "-sigfile", "signature"]
        return subprocess.run(command, cwd=directory, capture_output=True).returncode == 0
