"""Clusters whose scrubbers are idle when a test starts."""

import pytest

from squorum_tests.faults import damage


@pytest.fixture
def start_cluster(start_cluster):
    """Waits for the first pass. Its flushes would split the messages of a test into portions that
    are too small for body files."""

    def start(*arguments, **options):
        cluster = start_cluster(*arguments, **options)
        damage.scrub(cluster.nodes[0])
        return cluster

    return start
