"""Enabling TLS between nodes in a cluster whose members rarely connect to some of the others."""

import pytest

from squorum_tests.nodes import keys
from squorum_tests.sqs.placed import create_queue, through

pytestmark = [pytest.mark.long("restarts twelve nodes"), pytest.mark.timeout(900)]

NODES = 12


@pytest.mark.parametrize("has_secret", [False, True], ids=["certificates", "secret"])
def test_tls_becomes_required_after_a_rolling_restart(start_settled, tmp_path, has_secret):
    cluster = start_settled(NODES)
    name = create_queue(cluster)
    through(cluster, 0, name).send("before")
    for index, node in enumerate(cluster.nodes):
        if has_secret:
            node.use_cluster_secret()
        else:
            keys.use_cluster_certificate(node, tmp_path / "tls", f"node{index}")
        assert node.stop() == 0
        cluster.start_node(index)
    keys.wait_until_plain_connections_end(cluster)
    assert through(cluster, NODES - 1, name).receive_one()["Body"] == "before"
