"""The cases for the commands that talk to a cluster."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any

from features.api import arn
from features.survey.actions import message
from features.survey.case import Call, Case, crowd, returned
from features.survey.routes import backlog, definitions
from features.survey.scene import Scene

RUNS = 3
# The value names the job that covers the command, or says why none does.
ELSEWHERE = {
    "backup restore": "the job `restore`",
    "bench": "every job whose baseline it measures",
    "chaos": "no job, because it runs for a given time",
    "cluster move": "the job `replace`, which copies replicas in the same way",
    "function run": "no job, because it runs until it is stopped",
    "keys new": "no job, because it only writes a file",
    "node add": "the job `replace`, which copies replicas in the same way",
    "node drain": "the job `replace`, which copies replicas in the same way",
    "node remove": "the job `replace`, which removes a member in the same way",
    "node replace": "the job `replace`",
    "scrub": "the job `scrub`",
}


def run(command: str, *words: str | Callable[[Call], str], **options: Any) -> Case:
    """Strings are split into words, but the result of a function is a single word."""
    split = [part for word in words for part in ([word] if callable(word) else word.split())]
    return replace(Case(command, {"words": split}, calls=RUNS), **options)


def exported(call: Call) -> str:
    (call.scene.bed.directory / "exported.json").write_bytes(call.scene.responses["export"][0])
    return "exported.json"


def peeked(offset: int) -> Callable[[Call], str]:
    return lambda call: call.returned("queue peek", "MessageId")[offset + call.number]


def endpoint(call: Call) -> str:
    return call.scene.bed.nodes[0].endpoint


def data_dir(call: Call) -> str:
    return str(call.scene.bed.nodes[0].data_dir)


def dead_letters(scene: Scene) -> int:
    return scene.bed.count("dead")


KEY = returned("user new-key", "access_key_id")
# A queue or a topic cannot be created again for a minute, so these differ from those of the actions.
OWN = "command-$number"

CASES = [
    *map(run, ["status", "health", "node list", "keys", "scrub status", "upgrade finish"]),
    *map(run, ["cluster rebalance pause", "cluster rebalance resume", "cluster rebalance status"]),
    run("cluster rebalance", "--dry-run"),
    run("cluster set", "--replication-factor 3 --yes"),
    run("shard recover", "--dry-run"),
    run("node prepare-stop", "--check"),
    run("top", "--once"),
    run("keys rotate", "session"),
    run("secure", "--check --data-dir", data_dir, calls=1, items=definitions),
    run("export", "-o json --no-schedules", calls=1, expect="crowd-0", items=definitions),
    run("apply", exported, "--check", variant="no changes", calls=1, items=definitions),
    run(
        "migrate",
        *("--from", endpoint, "--to", endpoint, "--to-region eu-west-1 --dry-run"),
        variant="dry run",
        calls=1,
        items=definitions,
    ),
    run("backup create", "backup --new-target", calls=1, items=backlog),
    run("queue list", expect="backlog"),
    run("queue history"),
    *(run(f"queue {name}", "backlog") for name in ("show", "attributes", "policy")),
    run("queue groups", "groups.fifo"),
    run("queue causes", "dead", items=dead_letters),
    run("queue peek", "backlog --body absent-text", variant="search", calls=1, items=backlog),
    run("queue send", "backlog", message),
    run("queue receive", "backlog --delete --count", lambda call: str(10 * call.scene.width)),
    run("queue peek", "backlog -o json", calls=1, expect="MessageId"),
    run("message resend", "backlog", peeked(0)),
    run("message delete", "backlog", peeked(RUNS)),
    run("message redrive", "backlog --destination inbox", peeked(2 * RUNS)),
    run("message release", "held --all --yes", calls=1, items=lambda scene: 100 * scene.width),
    run("queue redrive", "dead", calls=1, items=dead_letters),
    run("queue create", OWN),
    run("queue set", OWN, "--visibility-timeout 45s"),
    run("queue tags", OWN, "team=billing"),
    *(run(f"queue {name}", OWN) for name in ("pause", "resume")),
    run("topic list", expect="crowd-0"),
    run("topic show", "hub", expect="crowd-0"),
    run("topic publish", "plain", message),
    run("topic create", OWN),
    run("topic subscribe", OWN, OWN, "--grant -o json"),
    run("topic unsubscribe", returned("topic subscribe", "SubscriptionArn"), "--yes"),
    run("topic delete", OWN, "--yes"),
    run("schedule list", expect="crowd-0"),
    run("schedule create", OWN, "--rate 24h --queue inbox --role", arn("iam", "role/scheduler")),
    *(run(f"schedule {name}", OWN, "--yes") for name in ("show", "run", "disable", "enable")),
    run("schedule delete", OWN, "--yes"),
    run("user list", expect="crowd-0", items=crowd),
    run("user add", OWN, "--allow SendMessage --queue inbox"),
    run("user new-key", OWN, "-o json"),
    *(run(f"user {name}-key", KEY, "--yes") for name in ("disable", "enable", "remove")),
    run("policy explain", "--action SendMessage --queue inbox --user", OWN),
    run("user remove", OWN, "--yes"),
    run("function list", expect="crowd"),
    *(
        run(f"function {name}", "few", calls=1, items=lambda scene: scene.width)
        for name in ("resume", "pause")
    ),
    run("queue delete", OWN, "--yes"),
    run("queue purge", "backlog --yes", calls=1),
]
