"""Follows docs/deploy/systemd.md, with a network namespace and a directory for each machine."""

import contextlib
import re
import shlex
import shutil
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

from squorum_tests import needs
from squorum_tests.machines import network
from squorum_tests.nodes.node import ERROR_LINE, binary
from squorum_tests.programs.documents import blocks
from squorum_tests.waiting import wait_for

PAGE = "docs/deploy/systemd.md"
# The test has no user `squorum`, and starts the service itself.
WITHOUT_SERVICE = "systemctl() { :; }\n"
WITHOUT_USER = {"sudo -u squorum ": "", "sudo ": "", "-o squorum ": ""}

pytestmark = needs.NAMESPACES


@dataclass
class Machine:
    enter: tuple[str, ...]
    directory: Path
    subnet: str

    def localized(self, text: str) -> str:
        replacements = {
            **WITHOUT_USER,
            "10.0.0.": f"{self.subnet}.",
            "/etc/squorum": str(self.directory / "etc"),
            "/var/lib/squorum": str(self.directory / "data"),
        }
        for old, new in replacements.items():
            text = text.replace(old, new)
        return text

    def start(self, script: str, output) -> subprocess.Popen:
        return subprocess.Popen(
            [*self.enter, "bash", "-euc", WITHOUT_SERVICE + self.localized(script)],
            cwd=self.directory,
            env={
                "PATH": f"{self.directory.parent / 'bin'}:{network.path()}",
                "HOME": str(self.directory),
                "AWS_EC2_METADATA_DISABLED": "true",
            },
            stdout=output,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def run(self, script: str) -> str:
        shell = self.start(script, subprocess.PIPE)
        output, _ = shell.communicate(timeout=60)
        assert shell.returncode == 0, output
        return output

    @contextlib.contextmanager
    def serving(self) -> Iterator[None]:
        log = self.directory / "node.log"
        with log.open("a") as file:
            node = self.start("exec squorum serve --config /etc/squorum/squorum.toml", file)
        try:
            yield
        finally:
            node.kill()
            node.wait()
        assert [line for line in log.read_text().splitlines() if ERROR_LINE.search(line)] == []


def wait_for_status(workstation: Machine, script: str, beginning: str) -> str:
    script = f"set +e\n{script}true"
    return wait_for(lambda: workstation.run(script), until=lambda it: it.startswith(beginning))


def without_tls(text: str) -> str:
    """Follows the page's advice for a trusted network."""
    text = re.sub(r"--ca(cert)? \S+", "", text).replace("https://", "http://")
    return "".join(line for line in text.splitlines(keepends=True) if "tls" not in line)


@pytest.mark.parametrize("is_encrypted", [False, True])
def test_a_secured_cluster_accepts_only_signed_requests(tmp_path, is_encrypted):
    """One variant has neither certificates nor a master key, and the other has both."""
    edit = str if is_encrypted else without_tls
    scripts = map(edit, blocks(PAGE, "sh"))
    secret, certificates, install, start, secure, status, user, unsigned, on_node = scripts
    (settings,) = map(edit, blocks(PAGE, "toml"))
    (program,) = blocks(PAGE, "python")
    expected_status = blocks(PAGE, "text")[0].removesuffix("...\n")
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/squorum").symlink_to(binary("squorum", "SQUORUM_BINARY"))

    with network.Network(4) as namespaces, contextlib.ExitStack() as services:
        subnet = namespaces.addresses[0].rpartition(".")[0]
        machines = [Machine(namespaces.enter(n), tmp_path / f"m{n}", subnet) for n in range(4)]
        for machine in machines:
            (machine.directory / "etc").mkdir(parents=True)
        *nodes, workstation = machines
        workstation.run(secret + certificates)
        if is_encrypted:
            workstation.run("squorum keys new --out master-keys")
            install = f"cp -r ../m3/tls/node1 .\n{install}"
            install += "install -m 600 ../m3/master-keys /etc/squorum\n"
            settings += 'master-key-file = "/etc/squorum/master-keys"\n'
            expected_status = expected_status.partition("Note")[0] + " NODE"

        for number, node in enumerate(nodes, start=1):
            name = f"node{number}"
            shutil.copy(workstation.directory / "cluster-secret", node.directory)
            node.run(install.replace("node1", name))
            own = settings.replace("node1", name).replace("10.0.0.1", f"10.0.0.{number}", 1)
            (node.directory / "etc/squorum.toml").write_text(node.localized(own))
            assert "is valid" in node.run(start)
            services.enter_context(node.serving())
            if number == 1:
                waiting = "not ready: waiting for seed"
                wait_for_status(node, "squorum health\n", waiting)

        wait_for_status(nodes[0], "squorum health\n", "not ready: the node listens on")
        nodes[0].run(secure)
        (nodes[0].directory / "credentials").rename(workstation.directory / "credentials")
        wait_for_status(workstation, status, expected_status)
        send = f"{sys.executable} -c {shlex.quote(program)}"
        assert "\nsent " in workstation.run(status + user + send)
        assert workstation.run(status + unsigned).endswith("\n403\n")
        assert nodes[1].run(on_node).startswith("HEALTHY")
