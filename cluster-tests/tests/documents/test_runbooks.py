"""Runs the procedures of the deployment and operations pages that test_commands.py does not cover."""

import re
import shlex
import shutil
import subprocess
import tomllib

import pytest

from squorum_tests.nodes.cluster import Cluster
from squorum_tests.nodes.commands import run_as_user
from squorum_tests.nodes.node import Node
from squorum_tests.programs.documents import blocks, shown
from squorum_tests.repository import ROOT
from squorum_tests.sqs.queue import queue_on
from squorum_tests.waiting import wait_for

NODES_PAGE = "docs/operate/nodes.md"
UPGRADES_PAGE = "docs/operate/upgrades.md"
NODE_ID = re.compile(r"\b[0-9a-f]{16}\b")
EXIT_SECONDS_MAX = 30


@pytest.fixture
def cluster_of_three(make_large_cluster):
    """Three members, and a fourth node that has their seeds but has not been started."""
    cluster = make_large_cluster(3, replication_factor=None)
    cluster.create_node()
    for number, node in enumerate(cluster.nodes, start=1):
        node.arguments = (*cluster.peer_arguments(number - 1), "--name", f"node{number}")
    Cluster(cluster.nodes[:3]).start()
    return Cluster(cluster.nodes)


def run(cluster, command: str) -> str:
    """Runs a documented `squorum` command against the first node."""
    return cluster.run(*shlex.split(command)[1:])


def assert_ends_as_shown(output: str, page: str) -> None:
    """The last line of the output must end one of the page's output blocks, apart from node IDs."""
    last_lines = [NODE_ID.sub("ID", text).splitlines()[-1] for text in blocks(page, "text")]
    assert NODE_ID.sub("ID", output).splitlines()[-1] in last_lines


def add_fourth_node(cluster) -> None:
    waiting = cluster.start_waiting(3, through=0)
    add = NODE_ID.sub(waiting, shown(NODES_PAGE, "squorum node add"))
    assert_ends_as_shown(run(cluster, add), NODES_PAGE)
    cluster.wait_until_well()


def member_names(node: Node) -> set[str]:
    return {member["name"] for member in node.status()["nodes"]}


@pytest.mark.documented("squorum node add", "squorum node drain", "squorum node remove")
def test_a_node_is_added_and_drained_then_added_again_and_removed(cluster_of_three):
    cluster, fourth = cluster_of_three, cluster_of_three.nodes[3]
    add_fourth_node(cluster)
    assert_ends_as_shown(run(cluster, shown(NODES_PAGE, "squorum node drain")), NODES_PAGE)
    assert fourth.process.wait(EXIT_SECONDS_MAX) == 0
    assert member_names(cluster.nodes[0]) == {"node1", "node2", "node3"}

    shutil.rmtree(fourth.data_dir)
    add_fourth_node(cluster)
    fourth.kill()
    assert_ends_as_shown(run(cluster, shown(NODES_PAGE, "squorum node remove")), NODES_PAGE)
    assert member_names(cluster.nodes[0]) == {"node1", "node2", "node3"}


@pytest.mark.documented("squorum node prepare-stop")
def test_a_node_gets_a_stop_permit_and_restarts(cluster_of_three):
    cluster = Cluster(cluster_of_three.nodes[:3])
    first = cluster.nodes[0]
    for page in (NODES_PAGE, UPGRADES_PAGE):
        cluster.wait_until_well()
        assert_ends_as_shown(run(cluster, shown(page, "squorum node prepare-stop")), page)
        assert first.stop() == 0
        cluster.start_node(0)
        assert run(cluster, "squorum health") == "ready\n"
        # The metadata leader ends the permit after it has learned of the restart.
        wait_for(lambda: not any(member["has_stop_permit"] for member in first.status()["nodes"]))


@pytest.mark.documented("sudo tar", "sudo mv", "sudo mkdir")
def test_a_cluster_is_restored_from_its_backups(cluster):
    def on_every_machine(*beginnings: str) -> None:
        for node in cluster.nodes:
            for beginning in beginnings:
                command = shown(NODES_PAGE, beginning).removeprefix("sudo ")
                command = command.replace("/var/lib/squorum", str(node.data_dir))
                subprocess.run(shlex.split(command), cwd=node.directory, check=True)

    (queue := queue_on(cluster.nodes[0], "kept")).send("kept")
    for node in cluster.nodes:
        assert node.stop() == 0
    on_every_machine("sudo tar --create")

    on_every_machine("sudo mv", "sudo mkdir", "sudo tar --extract")
    cluster.start()
    cluster.wait_until_well()
    assert queue.bodies(wait=10) == ["kept"]


@pytest.mark.core
def test_configuration_examples_are_accepted(tmp_path):
    examples = blocks("docs/deploy/dns-and-proxies.md", "toml")
    assert examples
    for example in examples:
        (tmp_path / "squorum.toml").write_text(example)
        done = run_as_user(tmp_path, "config", "check", "squorum.toml")
        assert done.returncode == 0, example + done.stderr


@pytest.mark.core
def test_the_memory_budget_is_the_sum_of_its_components_and_uses_the_defaults():
    page = (ROOT / "docs/deploy/sizing.md").read_text()
    rows = re.findall(r"^\| [^|]+ \| (?:`([\w-]+)` )?\| (\d+) \|$", page, re.MULTILINE)
    (total,) = re.findall(r"\*\*Total\*\* \| \| \*\*(\d+)\*\*", page)
    assert sum(int(size) for _, size in rows) == int(total)
    assert f"the budget is {total} MiB" in page

    sample = (ROOT / "packages/squorum.toml").read_text()
    defaults = tomllib.loads("\n".join(re.findall(r"^# ([\w-]+-mib = \d+)$", sample, re.MULTILINE)))
    sizes = {setting: int(size) for setting, size in rows if setting.endswith("-mib")}
    assert len(sizes) == 4
    assert sizes == {setting: defaults[setting] for setting in sizes}
