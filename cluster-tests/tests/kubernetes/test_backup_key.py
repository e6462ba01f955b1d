"""Creates the backup key as the chart's manual does, and uses it without Kubernetes."""

import subprocess

from squorum_tests.backup.contents import new_queue
from squorum_tests.kubernetes import manual
from squorum_tests.nodes import keys
from squorum_tests.nodes.commands import environment_of_user, run_as_user
from squorum_tests.nodes.node import Node, binary
from squorum_tests.sqs.access_keys import ROOT


def with_a_master_key(node: Node) -> None:
    node.found_closed()
    keys.use_master_keys(node, "first")


def test_the_documented_key_can_only_take_backups(start_node, tmp_path):
    node = start_node(with_a_master_key)
    new_queue(node, "jobs").send("saved")
    urls = {
        "AWS_ENDPOINT_URL": node.endpoint,
        "SQUORUM_ADMIN": f"http://{node.place.host}:{node.admin_port}",
    }
    (tmp_path / "squorum").symlink_to(binary("squorum", "SQUORUM_BINARY"))
    script = manual.block("sh", "squorum user add backup")
    subprocess.run(
        ["bash", "-euc", f"PATH=$PWD:$PATH; kubectl() {{ :; }}\n{script}"],
        env=environment_of_user(tmp_path, **urls, **ROOT.environment),
        cwd=tmp_path,
        check=True,
        timeout=120,
    )

    def as_job(command: str) -> subprocess.CompletedProcess:
        key = {"AWS_SHARED_CREDENTIALS_FILE": str(tmp_path / "backup-credentials")}
        return run_as_user(tmp_path, *command.split(), **urls, **key)

    for command in ("create saved", "verify saved", "prune saved --keep=24 --keep-days=7"):
        done = as_job(f"backup {command}")
        assert done.returncode == 0, done.stderr
        assert "Warning" not in done.stdout
    for command, permission in (
        ("backup restore saved", "squorum:Restore"),
        ("status", "squorum:GetStatus"),
        ("queue send 000000000000/us-east-1/jobs hello", "sqs:SendMessage"),
    ):
        done = as_job(command)
        assert done.returncode != 0
        assert permission.lower() in (done.stdout + done.stderr).lower()
