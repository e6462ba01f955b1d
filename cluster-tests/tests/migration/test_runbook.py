"""Runs every command of the migration runbook, with a local server in place of Amazon SQS."""

import os
import re
import subprocess
from pathlib import Path

import pytest

from squorum_tests.nodes.node import binary
from squorum_tests.programs import migration
from squorum_tests.programs.documents import blocks
from squorum_tests.repository import ROOT
from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.identities import new_user
from squorum_tests.sqs.policies import allow
from squorum_tests.sqs.queue import create_queue
from squorum_tests.variants import long_variant

PAGE = "docs/start/migrating.md"
KEY = "aws_access_key_id = anything\naws_secret_access_key = anything\n"
# The complete output of the first two steps, which the page abridges or omits.
PREVIEW = """
Would create queue jobs
Would create queue orders.fifo

 QUEUE        MOVED  REMAINING  STATE    NEW URL
 jobs         0      120        pending  -
 orders.fifo  0      30         pending  -

Dry run: nothing was changed. The source has 150 messages.
"""
DEFINITIONS = """
Created queue jobs
Created queue orders.fifo

 QUEUE        MOVED  REMAINING  STATE    NEW URL
 jobs         0      120        pending  https://squorum.example.com:9324/000000000000/jobs
 orders.fifo  0      30         pending  https://squorum.example.com:9324/000000000000/orders.fifo

Copied the definitions. The source still has 150 messages.
"""


@pytest.mark.documented("squorum migrate")
@pytest.mark.parametrize(
    "source",
    ["squorum", long_variant("moto")],
    indirect=True,
)
def test_the_commands_print_what_the_page_shows(source, target, tmp_path: Path):
    old = client.sqs(source, region="eu-west-1")
    migration.fill(create_queue(old, "jobs"), 120)
    migration.fill(create_queue(old, "orders.fifo"), 30, groups=2)
    (tmp_path / "squorum").symlink_to(binary("squorum", "SQUORUM_BINARY"))
    (tmp_path / "credentials").touch(0o600)
    (tmp_path / "credentials").write_text(f"[aws]\n{KEY}[squorum]\n{KEY}")
    script = "".join(block for block in blocks(PAGE, "sh") if block.startswith("squorum migrate"))
    script = script.replace(
        "https://sqs.eu-west-1.amazonaws.com", f"{source} --from-region eu-west-1"
    )
    script = script.replace("https://squorum.example.com:9324", f"{target} --quiet-period 0")
    assert "https:" not in script
    done = subprocess.run(
        ["bash", "-euc", script],
        env=migration.environment(
            PATH=f"{tmp_path}:{os.environ['PATH']}",
            AWS_SHARED_CREDENTIALS_FILE=str(tmp_path / "credentials"),
        ),
        capture_output=True,
        text=True,
        timeout=migration.DEADLINE_SECONDS,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    printed = done.stdout.replace(target, "https://squorum.example.com:9324")
    abridged, *later_steps = blocks(PAGE, "text")
    assert printed.split() == "".join([PREVIEW, DEFINITIONS, *later_steps]).split(), printed
    start, end = (part.strip() for part in abridged.split("..."))
    assert PREVIEW.strip().startswith(start)
    assert PREVIEW.strip().endswith(end)
    orders = migration.find(client.sqs(target, region="eu-west-1"), "orders.fifo")
    migration.assert_in_order(orders, 30, groups=2)


def test_the_listed_permissions_are_sufficient(serve, tmp_path: Path):
    rows = [line.split("|") for line in (ROOT / PAGE).read_text().splitlines()]
    rows = [row for row in rows if len(row) == 5]
    endpoints, keys = [], []
    for column in (2, 3):
        node = serve(closed=True)
        cells = [row[column] + (row[2] if "The same" in row[column] else "") for row in rows]
        actions = re.findall(r"`(s[nq]s:[\w*]+)`", " ".join(cells))
        iam = client.of_service("iam", node.endpoint, access_keys.ROOT)
        endpoints.append(node.endpoint)
        keys.append(new_user(iam, "migration", allow(actions)))
    source, target = endpoints
    sqs, sns = (client.of_service(name, source, access_keys.ROOT) for name in ("sqs", "sns"))
    jobs = create_queue(sqs, "jobs")
    jobs.send()
    sqs.tag_queue(QueueUrl=jobs.url, Tags={"team": "blue"})
    topic = sns.create_topic(Name="events", Tags=[{"Key": "team", "Value": "blue"}])["TopicArn"]
    sns.subscribe(TopicArn=topic, Protocol="sqs", Endpoint=jobs.arn)
    file = {"AWS_SHARED_CREDENTIALS_FILE": str(access_keys.write(tmp_path / "keys", *keys))}
    profiles = ("--from-profile", keys[0].id, "--to-profile", keys[1].id)
    report = migration.migrate(source, target, *profiles, **file)
    assert (len(report["changes"]), report["moved"]) == (3, 1)
    assert migration.migrate(source, target, *profiles, **file)["changes"] == []
