"""Terraform makes users, keys, policies, roles, queues, topics and mappings, finds them as it made
them, and takes them away. It runs in the network of a node, from where nothing else can be reached."""

import json
import os
import shutil
import subprocess

import pytest

from squorum_tests.machines.network import HOST_OCTET
from squorum_tests.programs import clients
from squorum_tests.programs.function import Function
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT, AccessKey
from squorum_tests.sqs.bulk import wait_until_empty
from squorum_tests.sqs.client import ACCOUNT, REGION
from squorum_tests.sqs.identities import session_of
from squorum_tests.sqs.mapping import lambda_at
from squorum_tests.sqs.queue import Queue, code_of

# The provider alone is a program of 700 MB.
pytestmark = [pytest.mark.timeout(900), pytest.mark.long("takes minutes")]
PLUGINS = os.environ.get("SQUORUM_TERRAFORM_PLUGINS", "")


@pytest.fixture
def cluster(make_cluster):
    """Three nodes, not yet started."""
    if shutil.which("terraform") is None or not PLUGINS:
        pytest.skip("needs terraform, and SQUORUM_TERRAFORM_PLUGINS: a mirror with hashicorp/aws")
    return make_cluster()


@pytest.fixture
def function(cluster):
    subnet = cluster.places[0].host.rpartition(".")[0]
    with Function("resize", host=f"{subnet}.{HOST_OCTET}") as function:
        yield function


@pytest.fixture
def closed_cluster(cluster, function):
    for node in cluster.nodes:
        node.found_closed()
        node.environment["SQUORUM_FUNCTION"] = f"{function.name}={function.url}"
    cluster.start()
    return cluster


@pytest.fixture
def terraform(closed_cluster, tmp_path):
    """Runs a command of it, and gives what it printed."""
    place = closed_cluster.places[0]
    for configuration in (clients.PROGRAMS / "terraform").glob("*.tf"):
        shutil.copy(configuration, tmp_path)
    environment = {
        **clients.environment(""),
        **ROOT.environment,
        "CHECKPOINT_DISABLE": "1",
        "TF_CLI_CONFIG_FILE": os.devnull,
        "TF_IN_AUTOMATION": "1",
        "TF_VAR_endpoint": f"http://{place.host}:{place.port}",
    }
    del environment["AWS_ENDPOINT_URL"]

    def run(*arguments: str) -> str:
        command = [*place.enter, "terraform", *arguments]
        done = subprocess.run(
            command, cwd=tmp_path, env=environment, capture_output=True, text=True, timeout=600
        )
        assert done.returncode == 0, f"{arguments}: {done.returncode}\n{done.stdout}{done.stderr}"
        return done.stdout

    run("init", "-no-color", f"-plugin-dir={PLUGINS}")
    return run


@pytest.mark.lambda_fact("3.6-8")
def test_it_makes_what_it_is_told(closed_cluster, terraform, function):
    terraform("apply", "-no-color", "-auto-approve")
    # Nothing is to be changed: all reads back as it was set.
    terraform("plan", "-no-color", "-detailed-exitcode")
    made = {name: of["value"] for name, of in json.loads(terraform("output", "-json")).items()}
    worker = AccessKey(made["worker"]["id"], made["worker"]["secret"])
    endpoint = closed_cluster.endpoints[1]
    root = client.of_service("sqs", endpoint, ROOT)
    url = root.get_queue_url(QueueName="orders")["QueueUrl"]
    queue = Queue(client.of_service("sqs", endpoint, worker), url)
    queue.send("by the queue's policy")
    assert queue.bodies(wait=5) == ["by the queue's policy"]
    assert code_of(queue.purge) == "AccessDenied"
    sts = client.of_service("sts", endpoint, worker)
    session = session_of(sts.assume_role(RoleArn=made["purger"], RoleSessionName="purge"))
    Queue(client.of_service("sqs", endpoint, session), url).purge()
    check_topics(terraform, endpoint, worker)
    check_mappings(terraform, endpoint, function)
    terraform("destroy", "-no-color", "-auto-approve")
    assert code_of(queue.receive) == "InvalidClientTokenId"
    assert client.of_service("iam", endpoint, ROOT).list_users()["Users"] == []
    assert client.of_service("sns", endpoint, ROOT).list_topics()["Topics"] == []
    assert lambda_at(endpoint, ROOT).list_event_source_mappings()["EventSourceMappings"] == []


def check_topics(terraform, endpoint: str, worker: AccessKey) -> None:
    """The worker may publish by the topic's policy alone. A filter is changed in place."""
    sqs, sns = (client.of_service(name, endpoint, ROOT) for name in ("sqs", "sns"))
    billing, ledger = (
        Queue(sqs, sqs.get_queue_url(QueueName=name)["QueueUrl"])
        for name in ("billing", "ledger.fifo")
    )
    topics = f"arn:aws:sns:{REGION}:{ACCOUNT}"

    def billed() -> list[str]:
        publisher = client.of_service("sns", endpoint, worker)
        for kind in ("order", "refund"):
            message = json.dumps({"event": {"kind": kind}})
            publisher.publish(TopicArn=f"{topics}:events", Message=message)
        return [json.loads(body)["event"]["kind"] for body in billing.bodies(VisibilityTimeout=900)]

    assert billed() == ["order"]
    terraform("apply", "-no-color", "-auto-approve", "-var=billed_kind=refund")
    assert billed() == ["refund"]
    sns.publish(TopicArn=f"{topics}:payments.fifo", Message="paid", MessageGroupId="g")
    assert [json.loads(body)["Message"] for body in ledger.bodies()] == ["paid"]


def check_mappings(terraform, endpoint: str, function: Function) -> None:
    """The filter, the concurrency limit and the tags are removed in place."""
    sqs = client.of_service("sqs", endpoint, ROOT)
    photos = Queue(sqs, sqs.get_queue_url(QueueName="photos")["QueueUrl"])
    kept, dropped = (json.dumps({"kind": kind}) for kind in ("photo", "video"))
    for body in (kept, dropped):
        photos.send(body)
    wait_until_empty(photos)
    assert function.bodies == [kept]
    terraform("apply", "-no-color", "-auto-approve", "-var=selective=false")
    terraform("plan", "-no-color", "-detailed-exitcode", "-var=selective=false")
    photos.send(dropped)
    wait_until_empty(photos)
    assert function.bodies == [kept, dropped]
