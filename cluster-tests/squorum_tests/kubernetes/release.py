"""The release `squorum` in the default namespace, as the manual installs it."""

import base64
import configparser
import json
from collections.abc import Callable
from pathlib import Path

from squorum_tests.kubernetes import manual
from squorum_tests.kubernetes.cluster import Kubernetes
from squorum_tests.kubernetes.programs import eventually
from squorum_tests.nodes.node import binary
from squorum_tests.repository import ROOT
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import AccessKey

WAIT = ("--wait", "--timeout=10m")


class Release:
    def __init__(self, kubernetes: Kubernetes, directory: Path):
        self.kubernetes = kubernetes
        self.directory = directory
        (directory / "deploy").symlink_to(ROOT / "deploy")
        (directory / "squorum").symlink_to(binary("squorum", "SQUORUM_BINARY"))

    def shell(self, script: str) -> str:
        prelude = f"cd {self.directory}; PATH=$PWD:$PATH"
        return self.kubernetes.run("bash", "-euc", f"{prelude}\n{script}")

    def follow(self, text: str) -> str:
        """Runs the manual's block of commands that contains `text`."""
        return self.shell(manual.block("sh", text))

    def install(self, *values: str) -> None:
        flags = manual.values(self.directory, *values)
        self.kubernetes.run("helm", "install", "squorum", manual.CHART, *flags, *WAIT)

    def upgrade(self, *flags: str) -> None:
        self.kubernetes.run(
            "helm", "upgrade", "squorum", manual.CHART, "--reuse-values", *WAIT, *flags
        )

    def apply(self, manifest: str) -> None:
        self.kubernetes.run("kubectl", "apply", "--filename=-", text=manifest)

    def get(self, what: str) -> dict:
        return json.loads(self.shell(f"kubectl get {what} --output json"))

    def pods(self) -> dict[str, dict]:
        pods = self.get("pods --selector app.kubernetes.io/component=node")["items"]
        return {pod["metadata"]["name"]: pod for pod in pods}

    def endpoint(self) -> str:
        return f"http://{self.get('service squorum')['spec']['clusterIP']}:9324"

    def secrets(self) -> dict[str, dict]:
        """Returns the Secrets other than Helm's own. Any change shows in their resource versions."""
        secrets = self.get("secrets --field-selector type=Opaque")["items"]
        return {it["metadata"]["name"]: it for it in secrets}

    def secret(self, name: str) -> dict[str, str]:
        data = self.get(f"secret {name}")["data"]
        return {key: base64.b64decode(value).decode() for key, value in data.items()}

    def root_key(self) -> AccessKey:
        file = configparser.ConfigParser()
        file.read_string(self.secret("squorum-root")["credentials"])
        profile = file["default"]
        return AccessKey(profile["aws_access_key_id"], profile["aws_secret_access_key"])

    def connector(self) -> Callable:
        """Returns a function like `client.sqs_of_users`, whose clients have the root key."""
        key = self.root_key()
        return lambda endpoint: client.make(endpoint, None, key)

    def as_root(self, script: str) -> str:
        """Runs commands on this machine with the root key, which they get as in the manual."""
        admin = self.get("service squorum-admin")["spec"]["clusterIP"]
        urls = f"export AWS_ENDPOINT_URL={self.endpoint()} SQUORUM_ADMIN=http://{admin}:9325"
        # kube-proxy learns of a ready pod a moment after Helm does.
        eventually(lambda: self.shell(f"{urls}; squorum health"), "the Services")
        return self.shell(f"{manual.block('sh', 'get secret squorum-root')}\n{urls}\n{script}")

    def volume(self, pod: str) -> Path:
        name = self.get(f"pvc data-{pod}")["spec"]["volumeName"]
        return Path(self.get(f"pv {name}")["spec"]["local"]["path"])

    def squorum(self, arguments: str) -> str:
        return self.shell(f"kubectl exec squorum-0 -- squorum {arguments}")

    def members(self) -> dict[str, dict]:
        return {it["name"]: it for it in json.loads(self.squorum("node list -o json"))["nodes"]}

    def settle(self, replicas: int) -> dict:
        """Waits until exactly this many pods form a healthy, balanced cluster. Returns its status."""
        names = {f"squorum-{ordinal}" for ordinal in range(replicas)}
        eventually(lambda: self.pods().keys() == names, f"{replicas} pods")
        self.shell(f"kubectl wait pod {' '.join(names)} --for condition=Ready --timeout 5m")
        eventually(
            lambda: self.squorum("cluster rebalance status").startswith("BALANCED"), "balance"
        )
        status = json.loads(eventually(lambda: self.squorum("status -o json"), "a healthy cluster"))
        assert sorted(node["name"] for node in status["nodes"]) == sorted(names)
        return status

    def describe(self) -> str:
        return self.shell(
            "kubectl get pods --output wide; kubectl events --types Warning | tail -n 30\n"
            "kubectl logs --selector app.kubernetes.io/name=squorum --all-containers --prefix"
            " --ignore-errors --tail 30 || true"
        )

    def delete(self) -> None:
        self.shell(
            "helm uninstall squorum --ignore-not-found --wait\n"
            "kubectl delete jobs,pods,pvc,secrets,events --all --grace-period 1\n"
            "kubectl uncordon --selector kubernetes.io/hostname"
        )
