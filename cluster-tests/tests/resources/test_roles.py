"""Roles in a resources file."""

import json

import pytest

from squorum_tests.programs.documents import blocks
from squorum_tests.programs.resources import User, wait_for_findings
from squorum_tests.repository import ROOT
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS, root_of
from squorum_tests.sqs.policies import allow, document, trust

WORKER = blocks("docs/secure/web-identity.md", "toml")[0]
TRUST = "assume-role-policy"


def file_with(name: str, settings: dict) -> str:
    return json.dumps({"roles": {name: {TRUST: trust("${account}"), **settings}}})


def test_apply_creates_and_updates_a_role_in_the_callers_account(other_user):
    user, iam = other_user, other_user.client("iam")
    first = file_with(
        "r", {"policy": document(allow("sqs:*", "arn:aws:sqs:${region}:${account}:q"))}
    )
    assert user.apply(first) == [("create", "r", [TRUST, "policy"])]
    assert user.apply(first) == []
    stored = iam.get_role_policy(RoleName="r", PolicyName="declared")["PolicyDocument"]
    assert stored["Statement"][0]["Resource"] == f"arn:aws:sqs:{user.region}:{OTHER_ACCOUNTS[0]}:q"

    iam.put_role_policy(RoleName="r", PolicyName="manual", PolicyDocument=document(allow("sns:*")))
    for changed in (
        {
            TRUST: trust("*"),
            "policy": document(allow("*")),
            "description": "a & b",
            "max-session-duration": 7200,
        },
        {TRUST: trust("${account}"), "policy": "", "description": ""},
    ):
        assert user.apply(file_with("r", changed)) == [("update", "r", list(changed))]
        assert user.apply(file_with("r", changed)) == []
    assert iam.list_role_policies(RoleName="r")["PolicyNames"] == ["manual"]


def test_every_key_of_the_schema_is_applied_but_not_exported(user):
    declared = {
        TRUST: json.loads(trust("*")),
        "policy": json.loads(document(allow("sqs:*"))),
        "description": "a & b",
        "max-session-duration": 7200,
    }
    schema = json.loads((ROOT / "docs/reference/resources.schema.json").read_text())
    assert declared.keys() == schema["definitions"]["role"]["properties"].keys()

    user.apply(file_with("complete", declared))
    iam = user.client("iam")
    role = iam.get_role(RoleName="complete")["Role"]
    assert declared == {
        TRUST: role["AssumeRolePolicyDocument"],
        "policy": iam.get_role_policy(RoleName="complete", PolicyName="declared")["PolicyDocument"],
        "description": role["Description"],
        "max-session-duration": role["MaxSessionDuration"],
    }
    assert "roles" not in json.loads(user.export("-o", "json"))


def test_a_role_is_created_before_the_policies_that_name_it(user):
    named = "arn:aws:iam::${account}:role/z"
    roles = {"a": {TRUST: trust(named)}, "z": {TRUST: trust("*")}}
    queues = {"q": {"policy": document(allow("sqs:*", Principal={"AWS": named}))}}
    changes = user.apply(json.dumps({"queues": queues, "roles": roles}))
    assert [name for _, name, _ in changes] == ["z", "a", "q"]


def test_mistakes_are_reported_before_any_change(user):
    for text, message in (
        ("[roles.x]", "assume-role-policy is required"),
        (file_with("a b", {}), "invalid role name"),
        (file_with("x", {TRUST: document(allow("sts:*"))}), "Missing required field Principal"),
        (file_with("x", {"policy": trust("*")}), "should not specify a principal"),
        (WORKER + WORKER.replace("roles.worker", "roles.Worker"), "already declared"),
    ):
        assert message in user.try_apply(text, "--dry-run").stderr


def test_without_authentication_a_role_does_not_block_the_queues(serve, tmp_path):
    (tmp_path / "roles.toml").write_text(f"{WORKER}\n[queues.orders]")
    node = serve("--resources", str(tmp_path / "roles.toml"))
    assert User(tmp_path, node.endpoint).queue_names() == ["orders"]
    assert "role worker: Authentication is not set up" in wait_for_findings(
        node, "resources-failed"
    )


@pytest.mark.long("starts a cluster")
def test_three_nodes_create_the_same_roles_at_once(make_local_cluster, tmp_path):
    roles = "".join(WORKER.replace("roles.worker", f"roles.r{number}") for number in range(20))
    (tmp_path / "roles.toml").write_text(f"account = '{OTHER_ACCOUNTS[0]}'\n{roles}")
    cluster = make_local_cluster("--resources", str(tmp_path / "roles.toml"))
    for node in cluster.nodes:
        node.found_closed()
    cluster.start()
    user = User(tmp_path, cluster.nodes[0].endpoint, root_of(OTHER_ACCOUNTS[0]))
    assert user.apply(roles, "--dry-run") == []
    for node in cluster.nodes:
        wait_for_findings(node)
        assert "cannot create" not in node.log_path.read_text()
