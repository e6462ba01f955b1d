"""Settings as people and their tools pass them."""

import os
import re
import subprocess

import pytest

from squorum_tests.nodes import keys
from squorum_tests.nodes.commands import run_as_user
from squorum_tests.nodes.node import Node, binary, on_loopback, without_settings
from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.queue import queue_on


def config(*arguments: str, **variables: str) -> subprocess.CompletedProcess:
    return subprocess.run(
        [binary("squorum", "SQUORUM_BINARY"), "config", *arguments],
        env={**without_settings(os.environ), **variables},
        capture_output=True,
        text=True,
        timeout=30,
    )


def test_empty_variables_count_as_not_given(make_node):
    """As Compose passes them where nobody has set them."""
    node: Node = make_node()
    names = ("SEEDS", "ADVERTISE", "PUBLIC_URL", "SHARDS", "MEMTABLE_MIB", "CONFIG", "ACCEPT_LOSS")
    node.environment = {f"SQUORUM_{name}": "" for name in names}
    node.environment["SQUORUM_IMMEDIATE_RECREATE_AND_PURGE"] = "1"
    node.start()
    sqs = client.sqs(node.endpoint)
    url = sqs.create_queue(QueueName="again")["QueueUrl"]
    assert url.startswith(node.endpoint)
    for _ in range(2):
        sqs.purge_queue(QueueUrl=url)


def test_unknown_variables_are_named(make_node):
    node: Node = make_node()
    node.environment = {
        "SQUORUM_PEERS_LIST": "10.0.0.2:9326",
        "SQUORUM_PORT": "tcp://10.0.0.3:9324",
    }
    node.start()
    [line] = node.wait_for_log("unknown environment")
    assert 'names="SQUORUM_PEERS_LIST"' in line


def test_seeds_that_come_too_late_are_a_finding(serve):
    node = serve()
    assert node.status()["health"] == "healthy"
    node.stop()
    own = f"127.0.0.1:{on_loopback().port}"
    other = f"127.0.0.1:{on_loopback().port}"
    node.arguments = ("--cluster-listen", own, "--seeds", f"{own},{other}")
    node.start()
    assert node.status()["health"] == "degraded"
    found = {finding["what"]: finding for finding in node.status()["findings"]}
    finding = found["this node has seeds but is the only member of its cluster"]
    assert other in finding["next_step"]


def test_where_each_setting_comes_from(tmp_path):
    file = tmp_path / "squorum.toml"
    file.write_text('seeds = "a:9326,b:9326"\nadvertise = "a:9326"\nshards = 3\n')
    assert config("check", str(file)).stdout == f"{file} is valid.\n"
    shown = config(
        *("show", "--listen", "localhost:1234", "--config", str(file)),
        SQUORUM_SHARDS="5",
        SQUORUM_MEMTABLE_MIB="",
    )
    assert shown.returncode == 0, shown.stderr
    rows = {line.split()[0]: line.split()[1:] for line in shown.stdout.splitlines()}
    assert rows["listen"] == ["localhost:1234", "--listen"]
    assert rows["shards"] == ["5", "SQUORUM_SHARDS"]
    assert rows["seeds"] == ["a:9326,b:9326", str(file)]
    assert rows["public-url"] == ["-", "default"]
    assert rows["data-dir"] == ["./squorum-data", "default"]


@pytest.mark.parametrize(
    ("line", "told"),
    [
        ('listen = "9324"', "for example 127.0.0.1:9324"),
        ("seeds = 3", "must be a string or a list of strings"),
        ('seeds = ["node1"]', "for example 10.0.0.1:9326"),
        ('public-url = "queues.example.test:9324"', "for example http://queues.example.test:9324"),
        ("shards = 0", "must be from 1 to 256"),
        ("shard = 3", "shard"),
    ],
)
def test_what_is_wrong_is_said_with_an_example(tmp_path, line, told):
    file = tmp_path / "squorum.toml"
    file.write_text(line)
    checked = config("check", str(file))
    assert checked.returncode == 1
    assert told in checked.stderr


def test_every_mistake_is_listed_with_its_line(tmp_path):
    mistakes = {
        'data_dir = "data"': ("did you mean `data-dir`?",),
        "console = false": ("console", "on", "off"),
        'shards = "many"': ("shards", "number"),
        'require-tls = "perhaps"': ("require-tls", "true", "false"),
        'replace-after = "soon"': ("replace-after", "duration"),
        "[functions.resize]": (),
        'url = "http://127.0.0.1:8080/"': (),
        "timout = 5": ("did you mean `timeout`?",),
    }
    file = tmp_path / "squorum.toml"
    file.write_text("# A node\n" + "\n".join(mistakes))
    checked = config("check", str(file))
    assert checked.returncode == 1
    found = dict(re.findall(rf"{re.escape(str(file))}:(\d+): (.*)", checked.stderr))
    expected = {str(line): words for line, words in enumerate(mistakes.values(), 2) if words}
    assert list(found) == list(expected), checked.stderr
    for line, words in expected.items():
        for word in words:
            assert re.search(rf"(?<!\w){re.escape(word)}(?!\w)", found[line]), found[line]
    assert not re.search("invalid type|unknown field|u16|u32", checked.stderr)


def test_invalid_values_of_the_right_type_are_listed_too(tmp_path):
    file = tmp_path / "squorum.toml"
    file.write_text('shards = 0\nname = "a b"\nlisten = "9324"\n')
    errors = config("check", str(file)).stderr
    assert re.findall(rf"{re.escape(str(file))}:(\d+): ", errors) == list("123"), errors


def test_an_unrelated_key_gets_no_guess(tmp_path):
    file = tmp_path / "squorum.toml"
    file.write_text("port = 9324\n[server]\n")
    errors = config("check", str(file)).stderr
    assert 'listen = "0.0.0.0:9324"' in errors
    assert "unknown key `server`" in errors
    assert "did you mean" not in errors


def test_two_settings_cannot_share_an_address(tmp_path):
    file = tmp_path / "squorum.toml"
    file.write_text('listen = "127.0.0.1:9325"\n')
    assert "listen and admin-listen both use 127.0.0.1:9325" in config("check", str(file)).stderr


def test_a_syntax_error_has_its_line(tmp_path):
    file = tmp_path / "squorum.toml"
    file.write_text("shards = 3\nreplace-after = 15m\n")
    assert f"{file}:2: " in config("check", str(file)).stderr


def values(shown: subprocess.CompletedProcess) -> dict[str, str]:
    assert shown.returncode == 0, shown.stderr
    return dict(line.split()[:2] for line in shown.stdout.splitlines())


def test_a_setting_in_seconds_accepts_a_duration(tmp_path):
    file = tmp_path / "squorum.toml"
    file.write_text('replace-after = "1h30m"\nstop-wait-seconds = "2m"\n')
    for shown in (
        config("show", "--config", str(file)),
        config("show", "--replace-after", "90m", "--stop-wait-seconds", "1m60s"),
        config("show", SQUORUM_REPLACE_AFTER="1h30m", SQUORUM_STOP_WAIT_SECONDS="120s"),
    ):
        found = values(shown)
        assert (found["replace-after"], found["stop-wait-seconds"]) == ("5400", "120")


def test_a_tilde_is_the_home_directory_in_every_source(tmp_path):
    (tmp_path / "squorum.toml").write_text('data-dir = "~/sq"\n')
    home = {"HOME": str(tmp_path)}
    for shown, expected in (
        (config("show", "--config=~/squorum.toml", **home), tmp_path / "sq"),
        (config("show", SQUORUM_CONFIG="~/squorum.toml", **home), tmp_path / "sq"),
        (config("show", SQUORUM_DATA_DIR="~/sq", **home), tmp_path / "sq"),
        (config("show", "--data-dir=~", **home), tmp_path),
        (config("show", "--data-dir=./~/sq", **home), "./~/sq"),
    ):
        assert values(shown)["data-dir"].rstrip("/") == str(expected)
    assert "only a leading ~/" in config("show", "--data-dir=~ana/sq", **home).stderr


def at_home(node: Node, home) -> None:
    """Starts a node with the data directory `~/sq`, which no shell has expanded."""
    home.mkdir(exist_ok=True)
    node.data_dir = "~/sq"
    node.environment["HOME"] = str(home)
    node.spawn()
    node.data_dir = home / "sq"
    node.wait_until_ready()


def test_a_node_finds_its_files_in_the_home_directory(make_node, tmp_path):
    home = tmp_path / "home"
    tls = keys.make_certificates(home / "tls", "node1").relative_to(home)
    keys.write_master_keys(home / "master-keys", "one")
    access_keys.write(home / "root", access_keys.ROOT)
    (home / "resources.toml").write_text("[queues.jobs]")
    paths = {
        "resources": "resources.toml",
        "tls-certificate": tls / "node.pem",
        "tls-key": tls / "node-key.pem",
        "cluster-tls-directory": tls,
        "root-credentials-file": "root",
        "master-key-file": "master-keys",
        "audit-log": "audit.log",
    }
    (home / "node.toml").write_text("".join(f'{key} = "~/{it}"\n' for key, it in paths.items()))
    node = make_node(arguments=("--config=~/node.toml", "--require-tls=false"))
    at_home(node, home)
    assert (home / "sq/node-id").exists()
    assert (home / "audit.log").exists()
    assert not (node.directory / "~").exists()

    # The commands read the owner token from the same directory.
    admin = f"http://127.0.0.1:{node.admin_port}"
    for arguments, variables in (
        (("secure", "--check", "--data-dir=~/sq"), {}),
        (("queue", "list"), {"SQUORUM_DATA_DIR": "~/sq"}),
    ):
        done = run_as_user(home, *arguments, stdout=None, SQUORUM_ADMIN=admin, **variables)
        assert done.returncode == 0, done.stderr


def test_a_node_in_a_directory_named_tilde_keeps_its_data(make_node, tmp_path):
    node = make_node()
    node.data_dir = node.directory / "~/sq"
    node.start()
    queue_on(node, "jobs").send("kept")
    assert node.stop() == 0

    at_home(node, tmp_path / "home")
    assert queue_on(node, "jobs").receive_one()["Body"] == "kept"
    assert not (tmp_path / "home/sq").exists()
    assert node.stop() == 0
    log = node.log_path.read_text()
    assert re.search(r"(?i)warn.*~/sq", log), log
