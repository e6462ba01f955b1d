"""A node whose port belongs to another program exits, and names the flag that changes the port."""

import socket
import subprocess

import pytest

from squorum_tests.nodes.cluster import peers_on_loopback


@pytest.mark.parametrize("flag", ["--listen", "--admin-listen", "--cluster-listen"])
def test_the_error_names_the_flag(make_node, flag):
    node = make_node(arguments=peers_on_loopback(1)[0])
    command = node.command()
    with socket.create_server(("127.0.0.1", 0)) as other_program:
        address = f"127.0.0.1:{other_program.getsockname()[1]}"
        command[command.index(flag) + 1] = address
        done = subprocess.run(command, capture_output=True, text=True, timeout=60)
    assert done.returncode == 1
    assert f"{flag}: cannot listen on {address}: Address already in use" in done.stderr
