"""An OpenID Connect issuer on the loopback interface. OpenSSL signs its tokens."""

import base64
import json
import ssl
import subprocess
import threading
import time
import uuid
from http.server import ThreadingHTTPServer
from pathlib import Path

from squorum_tests.machines.http_server import QuietHandler

AUDIENCE = "sts.amazonaws.com"
SUBJECT = "system:serviceaccount:shop:worker"
DISCOVERY, JWKS = "/.well-known/openid-configuration", "/openid/v1/jwks"
KEY_TYPES = {"RS256": "RSA", "ES256": "EC -pkeyopt group:P-256", "EdDSA": "ED25519"}


def openssl(directory: Path, line: str) -> bytes:
    command = ["openssl", *line.split()]
    return subprocess.run(
        command, cwd=directory, capture_output=True, check=True, timeout=120
    ).stdout


def encode(value: bytes | dict) -> str:
    data = value if isinstance(value, bytes) else json.dumps(value).encode()
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class SigningKey:
    def __init__(self, directory: Path, algorithm: str = "ES256"):
        self.directory, self.algorithm, self.id = directory, algorithm, uuid.uuid4().hex
        openssl(directory, f"genpkey -algorithm {KEY_TYPES[algorithm]} -out {self.id}")
        der = openssl(directory, f"pkey -in {self.id} -pubout -outform DER")
        public = {
            "RS256": {"kty": "RSA", "n": encode(der[-261:-5]), "e": encode(der[-3:])},
            "ES256": {
                "kty": "EC",
                "crv": "P-256",
                "x": encode(der[-64:-32]),
                "y": encode(der[-32:]),
            },
            "EdDSA": {"kty": "OKP", "crv": "Ed25519", "x": encode(der[-32:])},
        }
        self.jwk = {"kid": self.id, "alg": algorithm, "use": "sig", **public[algorithm]}

    def sign(self, claims: dict, **header) -> str:
        text = f"{encode({'alg': self.algorithm, 'kid': self.id, **header})}.{encode(claims)}"
        (self.directory / "text").write_text(text)
        digest = "" if self.algorithm == "EdDSA" else "-digest sha256"
        signature = openssl(
            self.directory, f"pkeyutl -sign -rawin {digest} -inkey {self.id} -in text"
        )
        if self.algorithm == "ES256":
            # A JWT has the two integers at a fixed width instead of in DER.
            end = 4 + signature[3]
            integers = (signature[4:end], signature[end + 2 :])
            signature = b"".join(it.rjust(32, b"\0")[-32:] for it in integers)
        return f"{text}.{encode(signature)}"


class Issuer(ThreadingHTTPServer):
    """With `tls`, the server's certificate is written to `ca.crt` in the directory."""

    def __init__(self, directory: Path, tls: bool = False):
        super().__init__(("127.0.0.1", 0), Handler)
        self.directory = directory
        self.base = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}"
        # As on EKS, the URL has a path with capital letters.
        self.url = f"{self.base}/id/A1B2"
        self.name = self.url.split("://")[1]
        self.key = SigningKey(directory)
        self.published = [self.key.jwk]
        self.discovery = {"issuer": self.url, "jwks_uri": self.base + JWKS}
        self.requests: list[str] = []
        self.status = 200
        self.location: str | None = None
        self.bearer_token: str | None = None
        if tls:
            names = "-subj /CN=issuer -addext subjectAltName=IP:127.0.0.1"
            openssl(directory, f"req -x509 -key {self.key.id} -out ca.crt {names}")
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(directory / "ca.crt", directory / self.key.id)
            self.socket = context.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def claims(self, **changed) -> dict:
        """Returns valid claims with some changes. The value None removes a claim."""
        now = int(time.time())
        valid = {"iss": self.url, "sub": SUBJECT, "aud": [AUDIENCE], "nbf": now, "exp": now + 3600}
        return {name: it for name, it in (valid | changed).items() if it is not None}

    def token(self, **changed) -> str:
        return self.key.sign(self.claims(**changed))

    def rotate(self) -> None:
        self.key = SigningKey(self.directory)
        self.published = [self.key.jwk]


class Handler(QuietHandler):
    server: Issuer

    def do_GET(self):
        issuer = self.server
        issuer.requests.append(self.path)
        expected = issuer.bearer_token and f"Bearer {issuer.bearer_token}"
        body = json.dumps({"keys": issuer.published} if self.path == JWKS else issuer.discovery)
        status = issuer.status if self.headers["Authorization"] == expected else 401
        self.reply(
            status, [("Location", issuer.location)] if issuer.location else [], body.encode()
        )
