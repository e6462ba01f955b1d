"""Runs the commands of the chart's pods with their rendered variables, without Kubernetes."""

import json
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from squorum_tests.kubernetes import programs
from squorum_tests.kubernetes.manifests import containers, jobs, render, variables
from squorum_tests.machines import network
from squorum_tests.nodes.commands import run_as_user
from squorum_tests.nodes.node import Node, binary
from squorum_tests.sqs import access_keys
from squorum_tests.sqs.access_keys import ROOT

MISSING = programs.why_missing("helm")
pytestmark = pytest.mark.skipif(MISSING is not None, reason=str(MISSING))

TOKEN = "the-token-of-the-pod"
SESSION = {"AccessKeyId": "ROLE", "SecretAccessKey": "secret", "Expiration": "2100-01-01T00:00:00Z"}
LISTENING = "0A"
IMAGE_VARIABLES = {"SQUORUM_LISTEN": "0.0.0.0:9324", "SQUORUM_ADMIN_LISTEN": "0.0.0.0:9325"}
PROBE = """
import socket, sys, urllib.request
for host in sys.argv[1:]:
    for port in (9324, 9325, 9326):
        socket.create_connection((host.strip("[]"), port)).close()
    urllib.request.urlopen(f"http://{host}:9325/health/live")
"""


class Aws(BaseHTTPRequestHandler):
    """Acts as STS, the EKS Pod Identity agent and an empty bucket, and records who is asked."""

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        fields = {**SESSION, "SessionToken": "session"}
        text = "".join(f"<{key}>{value}</{key}>" for key, value in fields.items())
        action = "AssumeRoleWithWebIdentity"
        for element in ("Credentials", f"{action}Result", f"{action}Response"):
            text = f"<{element}>{text}</{element}>"
        self.respond("sts", TOKEN.encode() in body, text)

    def do_GET(self):
        authorization = self.headers["Authorization"]
        if self.path == "/agent":
            self.respond(
                "agent", authorization == TOKEN, json.dumps({**SESSION, "Token": "session"})
            )
        else:
            self.respond("s3", "Credential=ROLE/" in authorization, "<ListBucketResult/>")

    def respond(self, service: str, is_valid: bool, text: str):
        self.server.requests.add((service, is_valid))
        self.send_response(200 if is_valid else 403)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())


@pytest.fixture
def aws():
    with ThreadingHTTPServer(("127.0.0.1", 0), Aws) as server:
        server.requests = set()
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        yield server
        server.shutdown()


@pytest.mark.parametrize("is_secured", [False, True], ids=["open", "secured"])
def test_a_backup_uses_the_identity_of_its_pod_only_for_s3(aws, start_node, tmp_path, is_secured):
    url = f"http://127.0.0.1:{aws.server_port}"
    node = start_node(Node.found_closed) if is_secured else start_node()
    (token := tmp_path / "token").write_text(TOKEN)
    (tmp_path / "credentials").write_text(
        f"[default]\naws_access_key_id = {ROOT.id}\naws_secret_access_key = {ROOT.secret}\n"
    )
    objects = render(
        tmp_path,
        "backup-role.yaml",
        authentication={"allowUnauthenticated": not is_secured},
        backup={"s3": {"endpoint": url}},
    )
    rendered = variables(containers(jobs(objects)["backup"])[0])
    environment = {name: it.replace("/etc/squorum", str(tmp_path)) for name, it in rendered.items()}
    environment["SQUORUM_ADMIN"] = f"http://{node.place.host}:{node.admin_port}"
    environment["AWS_ENDPOINT_URL_STS"] = url
    identities = {
        "sts": {
            "AWS_ROLE_ARN": "arn:aws:iam::111122223333:role/backup",
            "AWS_WEB_IDENTITY_TOKEN_FILE": str(token),
        },
        "agent": {
            "AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{url}/agent",
            "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": str(token),
        },
    }
    for issuer, identity in identities.items():
        for arguments, expected in (
            (("list", "s3://backups/squorum"), {(issuer, True), ("s3", True)}),
            (("create", "directory"), set()),
        ):
            aws.requests.clear()
            done = run_as_user(tmp_path, "backup", *arguments, **environment, **identity)
            assert done.returncode == 0, done.stderr
            assert aws.requests == expected


def listeners(pid: int, table: str) -> set[int]:
    rows = [it.split() for it in Path(f"/proc/{pid}/net/{table}").read_text().splitlines()[1:]]
    return {int(row[1].split(":")[1], 16) for row in rows if row[3] == LISTENING}


@pytest.mark.parametrize("pod_ips", ["10.0.0.1", "10.0.0.1,fd00::1"])
def test_a_node_listens_on_the_address_families_of_its_pod(tmp_path, pod_ips):
    if reason := network.why_not_available():
        pytest.skip(reason)
    if not Path("/proc/net/if_inet6").exists():
        pytest.skip("the kernel has no IPv6 support")
    (container,) = containers(render(tmp_path, zones={"source": "none"})["StatefulSet/squorum"])
    environment = {**programs.environment(tmp_path), **IMAGE_VARIABLES, **variables(container)}
    source = {"fieldRef": {"fieldPath": "status.podIPs"}}
    (name,) = (it["name"] for it in container["env"] if it.get("valueFrom") == source)
    # The pod is its own only seed, because a node opens the SQS port only when it is in a cluster.
    address = environment["SQUORUM_SEEDS"].partition(",")[0]
    environment |= {
        name: pod_ips,
        "SQUORUM_SEEDS": address,
        "SQUORUM_REPLICATION_FACTOR": "",
        "SQUORUM_CONFIG": "",
        "SQUORUM_DATA_DIR": str(tmp_path / "data"),
        "SQUORUM_ADVERTISE": address,
    }
    environment["SQUORUM_CLUSTER_SECRET_FILE"] = str(tmp_path / "cluster-secret")
    assert run_as_user(tmp_path, "cluster-secret", "cluster-secret").returncode == 0
    environment |= access_keys.root_credentials(tmp_path)
    own_ip = "::1" if ":" in pod_ips else "127.0.0.1"
    (tmp_path / "hosts").write_text(f"127.0.0.1 localhost\n{own_ip} {address.partition(':')[0]}\n")
    setup = 'ip link set lo up && mount --bind hosts /etc/hosts && exec "$@"'
    isolated = ("unshare", "--net", "--mount", "sh", "-c", setup, "-")
    command = (binary("squorum", "SQUORUM_BINARY"), *container["args"], f"--pod-dir={tmp_path}")
    node = subprocess.Popen([*isolated, *command], env=environment, cwd=tmp_path)
    try:

        def has_started() -> bool:
            assert node.poll() is None
            is_isolated = Path(f"/proc/{node.pid}/ns/net").readlink() != own_network
            return (
                is_isolated and len(listeners(node.pid, "tcp") | listeners(node.pid, "tcp6")) == 3
            )

        own_network = Path("/proc/self/ns/net").readlink()
        programs.eventually(has_started, "three listeners", seconds=60)
        assert len(listeners(node.pid, "tcp6")) == (3 if ":" in pod_ips else 0)
        hosts = ("127.0.0.1", "[::1]") if ":" in pod_ips else ("127.0.0.1",)
        enter = ("nsenter", f"--target={node.pid}", "--net")
        programs.run(tmp_path, *enter, sys.executable, "-c", PROBE, *hosts)
    finally:
        node.kill()
        node.wait()
