"""Clusters whose links can be cut and delayed, with a queue on each shard and background work."""

from dataclasses import dataclass

import pytest

from squorum_tests.machines.network import host_address
from squorum_tests.nodes.large_cluster import LargeCluster
from squorum_tests.programs.function import Function, write_configuration
from squorum_tests.workloads.service import BackgroundWork, queue_on_each_shard


@dataclass
class Scene:
    cluster: LargeCluster
    queues: list[str]
    background: BackgroundWork


@pytest.fixture
def make_scene(make_large_cluster, tmp_path, request):
    def make(nodes=3, prepare=lambda _cluster: None):
        cluster = make_large_cluster(nodes, nodes, arguments=("--shards", str(nodes)))
        function = Function("handler", host=host_address(cluster.places[0].host)).__enter__()
        request.addfinalizer(function.__exit__)
        for node in cluster.nodes:
            node.arguments += write_configuration(tmp_path / "squorum.toml", [function])
        prepare(cluster)
        cluster.start()
        cluster.wait_until_leaders_are_even()
        cluster.wait_until_well()
        return Scene(cluster, queue_on_each_shard(cluster), BackgroundWork(cluster, function))

    return make
