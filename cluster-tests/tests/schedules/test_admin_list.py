"""The admin API and the command line filter and count schedules, and tell when they ran."""

from urllib.parse import parse_qsl

from squorum_tests.nodes.shell import Shell
from squorum_tests.sqs.controls import get
from squorum_tests.sqs.schedule import FUTURE, fill
from squorum_tests.sqs.topic import queue_arn
from squorum_tests.waiting import wait_for

PAST = "at(2020-01-01T00:00:00)"


def test_schedules_are_filtered_and_counted(node, group, queue, tmp_path):
    jobs, full, missing = queue(), queue(), queue_arn("missing")
    fill(full)
    group.create("Blocked", full.arn, PAST)
    group.create("dead", missing, PAST, DeadLetterConfig={"Arn": jobs.arn})
    group.create("dropped", missing, PAST)
    group.create("locked", jobs.arn, FUTURE, State="DISABLED")
    group.create("sent", jobs.arn, PAST)

    def page(query: str) -> dict:
        return get(node, "/schedules", group=group.name, **dict(parse_qsl(query)))

    def names(query: str) -> str:
        found = page(query)
        assert found["total"] == {"count": len(found["schedules"]), "is_exact": True}
        return " ".join(it["name"] for it in found["schedules"])

    wait_for(lambda: names("state=completed") == "dead dropped sent")
    wait_for(lambda: names("outcome=failing") == "Blocked dead dropped")
    for query, expected in {
        "outcome=enqueued": "sent",
        "outcome=dead_lettered": "dead",
        "outcome=dropped": "dropped",
        "search=LOCK": "Blocked locked",
        "search=lock&state=enabled": "Blocked",
        "prefix=d&search=EA": "dead",
        "state=disabled&outcome=failing": "",
    }.items():
        assert names(query) == expected, query
    first = page("outcome=failing&limit=1")
    assert first["total"]["count"] == 3
    second = page(f"outcome=failing&after={first['next']}")
    assert (len(second["schedules"]), second.keys()) == (2, {"schedules"})

    shell = Shell(tmp_path, node)
    listed = shell.run("schedule", "list", "--group", group.name, "--outcome", "dead-lettered")
    (row,) = listed.splitlines()[1:]
    assert row.count("2020-01-01") == 1, "only the expression has the scheduled time"
    shown = shell.json("schedule", "show", f"{group.name}/dead")
    (summary,) = page("prefix=dead")["schedules"]
    assert summary["last_run_ended_at_ms"] == shown["last_run"]["ended_at_ms"]
    assert summary["last_run_at_ms"] == shown["last_run"]["scheduled"]["at_ms"]
