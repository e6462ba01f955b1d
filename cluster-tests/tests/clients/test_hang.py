"""With the settings in docs/develop/clients.md, a call to a hung node times out."""

import re
import socket
import subprocess
import time
from collections.abc import Iterator

import pytest

from squorum_tests.programs import clients

# One try takes ten seconds, and without the settings a minute.
SECONDS_MAX = 50.0
MAKE_FOUR_TRIES = ("ruby", "symfony")
CLI_PATIENCE = ["--cli-connect-timeout", "2", "--cli-read-timeout", "10"]
ENDPOINT = "ENDPOINT"
ADD = "from tasks import add; add.apply_async((1, 2), retry=False)"
NOTE = "from tasks import note; note.send('one')"
COMMANDS = {
    "awscli": [
        str(clients.INSTALLED / "awscli/bin/aws"),
        *("--endpoint-url", ENDPOINT, *CLI_PATIENCE, "sqs", "list-queues"),
    ],
    "celery": [clients.python("celery"), "-c", ADD],
}
EVERY_COMMAND = {
    "aiobotocore": [clients.python("aiobotocore"), "tour.py", "hang"],
    "airflow": [clients.python("airflow"), "program.py", "hang"],
    "dramatiq": [clients.python("dramatiq"), "-c", NOTE],
    "go": [clients.built("squorum-go-client"), "hang"],
    "ruby": ["/usr/bin/ruby", "tour.rb", "hang"],
    "symfony": clients.php("-d", "default_socket_timeout=10", "tour.php", "hang"),
}


@pytest.fixture
def silent() -> Iterator[int]:
    """The port of a socket whose connections nobody serves."""
    with socket.create_server(("127.0.0.1", 0), backlog=100) as listener:
        yield listener.getsockname()[1]


@pytest.mark.parametrize("client", clients.cases(COMMANDS | EVERY_COMMAND, COMMANDS))
def test_a_call_ends(client, silent, tmp_path):
    endpoint = f"http://127.0.0.1:{silent}"
    environment = clients.environment(
        endpoint,
        ENDPOINT=endpoint,
        AWS_MAX_ATTEMPTS="1",
        AIRFLOW_CONN_AWS_DEFAULT=clients.airflow_connection(endpoint),
        AIRFLOW_HOME=str(tmp_path),
        BROKER_URL=f"sqs://anything:anything@127.0.0.1:{silent}",
        RESULTS=str(tmp_path),
        QUEUE="hang",
        NAMESPACE="hang",
        NOTES=str(tmp_path / "notes"),
    )
    command = COMMANDS.get(client) or EVERY_COMMAND[client]
    command = [endpoint if argument == ENDPOINT else argument for argument in command]
    began = time.monotonic()
    done = subprocess.run(
        command,
        cwd=clients.PROGRAMS / client,
        env=environment,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=SECONDS_MAX * (4 if client in MAKE_FOUR_TRIES else 1),
    )
    print(f"{time.monotonic() - began:.1f} s\n{done.stderr[-2000:]}")
    assert done.returncode != 0
    assert re.search("time|deadline", done.stderr.lower())
