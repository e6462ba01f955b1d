"""`squorum export` from Squorum and from other servers."""

import json
import tomllib

import pytest

from squorum_tests.programs import moto
from squorum_tests.programs.resources import EVERYTHING, EXAMPLE, User
from squorum_tests.programs.web_endpoint import Response, WebEndpoint
from squorum_tests.repository import ROOT
from squorum_tests.sqs import access_keys


@pytest.mark.parametrize("format", ["toml", "json"])
def test_export_apply_and_export_again_gives_the_same_file(user, other_user, format):
    user.apply(EVERYTHING.read_text())
    exported = user.export("-o", format)
    assert user.apply(exported) == []
    other_user.apply(exported)
    assert other_user.export("-o", format) == exported
    orders = other_user.attributes("orders")
    statement = json.loads(orders["Policy"])["Statement"][0]
    assert statement["Resource"] == orders["QueueArn"]
    assert f"arn:aws:iam::{other_user.key.id}:root" in statement["Principal"]["AWS"]


def test_every_key_of_the_schema_is_applied_and_exported(user):
    user.apply(EVERYTHING.read_text())
    declared = resources_of(tomllib.loads(EVERYTHING.read_text()))
    exported = resources_of(json.loads(user.export("-o", "json")))
    # The server changes the notation of these documents.
    documents = {"policy", "filter-policy", "subscriptions"}
    for name, settings in declared.items():
        assert settings.keys() <= exported[name].keys(), name
        for key in settings.keys() - documents:
            assert exported[name][key] == settings[key], (name, key)
    schema = json.loads((ROOT / "docs/reference/resources.schema.json").read_text())
    # Users and roles are not exported, so other tests read their keys back through the IAM API.
    # test_declared_schedules.py covers the keys of schedules and their groups.
    for kind in ("user", "role", "schedule", "schedule-group"):
        del schema["definitions"][kind]
    keys = {(kind, key) for kind, it in schema["definitions"].items() for key in it["properties"]}
    used = {(name[0], key) for name, settings in declared.items() for key in settings}
    others = {("topic", "archive-policy"), ("topic", "data-protection-policy")}
    assert keys ^ used == {*others, ("subscription", "url")}


def test_an_open_node_keeps_a_data_protection_policy(make_node, tmp_path):
    if access_keys.is_secured:
        pytest.skip("a cluster with authentication rejects the policy")
    (node := make_node()).start()
    user = User(tmp_path, node.endpoint)
    policy = {"Name": "none", "Version": "2021-06-01", "Statement": []}
    file = json.dumps({"topics": {"events": {"data-protection-policy": policy}}})
    user.apply(file)
    assert user.apply(file) == []
    exported = json.loads(user.export("-o", "json"))
    assert exported["topics"]["events"]["data-protection-policy"] == policy


def resources_of(file: dict) -> dict[tuple, dict]:
    found = {("queue", name): queue for name, queue in file["queues"].items()}
    for name, topic in file["topics"].items():
        found["topic", name] = topic
        found |= {("subscription", name, it.get("queue")): it for it in topic["subscriptions"]}
    return found | {("mapping", it["queue"]): it for it in file["mappings"]}


def test_references_to_deleted_queues_are_left_out(user, other_user):
    user.apply(EVERYTHING.read_text())
    for name in ("orders-dead", "jobs.fifo"):
        user.client("sqs").delete_queue(QueueUrl=user.queue_url(name))
    result = user.run("export")
    assert result.stderr.count("was left out") == 4, result.stderr
    other_user.apply(result.stdout)
    assert other_user.export() == result.stdout


@pytest.mark.long("creates enough resources for several pages of each list")
def test_lists_with_several_pages_are_complete(user):
    queues = {f"q{number}": {} for number in range(1001)}
    some = list(queues)[:101]
    topics = {name: {} for name in some} | {"t": {"subscriptions": [{"queue": q} for q in some]}}
    mappings = [{"queue": name, "function": "resize", "enabled": False} for name in some]
    file = json.dumps({"queues": queues, "topics": topics, "mappings": mappings})
    user.apply(file)
    assert user.apply(file) == []
    exported = json.loads(user.export("-o", "json"))
    assert len(resources_of(exported | {"topics": {"t": exported["topics"]["t"]}})) == 1204
    assert len(exported["topics"]) == 102


def serve_only_sqs(request) -> Response:
    """Responds as an emulator that has one queue and no other API."""
    attributes = {"QueueArn": "arn:aws:sqs:elasticmq:000000000000:a", "VisibilityTimeout": "7"}
    output = {"QueueUrls": ["http://127.0.0.1/queue/a"], "Attributes": attributes}
    if request.body.startswith(b"{"):
        return Response(body=output, headers={"Content-Type": "application/x-amz-json-1.0"})
    return Response(
        400, b"<ErrorResponse><Error><Code>InvalidAction</Code></Error></ErrorResponse>"
    )


def test_an_endpoint_without_sns_and_lambda_exports_its_queues(tmp_path):
    with WebEndpoint() as server:
        for path in ("/2015-03-31/event-source-mappings/", "/schedule-groups"):
            server.route(path, serve_only_sqs)
        result = User(tmp_path, server.route("/", serve_only_sqs).url).run("export")
    assert (result.returncode, result.stdout) == (0, "[queues.a]\nvisibility-timeout = 7\n")
    assert "the SNS API" in result.stderr
    assert "the Lambda API" in result.stderr
    assert "the Scheduler API" in result.stderr


@pytest.mark.long("starts moto")
def test_definitions_move_between_moto_and_squorum(user, tmp_path):
    with moto.running() as server:
        other = User(tmp_path, server.endpoint, access_keys.ANY)
        file = EXAMPLE + "filter-policy.kind = ['a']\n[queues.'b.fifo']\ntags.team = 'shop'"
        assert len(other.apply(file)) == 5
        assert other.apply(file) == []
        exported = other.export()
    user.apply(exported)
    assert user.apply(file) == []
