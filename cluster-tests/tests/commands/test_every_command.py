"""The rules that hold for every command. The commands are read from `squorum --help`."""

import json
from pathlib import Path

import pytest

from squorum_tests.machines.http_server import QuietHandler, serving
from squorum_tests.nodes.commands import commands, environment_of_user, run

CONNECTION_FLAGS = {"--admin", "--endpoint-url", "--ca", "--data-dir", "--profile"}
BACKUP = Path(__file__).parents[2] / "backups/format-1/repository"
ID = "7dad9613-ce0b-4fb1-8f95-6af628cee6d5"
SUBSCRIPTION = f"arn:aws:sns:us-east-1:000000000000:events:{ID}"

# Commands that never talk to a cluster, and that print data.
LOCAL = {
    "backup list",
    "backup prune",
    "backup salvage",
    "backup verify",
    "certificates",
    "cluster-secret",
    "config check",
    "config show",
    "keys new",
}
# Commands that run a node or a step of its pod, or that print a script or a page.
WITHOUT_DATA = {
    "completions",
    "kubernetes create-secrets",
    "kubernetes prepare-stop",
    "kubernetes resize",
    "kubernetes serve",
    "kubernetes started",
    "man-pages",
    "serve",
}
# The other commands are listed with valid arguments. These can destroy something, so they ask.
ASKING = {
    "apply": "resources.toml",
    "backup restore": "{backup}",
    "cluster set": "--replication-factor 3",
    "message delete": "jobs --all",
    "message redrive": "jobs --all",
    "message release": "jobs --all",
    "queue delete": "jobs",
    "queue policy": "jobs --remove",
    "queue purge": "jobs",
    "queue set": "jobs --retention 1m",
    "schedule delete": "nightly",
    "schedule disable": "nightly",
    "secure": "",
    "shard recover": "",
    "topic delete": "events",
    "topic unsubscribe": SUBSCRIPTION,
    "user remove": "ana",
    "user remove-key": "AKIAEXAMPLE000000000",
}
# These destroy nothing, or only a message that they have delivered elsewhere or sent themselves.
HARMLESS = {
    "backup create": "backups",
    "bench": "send --duration 100ms --warm-up 0s",
    "chaos": "--plan plan.toml",
    "cluster move": "meta --from a --to b",
    "cluster rebalance": "",
    "cluster rebalance pause": "",
    "cluster rebalance resume": "",
    "cluster rebalance status": "",
    "export": "",
    "function list": "",
    "function pause": "resize",
    "function resume": "resize",
    "function run": "--queue jobs -- sleep 60",
    "health": "",
    "keys": "",
    "keys rotate": "session",
    "message resend": f"jobs {ID}",
    "migrate": "--from {url} --to-region eu-west-1",
    "node add": "a",
    "node drain": "a",
    "node list": "",
    "node prepare-stop": "",
    "node remove": "a",
    "node replace": "a",
    "policy explain": "--anonymous --action ListQueues",
    "queue attributes": "jobs",
    "queue causes": "jobs",
    "queue create": "jobs",
    "queue groups": "jobs.fifo",
    "queue history": "",
    "queue list": "",
    "queue pause": "jobs",
    "queue peek": "jobs",
    "queue receive": "jobs",
    "queue redrive": "jobs --no-wait",
    "queue resume": "jobs",
    "queue send": "jobs hello",
    "queue show": "jobs",
    "queue tags": "jobs team=billing",
    "schedule create": "nightly --rate 5m --queue jobs",
    "schedule enable": "nightly",
    "schedule list": "",
    "schedule run": "nightly",
    "schedule show": "nightly",
    "scrub": "",
    "scrub status": "",
    "status": "",
    "top": "",
    "topic create": "events",
    "topic list": "",
    "topic publish": "events hello",
    "topic show": "events",
    "topic subscribe": "events jobs",
    "upgrade finish": "",
    "user add": "ana",
    "user disable-key": "AKIAEXAMPLE000000000",
    "user enable-key": "AKIAEXAMPLE000000000",
    "user list": "",
    "user new-key": "ana",
}
CLIENTS = ASKING | HARMLESS


class AlwaysSucceeds(QuietHandler):
    def respond(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.reply(200, [("Content-Type", "application/json"), ("Connection", "close")], b"{}")

    do_GET = do_POST = do_PUT = do_DELETE = respond


@pytest.fixture(scope="module")
def wrong_server():
    with serving(AlwaysSucceeds) as port:
        yield f"http://127.0.0.1:{port}"


@pytest.mark.core
def test_every_command_is_classified():
    assert sorted(commands()) == sorted([*LOCAL, *WITHOUT_DATA, *ASKING, *HARMLESS])
    assert {name for name, flags in commands().items() if "--yes" in flags} == set(ASKING)


@pytest.mark.core
def test_every_command_has_the_common_flags():
    for name, flags in commands().items():
        assert name not in CLIENTS or flags >= CONNECTION_FLAGS, name
        assert name in WITHOUT_DATA or "--output" in flags, name


def test_a_mistake_in_the_command_line_is_reported_as_json():
    for name in [*LOCAL, *CLIENTS]:
        done = run(*name.split(), "-o", "json", "--no-such-flag")
        assert done.returncode == 2, name
        assert "--no-such-flag" in json.loads(done.stderr)["error"], name


@pytest.mark.parametrize("name", CLIENTS)
def test_a_wrong_server_is_named_in_the_error(name, wrong_server, tmp_path):
    (tmp_path / "resources.toml").write_text("[queues.jobs]\n")
    (tmp_path / "plan.toml").write_text('[[fault]]\nname = "a"\ninject = "true"\nheal = "true"\n')
    key = {"AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test"}
    options = {"env": environment_of_user(tmp_path, **key), "cwd": tmp_path}
    arguments = CLIENTS[name].format(url=wrong_server, backup=BACKUP).split()
    for flags in (["--admin"], ["--endpoint-url"], ["--admin", "--endpoint-url"]):
        if name == "chaos" and "--endpoint-url" not in flags:
            continue
        # Connection flags may precede the command, and every command accepts --yes.
        addresses = [f"{flag}={wrong_server}" for flag in flags]
        done = run(*addresses, *name.split(), "--yes", "-o", "json", *arguments, **options)
        assert done.returncode != 0, (flags, done.stdout)
        last_line = (done.stderr.strip() or done.stdout).splitlines()[-1]
        assert wrong_server.removeprefix("http://") in json.loads(last_line)["error"], flags
