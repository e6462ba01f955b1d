"""AWS's validator of SNS signatures, which fetches certificates only over HTTPS."""

from collections.abc import Callable
from pathlib import Path

from squorum_tests.nodes import keys
from squorum_tests.nodes.node import Node
from squorum_tests.programs import clients
from squorum_tests.sqs.encryption import offering_tls


def start_for_validator(node: Node, directory: Path) -> Callable[..., list[str]]:
    """Starts the node with TLS. Returns a function from messages to the validator's verdicts."""
    trust = {}
    if "SQUORUM_TLS_KEY" not in node.environment:
        folder = keys.make_certificates(directory / "tls", "node", "127.0.0.1")
        node.environment |= offering_tls(folder / "node.pem", folder / "node-key.pem")
        trust["NODE_EXTRA_CA_CERTS"] = str(folder / "ca.pem")
    url = node.environment["SQUORUM_PUBLIC_URL"] = f"https://127.0.0.1:{node.port}"
    node.start()
    return lambda *messages: clients.run(
        ["node", "validate.js", *messages], url, clients.PROGRAMS / "javascript", **trust
    ).splitlines()
