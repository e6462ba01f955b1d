"""What nodes encrypt with: master keys and certificates, and what `squorum keys` shows of them."""

import base64
import json
import os
import subprocess
from pathlib import Path

from squorum_tests.nodes.cluster import Cluster
from squorum_tests.nodes.commands import run_as_user
from squorum_tests.nodes.node import Node, binary
from squorum_tests.waiting import wait_for

SIGNING_KEYS = ("session", "receipt-handle", "sns")


def write_master_keys(file: Path, *ids: str) -> Path:
    """A file of master keys for its owner alone to read. The same id is the same key in all files."""
    lines = (f"{id}:{base64.b64encode(id.encode().ljust(32, b'.')).decode()}\n" for id in ids)
    file.touch(0o600)
    file.write_text("".join(lines))
    return file


def use_master_keys(node: Node, *ids: str) -> Path:
    """From the node's next start on."""
    file = write_master_keys(node.directory / "master-keys", *ids)
    node.environment["SQUORUM_MASTER_KEY_FILE"] = str(file)
    return file


def make_certificates(directory: Path, name: str, *hosts: str) -> Path:
    """Of a node, by an authority that is made if there is none. Answers their folder."""
    command = [str(binary("squorum", "SQUORUM_BINARY")), "certificates", "--out", str(directory)]
    command += ["--name", name, "--host", ",".join(hosts or ("localhost",))]
    subprocess.run(command, check=True, capture_output=True, timeout=60)
    return directory / name


def use_cluster_certificate(node: Node, directory: Path, name: str) -> None:
    """Between nodes, from the node's next start on."""
    certificates = make_certificates(directory, name)
    node.environment["SQUORUM_CLUSTER_TLS_DIRECTORY"] = str(certificates)


def wait_until_plain_connections_end(cluster: Cluster) -> None:
    for node in cluster.nodes:
        node.wait_for_log("TLS is now required for all connections between nodes")


def keys(node: Node) -> dict:
    return node.admin_json("/keys")


def run_keys(node: Node, *arguments: str) -> subprocess.CompletedProcess:
    """Runs `squorum keys` as the node's owner."""
    admin = f"http://{node.place.host}:{node.admin_port}"
    return run_as_user(
        node.directory, "keys", *arguments, SQUORUM_ADMIN=admin, SQUORUM_DATA_DIR=str(node.data_dir)
    )


def rotate(node: Node, *arguments: str) -> list[dict]:
    """Rotates cluster keys, and returns the keys of those kinds that are valid afterwards."""
    done = run_keys(node, "rotate", *arguments, "--output", "json")
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)["cluster_keys"]


def wait_until_sealed(node: Node, id: str) -> None:
    """Until this master key seals everything new and all secrets, and every node can
    open it."""
    wait_for(lambda: is_sealed_by(keys(node), id))


def is_sealed_by(shown: dict, id: str) -> bool:
    names = [shown["master_key"], *(secrets["master_key"] for secrets in shown["secrets"])]
    is_sealed = all(name is not None and name.startswith(f"{id}/") for name in names)
    return is_sealed and all(node["can_decrypt"] for node in shown["nodes"])


def files_with(directory: Path, marker: bytes) -> list[str]:
    """Files below a directory that have the marker in them."""
    found = []
    for folder, _, names in os.walk(directory):
        for name in names:
            path = Path(folder, name)
            if marker in path.read_bytes():
                found.append(str(path.relative_to(directory)))
    return found
