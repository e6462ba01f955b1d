"""The AWS CLI: version 1 as PyPI has it, version 2 as Debian 12 has it, which still speaks the Query
protocol."""

import json
import sys

import pytest

from squorum_tests.programs import clients, tour
from squorum_tests.sqs.schedule import sending_role, take_one

# Each call is a process that loads all of it.
pytestmark = [pytest.mark.timeout(900), pytest.mark.every_client]
COMMANDS = {
    "version-1": [str(clients.INSTALLED / "awscli/bin/aws")],
    "version-2": [clients.SYSTEM_PYTHON, "/usr/bin/aws"],
}


@pytest.mark.parametrize("version", COMMANDS)
def test_tour(node, unique, version):
    name = unique()
    aws = [*COMMANDS[version], "--endpoint-url", node.endpoint]
    command = [sys.executable, "tour.py", name, *aws]
    printed = clients.run(command, node.endpoint, clients.PROGRAMS / "awscli")
    tour.judge(printed, node.endpoint, name)


@pytest.mark.parametrize("version", COMMANDS)
def test_schedules(node, queue, unique, version):
    def scheduler(*arguments: str) -> dict:
        command = [*COMMANDS[version], "--endpoint-url", node.endpoint, "--output", "json"]
        printed = clients.run([*command, "scheduler", *arguments], node.endpoint, clients.PROGRAMS)
        return json.loads(printed or "{}")

    name, jobs = unique(), queue()
    target = {"Arn": jobs.arn, "RoleArn": sending_role(node.endpoint, name), "Input": "reminder"}
    created = scheduler(
        *("create-schedule", "--name", name, "--schedule-expression", "rate(1 day)"),
        *("--flexible-time-window", "Mode=OFF", "--target", json.dumps(target)),
    )
    assert take_one(jobs)["Body"] == "reminder"
    found = scheduler("get-schedule", "--name", name)
    assert (found["Arn"], found["ScheduleExpression"]) == (created["ScheduleArn"], "rate(1 day)")
    assert found["Target"].items() >= target.items()
    listed = scheduler("list-schedules", "--name-prefix", name)["Schedules"]
    assert [it["Arn"] for it in listed] == [created["ScheduleArn"]]
    scheduler("delete-schedule", "--name", name)
    assert scheduler("list-schedules", "--name-prefix", name)["Schedules"] == []
