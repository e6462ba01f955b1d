"""Runs `squorum backup` against one directory or bucket, and returns its JSON output."""

import contextlib
import functools
import json
import os
import re
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

from squorum_tests.nodes.node import Node, binary

TIMEOUT_SECONDS = 240
Argument = str | Path


@functools.cache
def _has_new_target_flag(program: Argument) -> bool:
    """`SQUORUM_BINARY` can name a release that predates the flag."""
    command = [program, "backup", "create", "--help"]
    return "--new-target" in subprocess.check_output(command, text=True, timeout=TIMEOUT_SECONDS)


class Repository:
    """A command that is given a `node` goes to its admin port, and authenticates as its owner."""

    def __init__(self, location: Argument, home: Path, **environment: str):
        self.location = str(location)
        self.home = home
        self.environment = environment
        # A prefix for the command line of every command.
        self.under: tuple[str, ...] = ()
        # Whether `create` gets `--new-target`. Tests that share a node each have their own target.
        self.may_be_new = True
        # Whether `restore` gets `--yes`.
        self.confirms = True

    def create(self, node: Node, *options: str) -> dict:
        return self.succeed("create", *options, node=node)

    def create_id(self, node: Node, *options: str) -> str:
        return self.create(node, *options)["backup"]["id"]

    def restore(self, node: Node, *options: str) -> dict:
        return self.succeed("restore", *options, node=node)

    def salvage(self, *data_dirs: Path) -> dict:
        return self.succeed("salvage", *data_dirs)

    def prune(self, *options: str) -> dict:
        return self.succeed("prune", *options)

    def ids(self) -> list[str]:
        """Returns the IDs of the backups, oldest first."""
        return [backup["id"] for backup in self.succeed("list")["backups"]]

    def verify(self) -> list[str]:
        """Checks that every backup is intact, and returns their IDs."""
        return [backup["id"] for backup in self.succeed("verify", "--all")["backups"]]

    def measure(self, command: str, node: Node, *options: str) -> tuple[dict, int]:
        """Returns the output of a command that may run long, and its peak memory usage in MiB."""
        peak_kib = 0
        with self.running(command, *options, node=node) as process:
            status = Path(f"/proc/{process.pid}/status")
            while process.poll() is None:
                if found := re.search(r"VmHWM:\s+(\d+)", status.read_text()):
                    peak_kib = int(found[1])
                time.sleep(0.1)
            output, errors = process.communicate()
        assert process.returncode == 0, output + errors
        return json.loads(output), peak_kib >> 10

    def succeed(self, command: str, *options: Argument, node: Node | None = None) -> dict:
        done = self.run(command, *options, node=node)
        assert done.returncode == 0, done.stdout + done.stderr
        return json.loads(done.stdout)

    def text(self, command: str, *options: Argument) -> str:
        """Checks that the command succeeds, and returns its output in the text format."""
        with self.running(command, *options, output="text") as process:
            output, errors = process.communicate(timeout=TIMEOUT_SECONDS)
        assert process.returncode == 0, output + errors
        return output

    def fail(self, command: str, *options: Argument, node: Node | None = None) -> str:
        """Checks that the command fails, and returns everything that it printed."""
        done = self.run(command, *options, node=node)
        assert done.returncode == 1, f"exit status {done.returncode}: {done.stdout}{done.stderr}"
        return done.stdout + done.stderr

    def run(
        self, command: str, *options: Argument, node: Node | None = None
    ) -> subprocess.CompletedProcess:
        with self.running(command, *options, node=node) as process:
            output, errors = process.communicate(timeout=TIMEOUT_SECONDS)
        return subprocess.CompletedProcess(process.args, process.returncode, output, errors)

    @contextlib.contextmanager
    def running(
        self,
        command: str,
        *options: Argument,
        node: Node | None = None,
        under: tuple = (),
        output: str = "json",
    ) -> Iterator[subprocess.Popen]:
        """Starts a command, and kills it at the end of the block if it is still running."""
        location = ("--to", self.location) if command == "salvage" else (self.location,)
        program = binary("squorum", "SQUORUM_BINARY")
        if command == "create" and self.may_be_new and _has_new_target_flag(program):
            options = (*options, "--new-target")
        if command == "restore" and self.confirms:
            options = (*options, "--yes")
        with subprocess.Popen(
            [*self.under, *under, program, "backup", command, *location, *options, "-o", output],
            env=self._environment(node),
            cwd=self.home,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        ) as process:
            try:
                yield process
            finally:
                process.kill()

    def _environment(self, node: Node | None) -> dict[str, str]:
        inherited = os.environ.items()
        found = {name: it for name, it in inherited if not name.startswith(("AWS_", "SQUORUM_"))}
        found |= {"HOME": str(self.home), "AWS_EC2_METADATA_DISABLED": "true"}
        if node is not None:
            found["SQUORUM_ADMIN"] = f"http://{node.place.host}:{node.admin_port}"
            found["SQUORUM_DATA_DIR"] = str(node.data_dir)
        found |= self.environment
        if self.location.startswith("s3:"):
            loopback = ("http://127.0.0.1:", "http://localhost:")
            assert found["SQUORUM_S3_ENDPOINT"].startswith(loopback)
        return found


class Directory(Repository):
    """A repository in the file system, whose files a test can inspect and damage."""

    def __init__(self, path: Path):
        super().__init__(path, path.parent)
        self.path = path

    def chunks(self) -> set[Path]:
        """Returns the files of all chunks, including partly written ones."""
        return set(self.path.glob("chunks/*/*"))

    def manifest(self, backup_id: str) -> Path:
        return self.path / "backups" / f"{backup_id}.manifest"

    def locks(self) -> list[Path]:
        return sorted(self.path.glob("locks/*"))
