"""A node never serves without authentication unless it is private or has been told to."""

import json

import pytest

from squorum_tests.nodes.cluster import Cluster, peers_on_loopback
from squorum_tests.nodes.commands import run_as_user
from squorum_tests.nodes.node import Node, free_port
from squorum_tests.nodes.peer_port import refusal
from squorum_tests.nodes.securing import root_keys, secure
from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.access_keys import ANY, OTHER_ACCOUNTS, ROOT, AccessKey
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.every_action import get_call
from squorum_tests.sqs.queue import code_of
from squorum_tests.sqs.signatures import admin_request
from squorum_tests.waiting import wait_for

ALLOW = "SQUORUM_ALLOW_UNAUTHENTICATED"
ROOT_FILE = "SQUORUM_ROOT_CREDENTIALS_FILE"
REFUSAL = "rejecting all clients"
# The simplest reason to need authentication that opens no port to other machines.
PROXIED = {"SQUORUM_TRUSTED_PROXIES": "127.0.0.9"}


def lists(node: Node, key: AccessKey) -> str | None:
    return code_of(client.of_service("sqs", node.endpoint, key).list_queues)


def codes(node: Node) -> list[str]:
    node.proves_ownership = True
    return [finding["code"] for finding in node.status()["findings"]]


def restart_refusing(node: Node, **variables: str) -> None:
    assert node.stop() == 0
    node.environment |= variables
    node.spawn()
    node.wait_for_log(REFUSAL)


@pytest.mark.core
def test_root_credentials_stop_an_open_node_until_it_is_secured(own_node):
    client.sqs(own_node.endpoint).create_queue(QueueName="jobs")
    client.sqs(own_node.endpoint, account=OTHER_ACCOUNTS[0]).create_queue(QueueName="jobs")
    file = access_keys.write(own_node.directory / "root", ROOT)
    restart_refusing(own_node, **{ROOT_FILE: str(file)})

    host = f"{own_node.place.host}:{own_node.port}"
    answer = get_call(host, "ListQueues", {}).send()
    assert (answer.status, b"`squorum secure`" in answer.body) == (503, True), answer
    assert {lists(own_node, key) for key in (ANY, ROOT)} == {"ServiceUnavailable"}
    for path in ("/status", "/metrics", "/queues", f"/queues/{ACCOUNT}/jobs/messages"):
        assert admin_request(own_node, path).send().status == 503, path
    assert "`squorum secure`" in own_node.readiness()
    assert admin_request(own_node, "/health/live").send().status == 200
    cluster = Cluster([own_node])
    for owner in ((), ("--data-dir", str(own_node.data_dir))):
        status = cluster.command(0, "status", *owner)
        assert status.returncode != 0
        assert "squorum secure" in status.stdout + status.stderr
        assert "network" not in status.stdout

    # The file's key becomes the root key, and only the other account gets a new one.
    roots = root_keys(secure(cluster))
    assert (roots.pop(ACCOUNT), list(roots)) == (ROOT, [OTHER_ACCOUNTS[0]])
    own_node.wait_until_ready()
    assert [lists(own_node, key) for key in (ANY, ROOT)] == ["InvalidClientTokenId", None]
    assert "root-credentials-unused" not in codes(own_node)


def test_an_unreadable_file_stops_an_open_node_even_with_consent(own_node):
    restart_refusing(own_node, **{ROOT_FILE: "missing", ALLOW: "true"})
    assert lists(own_node, ANY) == "ServiceUnavailable"
    assert "authentication-required" in codes(own_node)


def test_with_consent_the_keys_are_installed_but_not_required(own_node):
    assert own_node.stop() == 0
    file = access_keys.write(own_node.directory / "root", ROOT)
    own_node.environment |= {ROOT_FILE: str(file), ALLOW: "true"}
    own_node.start()
    own_node.wait_for_log("installed the keys of the root credentials file")
    assert lists(own_node, ANY) is None
    assert client.of_service("iam", own_node.endpoint, ROOT).list_users()["Users"] == []
    assert "authentication-not-enforced" in codes(own_node)
    assert secure(Cluster([own_node])) == {"root_keys": []}
    assert [lists(own_node, key) for key in (ANY, ROOT)] == ["InvalidClientTokenId", None]


def test_a_file_does_not_revive_a_key_in_a_cluster_that_has_others(own_node):
    secure(Cluster([own_node]))
    repeated = Cluster([own_node]).command(0, "secure", "--data-dir", str(own_node.data_dir))
    assert "--new-root-key" in repeated.stderr
    assert own_node.stop() == 0
    file = access_keys.write(own_node.directory / "root", ROOT)
    own_node.environment |= {ROOT_FILE: str(file), ALLOW: "true"}
    own_node.start()
    assert "root-credentials-unused" in codes(own_node)
    assert lists(own_node, ROOT) == "InvalidClientTokenId"


@pytest.mark.parametrize("has_run", [False, True])
def test_a_root_file_that_others_can_read_is_rejected(make_node, has_run):
    node = make_node()
    node.found_closed()
    if has_run:
        node.start()
        assert node.stop() == 0
    (node.directory / "root-credentials").chmod(0o644)
    assert "mode 0644" in refusal(node)


@pytest.mark.parametrize(
    "name",
    ["SQUORUM_ROOT_CREDENTIAL_FILE", "SQUORUM_ROOT_CREDENTIALS", "SQORUM_ROOT_CREDENTIALS_FILE"],
)
def test_a_misspelled_variable_stops_the_node(make_node, name):
    node = make_node()
    node.environment[name] = "root"
    assert f"{name}; rename it to {ROOT_FILE}" in refusal(node)
    assert not node.data_dir.exists()


@pytest.mark.core
def test_a_new_node_that_could_not_serve_creates_nothing(make_node):
    node = make_node(arguments=("--listen", f"0.0.0.0:{free_port()}"))
    error = refusal(node)
    assert all(it in error for it in ("0.0.0.0", "squorum secure", "--allow-unauthenticated"))
    assert not node.data_dir.exists()


def test_the_banner_says_who_can_connect(cluster):
    node = cluster.nodes[0]
    node.wait_for_log(f"Anyone who can reach 0.0.0.0:{node.port} and 0.0.0.0:{node.admin_port}")


def test_proxy_protocol_needs_trusted_proxies(make_node):
    endpoint = ("--listen", f"balanced=127.0.0.1:{free_port()}")
    node = make_node(arguments=(*endpoint, "--proxy-protocol", "balanced"))
    assert "proxy-protocol needs trusted-proxies" in refusal(node)


@pytest.mark.parametrize(
    "setting",
    [
        "allow-unauthenticated",
        "allow-unsigned-unsubscribe",
        "auto-create-queues",
        "immediate-recreate-and-purge",
        "require-tls",
    ],
)
def test_false_overrides_the_file(tmp_path, setting):
    (tmp_path / "node.toml").write_text(f'{setting} = true\ntrusted-proxies = "10.0.0.1"')

    def value(*flags: str, **variables: str) -> str:
        command = ("config", "show", "--config", "node.toml", "--output", "json", *flags)
        shown = json.loads(run_as_user(tmp_path, *command, **variables).stdout)["settings"]
        return next(it["value"] for it in shown if it["name"] == setting)

    variable = "SQUORUM_" + setting.upper().replace("-", "_")
    assert value() == "true"
    assert value(**{variable: "false"}) == value(f"--{setting}=false") == "false"
    assert value(f"--{setting}", **{variable: "false"}) == "true"


def test_a_starting_node_shows_its_state_only_to_its_owner(make_node):
    """It waits for its seeds, so it cannot know whether its cluster requires authentication."""
    node = make_node(arguments=peers_on_loopback(3)[0])
    node.environment |= PROXIED
    node.spawn()
    node.proves_ownership = True
    wait_for(lambda: node.admin_get("/status")[0] == 200)
    assert [admin_request(node, path).send().status for path in ("/status", "/metrics")] == [
        503,
        503,
    ]


def test_an_open_cluster_replicates_until_it_is_secured(make_local_cluster):
    cluster = make_local_cluster()
    for node in cluster.nodes:
        node.use_cluster_secret()
        node.environment |= PROXIED
    cluster.spawn()
    for node in cluster.nodes:
        node.wait_for_log(REFUSAL)
        assert lists(node, ANY) == "ServiceUnavailable"
    root = root_keys(secure(cluster, "--prepare"))[ACCOUNT]
    assert lists(cluster.nodes[1], root) == "ServiceUnavailable"
    secure(cluster)
    for node in cluster.nodes:
        node.wait_until_ready()
        assert [lists(node, key) for key in (ANY, root)] == ["InvalidClientTokenId", None]


def test_restoring_an_open_backup_does_not_open_the_node(own_node, serve, tmp_path):
    client.sqs(own_node.endpoint).create_queue(QueueName="jobs")
    location = str(tmp_path / "backups")
    assert Cluster([own_node]).command(0, "backup", "create", location).returncode == 0
    target = serve(closed=True)
    restore = ("backup", "restore", location, "--disable-authentication", "--yes")
    admin = f"http://{target.place.host}:{target.admin_port}"
    done = run_as_user(tmp_path, *restore, SQUORUM_ADMIN=admin, **ROOT.environment)
    assert done.returncode == 0, done.stderr
    assert "`squorum secure`" in done.stdout + done.stderr
    assert lists(target, ANY) == "ServiceUnavailable"
    assert root_keys(secure(Cluster([target])))[ACCOUNT] == ROOT
    assert client.of_service("sqs", target.endpoint, ROOT).get_queue_url(QueueName="jobs")
