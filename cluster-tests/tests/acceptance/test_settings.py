"""Settings as people and their tools pass them."""

import os
import subprocess

import pytest

from squorum_tests.nodes.node import Node, binary, on_loopback, without_settings
from squorum_tests.sqs import client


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


def test_mistyped_variables_are_named(make_node):
    node: Node = make_node()
    node.environment = {"SQUORUM_SEED": "10.0.0.2:9326", "SQUORUM_PORT": "tcp://10.0.0.3:9324"}
    node.start()
    [line] = node.wait_for_log("unknown environment")
    assert 'names="SQUORUM_SEED"' in line


def test_seeds_that_come_too_late_are_a_finding(make_node):
    node: Node = make_node()
    node.start()
    assert node.status()["verdict"] == "well"
    node.stop()
    own = f"127.0.0.1:{on_loopback().port}"
    other = f"127.0.0.1:{on_loopback().port}"
    node.arguments = ("--cluster-listen", own, "--seeds", f"{own},{other}")
    node.start()
    assert node.status()["verdict"] == "degraded"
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
    assert rows["listen"] == ["127.0.0.1:1234", "--listen"]
    assert rows["shards"] == ["5", "SQUORUM_SHARDS"]
    assert rows["seeds"] == ["a:9326,b:9326", str(file)]
    assert rows["public-url"] == ["-", "default"]
    assert rows["data-dir"] == ["./squorum-data", "default"]


@pytest.mark.parametrize(
    ("line", "told"),
    [
        ('listen = "9324"', "for example 127.0.0.1:9324"),
        ("seeds = 3", 'for example ["10.0.0.1:9326", "10.0.0.2:9326"]'),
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
