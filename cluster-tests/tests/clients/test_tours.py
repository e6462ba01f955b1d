"""The API tour with each SDK. Debian 12's SDKs still speak the Query protocol."""

import sys

import pytest

from squorum_tests.programs import clients, tour
from squorum_tests.sqs import encryption

pytestmark = pytest.mark.timeout(900)

# The name of the folder comes before the hyphen.
COMMANDS = {
    "aiobotocore": [clients.python("aiobotocore"), "tour.py"],
    "boto3": [sys.executable, "tour.py"],
    "boto3-debian": [clients.SYSTEM_PYTHON, "tour.py"],
    "go": [clients.built("squorum-go-client")],
    "javascript": ["node", "tour.js"],
    "ruby": ["/usr/bin/ruby", "tour.rb"],
    "rust": [clients.built("squorum-rust-client"), "tour"],
    "symfony": clients.php("tour.php"),
}
COMMON = ("boto3", "boto3-debian", "javascript")
# The steps for which a client is too old, or has no call.
UNKNOWN = {
    "ruby": ("tags", "fifo", "fifo_rising", "fifo_duplicate", "fifo_deleted", "counters_purged"),
    "symfony": ("tags", "attributes"),
}


@pytest.mark.parametrize("which", clients.cases(COMMANDS, COMMON))
def test_tour(node, unique, which):
    name, seen, directory = unique(), node.endpoint, clients.PROGRAMS / which.partition("-")[0]
    printed = clients.run(
        [*COMMANDS[which], name], node.endpoint, directory, ENDPOINT=node.endpoint
    )
    if which == "ruby":
        # Its Host header has no port, and it adds its own port to whatever URL it is given.
        seen = f"{encryption.scheme()}://{node.place.host}"
    tour.judge(printed, seen, name, without=UNKNOWN.get(which, ()))
