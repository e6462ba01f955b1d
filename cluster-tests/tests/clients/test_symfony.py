"""Symfony Messenger and AsyncAws below it, as Debian 12 has them: they speak the Query protocol."""

import json

import pytest

from squorum_tests.programs import clients
from squorum_tests.sqs import access_keys

pytestmark = pytest.mark.every_client
DIRECTORY = clients.PROGRAMS / "symfony"
JOBS = {f"job-{number}" for number in range(20)} | {"later"}


@pytest.mark.parametrize("suffix", ["", ".fifo"])
def test_messenger(node, unique, suffix):
    place = f"{node.place.host}:{node.port}"
    dsn = f"sqs://{access_keys.of_users().in_url}@{place}/{unique(suffix)}?sslmode=disable"
    saw = json.loads(clients.run(clients.php("messenger.php", dsn), node.endpoint, DIRECTORY))
    assert sorted(saw["handled"]) == sorted(JOBS)
    assert saw["left"] == 0
    if suffix:
        assert saw["sent"] == 21
    else:
        assert (saw["sent"], saw["waited"]) == (20, True)
