"""How clients reach the nodes: over plain HTTP, or with `--squorum-encrypted` over TLS, by an authority
of the tests' own that every client is told of in its own way."""

import os
import subprocess
import tempfile
from pathlib import Path

# Names by which clients know a cluster.
NAMES = ("localhost", "squorum.test", "squorum")
_authority: tempfile.TemporaryDirectory | None = None


def turn_on(program: Path) -> None:
    """For all nodes that are made from now on. Clients of this process trust them."""
    global _authority
    _authority = tempfile.TemporaryDirectory()
    # Clients read the authority also where a test has no node.
    settings(program, "first", "127.0.0.1")
    os.environ.update(environment())


def scheme() -> str:
    return "https" if _authority else "http"


def environment() -> dict[str, str]:
    """What users export so that clients trust the authority: each kind reads one of them."""
    if _authority is None:
        return {}
    ca = str(Path(_authority.name, "ca.pem"))
    variables = ("AWS_CA_BUNDLE", "SSL_CERT_FILE", "NODE_EXTRA_CA_CERTS", "CURL_CA_BUNDLE")
    return dict.fromkeys(variables, ca)


def settings(program: Path, node: str, host: str) -> dict[str, str]:
    """Of a node that is reached at this host."""
    if _authority is None:
        return {}
    arguments = ("--out", _authority.name, "--name", node, "--host", ",".join((host, *NAMES)))
    command = [str(program), "certificates", *arguments]
    subprocess.run(command, check=True, capture_output=True, timeout=60)
    certificates = Path(_authority.name, node)
    return offering_tls(certificates / "node.pem", certificates / "node-key.pem")


def offering_tls(certificate: Path, key: Path) -> dict[str, str]:
    """Returns the settings of a node that serves both TLS and plain HTTP."""
    return {
        "SQUORUM_TLS_CERTIFICATE": str(certificate),
        "SQUORUM_TLS_KEY": str(key),
        # The harness itself uses plain HTTP on the admin port.
        "SQUORUM_REQUIRE_TLS": "false",
    }
