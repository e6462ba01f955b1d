"""Backups and restores need only a majority. The other nodes catch up afterwards."""

import pytest

from squorum_tests.backup import backlog, contents
from squorum_tests.backup.kms import StrictKms
from squorum_tests.faults.admin_proxy import admin_proxy
from squorum_tests.nodes import keys
from squorum_tests.nodes.commands import run_as_user

MESSAGES = range(150)
SHORT_LOG = ("--log-retention-mib", "1", "--checkpoint-mib", "1")
LONG = pytest.mark.long("the short form covers a node that hangs")


@pytest.mark.parametrize("fault", ["kill", pytest.param("pause", marks=pytest.mark.long("waits"))])
def test_a_backup_is_created_without_one_node(start_cluster, start_node, repository, fault):
    cluster = start_cluster(3)
    backlog.send(cluster.nodes[0], range(10))
    getattr(cluster, fault)(2)
    repository.create(cluster.nodes[0])
    repository.restore(target := start_node())
    backlog.consume(target, range(10))


@pytest.mark.parametrize(
    "absence",
    ["hangs", pytest.param("is killed", marks=LONG), pytest.param("is replaced", marks=LONG)],
)
def test_a_node_that_missed_the_restore_serves_the_restored_cluster(
    start_cluster, start_node, secured, function, repository, tmp_path, absence
):
    """A node that hangs keeps the old keys in memory. A replacement receives snapshots."""

    def configure(node):
        keys.use_cluster_certificate(node, tmp_path / "certificates", node.directory.name)
        node.arguments += SHORT_LOG

    def remove_node(step):
        if '"begin"' in step:
            (target.pause if absence == "hangs" else target.kill)(2)
        return True

    with StrictKms() as kms:
        keys.wait_until_sealed(source := start_node(secured, kms.configure), "kms-1")
        filled = contents.fill(source)
        backlog.send(source, MESSAGES)
        repository.create(source)
        source.kill()

        target = start_cluster(3, secured, kms.configure, configure)
        keys.wait_until_sealed(absent := target.nodes[2], "kms-1")
        absent_id = absent.status()["this_node"]
        contents.new_queue(absent, "jobs").receive()
        with admin_proxy(target.nodes[0], remove_node) as url:
            repository.restore(target.nodes[0], "--admin", url)
        if absence == "hangs":
            absent.resume()
        elif absence == "is killed":
            absent.start()
        else:
            target.kill_and_wipe(2)
            target.start_waiting(2, through=0)
            owner = {"SQUORUM_DATA_DIR": str(target.nodes[0].data_dir)}
            admin = f"http://127.0.0.1:{target.nodes[0].admin_port}"
            done = run_as_user(tmp_path, "node", "replace", absent_id, SQUORUM_ADMIN=admin, **owner)
            assert done.returncode == 0, done.stderr
        absent.wait_until_ready()
        target.wait_until_well()
        assert absence != "is replaced" or absent.metric("squorum_snapshots_installed") > 0

        # Every majority now includes the node.
        target.kill(0)
        backlog.consume(absent, MESSAGES)
        contents.check(absent, filled, function)
