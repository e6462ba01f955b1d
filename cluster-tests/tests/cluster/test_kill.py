"""SIGKILL under the load of users: of each node in turn, and of all three at once."""

import pytest

from squorum_tests.workloads.scenarios import survive_kills_in_turn, survive_loss_of_all

pytestmark = pytest.mark.timeout(900)


@pytest.mark.core
def test_each_node_in_turn(cluster, figures):
    survive_kills_in_turn(cluster, figures)


@pytest.mark.long("test_power_cut.py also kills all nodes under this load")
def test_all_nodes_at_once(cluster, figures):
    survive_loss_of_all(cluster, lambda: cluster.kill(0, 1, 2), figures)
