"""The admin port and the commands that ask it."""

import json
import os
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest

from squorum_tests.nodes.node import binary, free_port
from squorum_tests.waiting import wait_for

pytestmark = pytest.mark.core

SERIES = re.compile(r"^[a-z_]+(\{[^{}]*\})? [-+0-9.eE]+$|^[a-z_]+\{le=\"\+Inf\"[^{}]*\} [0-9]+$")


def squorum(*arguments: str) -> subprocess.CompletedProcess:
    command = [str(binary("squorum", "SQUORUM_BINARY")), *arguments]
    return subprocess.run(command, env=os.environ, capture_output=True, text=True, timeout=30)


def test_a_scrape_does_not_deadlock_with_a_change_to_the_metadata(own_node, sqs_of_own):
    # Every queue makes a scrape take longer, and so makes an overlap more likely.
    urls = [sqs_of_own.create_queue(QueueName=f"q{it}")["QueueUrl"] for it in range(20)]

    def change():
        for number in range(300):
            sqs_of_own.tag_queue(QueueUrl=urls[0], Tags={"number": str(number)})

    with ThreadPoolExecutor() as pool:
        changes = pool.submit(change)
        while not changes.done():
            assert own_node.admin_get("/metrics", 30)[0] == 200
        changes.result()


def test_metrics_are_well_formed_and_follow_what_is_done(own_node, sqs_of_own):
    url = sqs_of_own.create_queue(QueueName="watched")["QueueUrl"]
    for number in range(5):
        sqs_of_own.send_message(QueueUrl=url, MessageBody=str(number))

    status, text = own_node.admin_get("/metrics")

    assert status == 200
    assert text.endswith("# EOF\n")
    lines = text.splitlines()[:-1]
    kinds = ("# HELP ", "# TYPE ")
    odd = [line for line in lines if not line.startswith(kinds) and not SERIES.match(line)]
    assert odd == []
    assert 'squorum_requests_total{action="SendMessage",answer="success"} 5' in lines
    assert 'squorum_messages{state="visible"} 5' in lines
    assert own_node.metric("squorum_group_has_leader") == own_node.metric("squorum_group_leads")
    assert own_node.metric("squorum_log_syncs") > 0
    assert own_node.metric("process_resident_memory_bytes") > 0


def test_status_and_health_say_that_all_is_well(own_node, sqs_of_own):
    admin = ("--admin", f"http://127.0.0.1:{own_node.admin_port}")

    table = squorum("status", *admin)
    assert (table.returncode, table.stderr) == (0, "")
    assert table.stdout.startswith("HEALTHY: 1 of 1 node is up and every shard has a leader.\n")
    shown = squorum("status", *admin, "-o", "json")
    assert json.loads(shown.stdout)["health"] == own_node.status()["health"] == "healthy"
    health = squorum("health", *admin)
    assert (health.returncode, health.stdout) == (0, "ready\n")

    sqs_of_own.create_queue(QueueName="located")
    located = squorum("status", *admin, "--queue", "located", "-o", "json")
    assert located.returncode == 0
    leaders = [partition["leader"] for partition in json.loads(located.stdout)["partitions"]]
    assert leaders == [own_node.status()["this_node"]]
    assert squorum("status", *admin, "--queue", "nowhere").returncode == 2


def test_status_lists_the_background_tasks(own_node):
    tasks = {task["name"]: task for task in own_node.status()["tasks"]}
    assert {"checkpointer", "mover", "replica-manager"} <= tasks.keys()
    watchdog = tasks["watchdog"]
    assert (watchdog["state"], watchdog["errors"], watchdog["last_error"]) == ("running", 0, None)
    metrics = own_node.admin_get("/metrics")[1].splitlines()
    assert 'squorum_task_errors_total{task="watchdog"} 0' in metrics


def test_a_node_that_waits_for_its_seeds_says_so(make_node):
    own, missing = f"127.0.0.1:{free_port()}", f"127.0.0.1:{free_port()}"
    seeds = ("--cluster-listen", own, "--advertise", own, "--seeds", f"{own},{missing}")
    node = make_node(arguments=seeds)
    node.spawn()
    admin = ("--admin", f"http://127.0.0.1:{node.admin_port}")
    wait_for(lambda: missing in node.readiness())

    assert node.admin_get("/health/live")[0] == 200
    assert node.admin_get("/health/ready")[0] == 503
    assert node.metric("squorum_ready") == 0
    table = squorum("status", *admin)
    assert table.returncode == 2
    assert missing in table.stdout
    health = squorum("health", *admin)
    assert health.returncode == 1
    assert missing in health.stdout


def test_who_is_not_there_is_unreachable():
    admin = ("--admin", f"http://127.0.0.1:{free_port()}")

    status = squorum("status", *admin)

    assert status.returncode == 2
    assert status.stdout.startswith(f"UNREACHABLE: cannot connect to {admin[1]}: ")
    for command in ("health", "queue list", "topic list", "keys", "node drain x", "upgrade finish"):
        failed = squorum(*command.split(), *admin)
        assert failed.returncode == 1
        assert f"cannot connect to {admin[1]}: " in failed.stdout + failed.stderr


def test_the_admin_flag_is_accepted_in_any_position(node):
    admin = ("--admin", f"http://127.0.0.1:{node.admin_port}")
    for words in (["status"], ["queue", "list"], ["topic", "list"], ["keys"]):
        for position in range(len(words) + 1):
            done = squorum(*words[:position], *admin, *words[position:])
            assert (done.returncode, done.stderr) == (0, ""), (words, position)
    for command in ("config", "serve"):
        assert "unexpected argument '--admin'" in squorum(*admin, command).stderr
