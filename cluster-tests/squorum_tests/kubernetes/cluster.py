"""Starts a control plane and three workers, each in its own network namespace and zone.

The namespaces have no route to any other network. The host reaches pods and Services by their IP
addresses, through routes that disappear with the cluster.
"""

import contextlib
import json
import os
import shutil
import subprocess
from pathlib import Path

from squorum_tests.kubernetes import control_groups, control_plane, images, programs, worker
from squorum_tests.kubernetes.addresses import Addresses
from squorum_tests.kubernetes.programs import eventually
from squorum_tests.machines import network

ZONES = {1: "zone-a", 2: "zone-b", 3: "zone-c"}


class Kubernetes:
    """A context manager that leaves only logs and configuration files in `directory`."""

    def __init__(self, directory: Path, binaries: dict[str, Path] | None = None):
        """The workers also get an image of each of `binaries`, under its tag."""
        self.directory = directory
        self._binaries = binaries or {}
        self._cleanup = contextlib.ExitStack()
        self._processes: dict[str, subprocess.Popen] = {}

    def __enter__(self):
        try:
            self._network = self._cleanup.enter_context(network.Network(1 + len(ZONES)))
            self.addresses = Addresses(self._network.addresses)
            self._add_routes()
            self._start_control_plane()
            self._start_workers()
        except BaseException:
            self._cleanup.close()
            raise
        return self

    def __exit__(self, *_failure):
        self._cleanup.close()

    def run(self, *command: str | os.PathLike, text: str = "") -> str:
        return programs.run(self.directory, *command, text=text)

    def create(self, *objects: dict) -> None:
        listed = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})
        self.run("kubectl", "create", "--filename=-", text=listed)

    def projected_volume(self, pod: dict, name: str) -> Path:
        """Returns a path into the mount namespace in which the kubelet maintains a pod's volume."""
        root = Path(f"/proc/{self._processes[pod['spec']['nodeName']].pid}/root")
        volumes = root / "var/lib/kubelet/pods" / pod["metadata"]["uid"] / "volumes"
        return volumes / "kubernetes.io~projected" / name

    @contextlib.contextmanager
    def other_issuer(self, issuer: str):
        """Runs a second API server with the same signing key and objects, and yields its URL."""
        line = control_plane.api_server(self.addresses, issuer)
        self._start(
            0,
            "other-issuer",
            *line.split(),
            "--secure-port=6444",
            "--endpoint-reconciler-type=none",
        )
        server = f"https://{self.addresses.control_plane}:6444"
        try:
            eventually(
                lambda: self.run("kubectl", "--server", server, "get", "--raw=/readyz"), issuer
            )
            yield server
        finally:
            self._processes["other-issuer"].kill()

    @contextlib.contextmanager
    def link_down(self, name: str):
        """Disconnects a worker, and afterward waits until it accepts pods again.

        The host reaches the Services through worker-1, so it loses them together with that worker.
        """
        try:
            with self._network.link_down(int(name.removeprefix("worker-"))):
                yield
        finally:
            self._wait_for_workers()

    def _add_routes(self) -> None:
        machines = self.addresses.machines
        for here in (None, *ZONES):
            add = (*(self._network.enter(here) if here else ()), "ip", "route", "add")
            for other in ZONES.keys() - {here}:
                network.run(*add, self.addresses.pods_of(other), "via", machines[other])
            # A worker translates these addresses itself, but only if it has some route to them.
            network.run(*add, self.addresses.services, "via", machines[0 if here else 1])
        for other in ZONES:
            route = (self.addresses.pods_of(other), "via", machines[other])
            network.run(*self._network.enter(0), "ip", "route", "add", *route)

    def _start_control_plane(self) -> None:
        control_plane.configure(self.directory, self.addresses)
        self._remove_later(self.directory / "etcd")
        for line in (control_plane.ETCD, control_plane.api_server(self.addresses)):
            self._start(0, line.split()[0], *line.split())
        eventually(lambda: self.run("kubectl", "get", "--raw=/readyz"), "the API server")
        for line in control_plane.CONTROLLERS:
            self._start(0, line.split()[0], *line.split())

    def _start_workers(self) -> None:
        self._remove_later(self.directory / "images")
        images.build(self.directory / "images", self._binaries)
        objects = [worker.STORAGE_CLASS]
        for machine, zone in ZONES.items():
            name = f"worker-{machine}"
            directory = self.directory / name
            worker.configure(directory, self.addresses, machine)
            self._remove_later(directory / "var/lib")
            self._remove_later(directory / "volumes")
            objects += [worker.create_volume(directory, n) for n in range(worker.VOLUMES)]
            metadata = {"name": name, "labels": {"topology.kubernetes.io/zone": zone}}
            self.create({"apiVersion": "v1", "kind": "Node", "metadata": metadata})
            groups = control_groups.created(f"squorum-{os.getpid()}-{name}")
            arguments = (directory, *self._cleanup.enter_context(groups))
            self._start(machine, name, "bash", worker.SCRIPT, *arguments)
        self.create(*objects)
        self._wait_for_workers()

    def _wait_for_workers(self) -> None:
        self.run("kubectl", "wait", "nodes", "--all", "--for=condition=Ready", "--timeout=5m")
        taints = ("kubectl", "get", "nodes", "--output=jsonpath={..taints}")
        eventually(lambda: not self.run(*taints), "the workers to accept pods")

    def _remove_later(self, directory: Path) -> None:
        self._cleanup.callback(shutil.rmtree, directory, ignore_errors=True)

    def _start(self, machine: int, name: str, *command: str | os.PathLike) -> None:
        with (self.directory / f"{name}.log").open("wb") as log:
            process = subprocess.Popen(
                [*self._network.enter(machine), "setpriv", "--pdeathsig=KILL", *command],
                cwd=self.directory,
                env=programs.environment(self.directory),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        self._processes[name] = process
        self._cleanup.callback(process.wait, 60)
        self._cleanup.callback(process.kill)
