"""The cases for the admin API.

A value fills the part of the path that has its name. The value `json` is the body, and the others
form the query.
"""

import re
from dataclasses import replace
from functools import cache
from typing import Any

from features.api import arn, encode
from features.survey.actions import message
from features.survey.case import Call, Case, crowd, returned
from features.survey.scene import Scene
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.schedule import ROLE
from squorum_tests.sqs.signatures import Signer, admin_request, call_admin

DEFAULTS = {"account": ACCOUNT, "name": "backlog", "group": "default"}
QUEUE, TOPIC = "/queues/{account}/{name}", "/topics/{account}/{name}"
SCHEDULE = "/schedules/{group}/{name}"
SELECTIONS = 9
FEW = 3

# These routes need a lost node or an empty cluster. The value says what covers them.
ELSEWHERE = {
    "POST /nodes": "the job `replace`",
    "POST /recovery": "no job, because it needs a shard that has lost its majority",
    "POST /restore": "the job `restore`",
    "POST /restore/chunk": "the job `restore`",
    "POST /scrub": "the job `scrub`",
}


@cache
def positions(scene: Scene, queue: str, state: str) -> list[str]:
    path = QUEUE.format(account=ACCOUNT, name=queue) + "/messages"
    found: list[str] = []
    query = {"state": state, "limit": "1000"}
    while len(found) < SELECTIONS * 10 * scene.width:
        page = call_admin(ROOT, scene.bed.nodes[0], path, **query).json
        found += [entry["Position"] for entry in page["messages"]]
        query["token"] = page.get("next_token") or "end"
    return found


def on_messages(action: str, queue: str, state: str) -> Case:
    def selected(call: Call) -> list[str]:
        count = 10 * call.scene.width
        return positions(call.scene, queue, state)[call.number * count :][:count]

    values = {"name": queue, "json": {"positions": selected}}
    return Case(
        f"POST {QUEUE}/messages/{action}",
        values,
        calls=SELECTIONS,
        items=lambda scene: 10 * scene.width,
    )


def get(path: str, variant: str = "", /, expect: str = "", **values: Any) -> Case:
    return Case(f"GET {path}", values, variant, calls=24, expect=expect)


def post(path: str, variant: str = "", /, **body: Any) -> Case:
    return Case(f"POST {path}", {"json": body}, variant, calls=FEW)


def backlog(scene: Scene) -> int:
    return 100 * scene.count


def definitions(scene: Scene) -> int:
    """Counts the queues, topics, subscriptions and mappings of the crowd."""
    return 5 * scene.count


SNAPSHOT = {
    "snapshot": returned("POST /backup", "snapshot"),
    "node": returned("POST /backup", "node"),
    "group": "0",
}
CHECKS = [{"action": "sqs:SendMessage", "resource": arn("sqs", "backlog")}]

CASES = [
    *map(get, ["/health/live", "/health/ready", "/session", "/status", "/metrics", "/problems"]),
    *map(get, ["/history", "/keys", "/rebalance", "/recovery", "/restore", "/scrub"]),
    *map(get, [QUEUE, f"{QUEUE}/history", f"{QUEUE}/clients", f"{QUEUE}/links"]),
    Case("GET /access", calls=1, items=definitions),
    get("/status/queue", name="backlog"),
    get("/queues", expect="backlog"),
    get("/queues", "search", search="backlog", expect="backlog"),
    get(f"{QUEUE}/links", "many sources", name="dead", expect="crowd-"),
    get(f"{QUEUE}/messages", expect="Position", limit=lambda call: 10 * call.scene.width),
    get(f"{QUEUE}/groups", name="groups.fifo", expect="g1"),
    Case(f"GET {QUEUE}/causes", {"name": "dead"}, calls=FEW, items=lambda s: s.bed.count("dead")),
    on_messages("delete", "backlog", "visible"),
    on_messages("release", "held", "in-flight"),
    on_messages("redrive", "dead", "visible"),
    get("/topics", expect="crowd-"),
    get(TOPIC, name="plain", expect="inbox"),
    get(TOPIC, "many subscriptions", name="hub", expect="crowd-"),
    get(f"{TOPIC}/history", name="plain"),
    Case(f"POST {TOPIC}/match", {"name": "filtered", "json": {"message": message}}, calls=24),
    get("/functions", expect="crowd"),
    get("/functions/{name}/history", name="crowd"),
    # The response has the total number of schedules.
    Case("GET /schedules", calls=FEW, expect="crowd-", items=lambda scene: 10 * scene.count),
    get(SCHEDULE, name="crowd-0"),
    get(f"{SCHEDULE}/check", name="crowd-0", role=ROLE, target=arn("sqs", "inbox")),
    Case(f"POST {SCHEDULE}/run", {"name": "crowd-$number", "json": {}}),
    get("/policy/explain", user="crowd-0", action="sqs:SendMessage", queue="backlog"),
    post("/session/permissions", checks=lambda call: CHECKS * call.scene.width),
    replace(post("/access", step="grant"), calls=1, items=definitions),
    post("/cluster", replication_factor=3),
    post("/upgrade", step="finish"),
    post("/rebalance", step="resume"),
    post("/nodes/prepare-stop", action="check"),
    replace(post("/keys", keys=["session"]), reason="commits twice, and waits for every node"),
    replace(
        post("/backup", "begin", step="begin", max_pause_ms=3000),
        calls=1,
        reason="pauses and captures each of the nine Raft groups",
    ),
    Case("GET /backup/chunks", SNAPSHOT, calls=FEW, items=crowd),
    Case("GET /backup/chunk", SNAPSHOT, calls=FEW),
    replace(post("/backup", "end", step="end", snapshot=SNAPSHOT["snapshot"]), calls=1),
]


def request(case: Case, call: Call) -> bytes:
    node, path = call.scene.bed.nodes[0], case.action.split()[1]
    values = call.resolve(dict(case.values))
    parts = {name: values.pop(name, DEFAULTS[name]) for name in re.findall(r"{(\w+)}", path)}
    body = values.pop("json", None)
    query = {name: str(value) for name, value in values.items()}
    unsigned = admin_request(node, path.format(**parts), body, **query)
    # Only the owner of the data directory may use this route.
    if path == "/access":
        return encode(unsigned.having(**node.owner_headers()))
    return encode(Signer(ROOT, "squorum").sign(unsigned))
