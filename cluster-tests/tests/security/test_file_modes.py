"""Commands create private files whatever the umask is, and the user's programs keep their umask."""

import os
import signal
import stat
import subprocess
from pathlib import Path

import pytest

from squorum_tests.backup.repository import Directory, Repository
from squorum_tests.nodes.commands import environment_of_user, run_as_user
from squorum_tests.nodes.node import binary
from squorum_tests.programs.chaos import Chaos
from squorum_tests.programs.lambda_runtimes import Host, function_run
from squorum_tests.programs.web_endpoint import WebEndpoint
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.topic import Topic, sns_at
from squorum_tests.sqs.web_subscriber import subscribe
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.dead_letters import make

UMASK = 0o002


@pytest.fixture(autouse=True)
def permissive_umask():
    previous = os.umask(UMASK)
    yield
    os.umask(previous)


def mode_of(path: Path) -> int:
    return stat.S_IMODE(path.stat().st_mode)


def assert_private(*paths: Path) -> None:
    assert paths
    modes = {path: mode_of(path) for path in paths}
    wrong = [path for path in paths if modes[path] != (0o700 if path.is_dir() else 0o600)]
    assert {str(path): oct(modes[path]) for path in wrong} == {}


def existing(path: Path) -> Path:
    path.mkdir(0o755)
    return path


def test_data_directories_and_backups(make_node, tmp_path):
    def start(name: str):
        often = ("--log-retention-mib", "1", "--checkpoint-mib", "1")
        data = existing(tmp_path / name)
        node = make_node(data_dir=data, arguments=("--shards", "2", *often))
        node.found_closed()
        node.start()
        return node

    source = start("source")
    jobs = make(client.of_service("sqs", source.endpoint, ROOT), "jobs")

    def send_until_there_is_a_body_file():
        jobs.send("x" * 600_000)
        return list(source.data_dir.rglob("*.body"))

    wait_for(send_until_there_is_a_body_file)
    backups, salvaged = (Directory(existing(tmp_path / it)) for it in ("backups", "salvaged"))
    backups.create(source)
    backups.restore(restored := start("restored"))
    assert (source.stop(), restored.stop()) == (0, 0)
    salvaged.salvage(source.data_dir)

    for directory in (backups.path, salvaged.path, source.data_dir, restored.data_dir):
        assert_private(*directory.rglob("*"))
    assert mode_of(backups.path) == 0o755


def test_a_backup_protects_the_chunks_that_it_reuses(node, tmp_path):
    path = tmp_path / "new/backups"
    backups = Repository(path, tmp_path)
    backups.create(node)
    assert_private(path.parent, path)
    directories = [path / "chunks", path / "backups"]
    for directory in directories:
        directory.chmod(0o755)
    backups.create(node)
    assert_private(*directories)


def test_keys_and_certificates_are_private_and_man_pages_are_not(tmp_path):
    secrets = existing(tmp_path / "secrets")
    for command in (
        "certificates --out secrets/tls --name node1 --host localhost",
        "keys new --out secrets/master-keys",
        "man-pages man",
    ):
        done = run_as_user(tmp_path, *command.split())
        assert done.returncode == 0, done.stderr
    assert_private(*secrets.rglob("*"))
    assert mode_of(tmp_path / "man/squorum.1") == 0o666 & ~UMASK


def addresses_of(node) -> dict[str, str]:
    return {
        "AWS_ENDPOINT_URL": node.endpoint,
        "SQUORUM_ADMIN": f"http://127.0.0.1:{node.admin_port}",
        "SQUORUM_DATA_DIR": str(node.data_dir),
    }


def test_a_file_that_receives_a_secret_becomes_private(serve, tmp_path):
    def run(command: str, name: str, mode: str = "a") -> Path:
        with (tmp_path / name).open(mode) as file:
            done = run_as_user(tmp_path, *command.split(), stdout=file, **environment)
        assert done.returncode == 0, done.stderr
        return tmp_path / name

    with WebEndpoint() as web:
        node = serve("--push-allow", web.url)
        environment = addresses_of(node)
        assert mode_of(run("export", "without-secrets")) == 0o666 & ~UMASK
        subscribe(Topic(sns_at(node.endpoint), "t"), web.route("/secret").url)
        files = [run("export", "resources"), run("secure", "credentials")]
    environment["AWS_SHARED_CREDENTIALS_FILE"] = str(tmp_path / "credentials")
    for number, command in enumerate(("user add a", "user new-key a", "secure --new-root-key")):
        files.append(run(f"{command} -o json", f"key-{number}", "w"))
    assert all("secret" in it.read_text() for it in files)
    assert_private(*files)
    assert mode_of(run("user list", "users")) == 0o666 & ~UMASK


@pytest.mark.skipif(os.geteuid() != 0, reason="creating a file of another user needs root")
def test_no_key_is_created_for_a_file_that_cannot_be_made_private(own_node, tmp_path):
    def secure() -> subprocess.CompletedProcess:
        # Without this capability, root cannot change the mode of another user's file.
        command = [
            "setpriv",
            "--bounding-set=-fowner",
            binary("squorum", "SQUORUM_BINARY"),
            "secure",
        ]
        environment = environment_of_user(tmp_path, **addresses_of(own_node))
        with path.open("a") as file:
            return subprocess.run(
                command,
                env=environment,
                stdout=file,
                stderr=subprocess.PIPE,
                text=True,
                timeout=120,
            )

    (path := tmp_path / "credentials").touch()
    os.chown(path, 4711, 4711)
    refused = secure()
    assert (refused.returncode, path.read_text()) == (1, "")
    assert "chmod 600" in refused.stderr
    path.chmod(0o600)
    assert secure().returncode == 0
    assert "aws_secret_access_key" in path.read_text()


def test_a_handler_keeps_the_umask(own_node, tmp_path):
    jobs = make(client.sqs(own_node.endpoint), "jobs")
    jobs.send()
    command = function_run(jobs.url, ["sh", "-c", f"touch {tmp_path}/created; exec sleep 60"])
    with Host(command, tmp_path / "host", own_node.endpoint):
        wait_for((tmp_path / "created").exists)
    assert mode_of(tmp_path / "created") == 0o666 & ~UMASK


@pytest.mark.long("starts the cluster of `squorum chaos`")
def test_chaos_writes_private_files_and_its_application_keeps_the_umask(tmp_path):
    (tmp_path / "chaos-report.html").touch()
    application = ("sh", "-c", "touch created; exec sleep 60")
    with Chaos(tmp_path, "--rate", 40, "--faults", "delay", "--", *application) as chaos:
        chaos.wait_until((tmp_path / "created").exists)
        chaos.process.send_signal(signal.SIGINT)
        logs = Path(chaos.result("inconclusive")["logs"])
    assert_private(*tmp_path.glob("chaos-report.*"), logs, *logs.rglob("*"))
    assert mode_of(tmp_path / "created") == 0o666 & ~UMASK
