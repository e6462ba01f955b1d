"""Runs the commands of the pages about backups and disaster recovery."""

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from squorum_tests.nodes.node import Node, binary, free_port, without_settings
from squorum_tests.programs.documents import blocks
from squorum_tests.repository import ROOT
from squorum_tests.sqs.queue import queue_on
from squorum_tests.waiting import wait_for

BACKUPS = "docs/operate/backups.md"
RECOVERY = "docs/operate/disaster-recovery.md"
VARYING = re.compile(r"\d{8}T\w+-\w{8}|\d{4}-[\d-]+T[\d:]+Z|[\d.]+ (?:[KM]iB|B)|[\d.]*\d")


def run(script: str, node: Node, directory: Path, **variables: str) -> str:
    """Runs a script on the node's machine. `directory` takes the place of /mnt/backups."""
    program = directory / "bin/squorum"
    if not program.exists():
        program.parent.mkdir(parents=True)
        program.symlink_to(binary("squorum", "SQUORUM_BINARY"))
    script = script.replace("/mnt/backups", str(directory))
    script = script.replace("/var/lib/squorum", str(node.data_dir))
    environment = {
        **without_settings(os.environ),
        "PATH": f"{program.parent}:{os.environ['PATH']}",
        "SQUORUM_ADMIN": f"http://{node.place.host}:{node.admin_port}",
        "AWS_EC2_METADATA_DISABLED": "true",
        **variables,
    }
    stop_leftovers = "trap 'kill -9 $(jobs -pr) 2>/dev/null || true' EXIT"
    command = ["bash", "-euc", f"{stop_leftovers}\n{script}"]
    done = subprocess.run(
        command, cwd=directory, env=environment, capture_output=True, text=True, timeout=200
    )
    assert done.returncode == 0, script + done.stdout + done.stderr
    return done.stdout


def block(page: str, containing: str) -> str:
    return next(text for text in blocks(page, "sh") if containing in text)


def assert_shown(output: str, page: str) -> None:
    """The output must equal one of the page's output blocks, apart from IDs, times and numbers."""
    assert VARYING.sub("N", output) in [VARYING.sub("N", text) for text in blocks(page, "text")]


def fill(node: Node) -> None:
    for name in ("orders", "invoices"):
        queue_on(node, name).send(name)


def assert_filled(node: Node) -> None:
    for name in ("orders", "invoices"):
        assert queue_on(node, name).bodies(wait=10) == [name]


def applied_indexes(nodes: list[Node]) -> dict[str, int]:
    """Returns the highest index that one of the nodes has applied, for each group."""
    lines = "".join(node.admin_get("/metrics")[1] for node in nodes)
    found = re.findall(r'^squorum_group_applied_index\{.*?group="(.*?)".*?\} (\d+)', lines, re.M)
    assert found
    return dict(sorted((group, int(index)) for group, index in found))


@pytest.fixture
def filled(own_node) -> Node:
    fill(own_node)
    return own_node


@pytest.mark.documented(
    "squorum backup create /mnt",
    "squorum backup prune",
    "squorum backup list",
    "squorum backup verify",
    "squorum backup restore",
)
def test_a_backup_is_created_checked_and_restored(filled, serve, tmp_path):
    assert_shown(run(block(BACKUPS, "create /mnt"), filled, tmp_path), BACKUPS)
    assert "Kept 2 backups" in run(block(BACKUPS, "backup prune"), filled, tmp_path)
    assert "is intact" in run(block(BACKUPS, "backup list"), filled, tmp_path)
    run(block(BACKUPS, "--full"), filled, tmp_path)

    new = serve()
    assert_shown(run(block(BACKUPS, "backup restore"), new, tmp_path), BACKUPS)
    verified = run(block(BACKUPS, "squorum status"), new, tmp_path)
    assert verified.startswith("HEALTHY")
    assert re.search(r"^ *invoices ", verified, re.MULTILINE), verified
    assert_filled(new)


@pytest.mark.documented(
    "squorum serve --data-dir drill",
    "export SQUORUM_ADMIN=http://localhost:19325",
    "export SQUORUM_DATA_DIR=drill",
    "until squorum health",
    "squorum queue list",
    "kill $!",
    "rm -r drill",
)
def test_the_restore_drill(filled, tmp_path):
    run(block(BACKUPS, "create /mnt"), filled, tmp_path)
    ports = {"19324": str(free_port()), "19325": str(free_port())}
    drill = re.sub("1932[45]", lambda found: ports[found[0]], block(BACKUPS, "drill"))
    output = run(drill, filled, tmp_path)
    assert re.search(r"^ *invoices ", output, re.MULTILINE), output
    assert not (tmp_path / "drill").exists()
    assert_filled(filled)


@pytest.mark.documented("squorum backup salvage", "mv /var/lib/squorum", "squorum status")
def test_the_only_surviving_disk_is_salvaged(cluster, tmp_path):
    survivor, *lost = cluster.nodes
    fill(survivor)
    # The messages may have been acknowledged by the other two nodes.
    cluster.wait_until_well()
    for group, index in applied_indexes(lost).items():
        wait_for(lambda group=group, index=index: applied_indexes([survivor])[group] >= index)
    for index in (1, 2):
        cluster.kill_and_wipe(index)
    wait_for(lambda: "disaster-recovery.md" in cluster.command(0, "status").stdout)

    assert survivor.stop() == 0
    report = run(block(RECOVERY, "backup salvage"), survivor, tmp_path)
    assert "The data comes from 1 of 3 members" in report
    run(block(RECOVERY, "backup verify"), survivor, tmp_path)
    run(block(RECOVERY, "mv "), survivor, tmp_path)
    cluster.start()
    cluster.wait_until_well()
    run(block(RECOVERY, "backup restore"), survivor, tmp_path)
    assert_filled(lost[0])


@pytest.mark.documented(
    "sudo cp examples/backup",
    "sudo install --mode 600 examples/backup",
    "sudo sh -ac '. /etc/squorum/backup.env",
)
def test_the_systemd_example(filled, tmp_path):
    (tmp_path / "examples").symlink_to(ROOT / "examples")
    for directory in ("systemd/system", "squorum"):
        (tmp_path / directory).mkdir(parents=True)
    install = block("examples/backup/README.md", "sudo cp")
    run(install.replace("sudo ", "").replace("/etc/", ""), filled, tmp_path)

    service = tmp_path / "systemd/system/squorum-backup.service"
    commands = re.findall(r"^ExecStart=/usr/bin/(.*)$", service.read_text(), re.MULTILINE)
    settings = tmp_path / "squorum/backup.env"
    settings.write_text(settings.read_text().replace("/mnt/backups", str(tmp_path / "mount")))
    scheduled = "\n".join([settings.read_text(), *commands])
    with pytest.raises(AssertionError, match="no backups"):
        run(scheduled, filled, tmp_path)
    assert not (tmp_path / "mount").exists()
    first = block("examples/backup/README.md", "runuser").replace("/etc/", "./")
    run(re.sub("sudo |runuser -u squorum -- ", "", first), filled, tmp_path)
    assert "Kept 2 backups" in run(scheduled, filled, tmp_path)

    if analyze := shutil.which("systemd-analyze"):
        service.write_text(service.read_text().replace("/usr/bin", str(tmp_path / "bin")))
        units = [service, service.with_suffix(".timer")]
        done = subprocess.run(
            [analyze, "verify", *units], capture_output=True, text=True, timeout=60
        )
        assert (done.returncode, done.stderr) == (0, "")
