"""A session ends with the access key from which it derives."""

import pytest

from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT, AccessKey
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.identities import new_key, new_user, session_of
from squorum_tests.sqs.policies import allow, trust
from squorum_tests.sqs.queue import code_of
from squorum_tests.sqs.schedule import new_role
from squorum_tests.sqs.signatures import Request, Signer

ENDED = "InvalidClientTokenId"


def check_sessions_end(nodes, name):
    def sts(key, node=nodes[0]):
        return client.of_service("sts", node.endpoint, key)

    def assume(key):
        return session_of(sts(key).assume_role(RoleArn=role, RoleSessionName="work"))

    def results():
        return {code_of(it.get_caller_identity) for it in clients}, {
            it.send().status for it in urls
        }

    iam = client.of_service("iam", nodes[0].endpoint, ROOT)
    key, other_key = new_user(iam, name, allow("*")), new_key(iam, name)
    role = new_role(iam, name, allow("*"), trust=trust(ACCOUNT))
    own = session_of(sts(key).get_session_token())
    sessions, other = (own, assume(key), assume(assume(own))), assume(other_key)
    clients = [sts(it, node) for it in sessions for node in nodes]
    listing = [
        Request("GET", f"{it.place.host}:{it.port}", query=(("Action", "ListQueues"),))
        for it in nodes
    ]
    urls = [Signer(it).presign(request) for it in sessions for request in listing]

    assert results() == ({None}, {200})
    iam.update_access_key(UserName=name, AccessKeyId=key.id, Status="Inactive")
    assert results() == ({ENDED}, {403})
    iam.update_access_key(UserName=name, AccessKeyId=key.id, Status="Active")
    assert results() == ({None}, {200})
    iam.delete_access_key(UserName=name, AccessKeyId=key.id)
    assert results() == ({ENDED}, {403})
    assert code_of(sts(other).get_caller_identity) is None


def test_sessions_end_with_their_key(node, unique):
    check_sessions_end([node], unique())


@pytest.mark.long("starts three nodes")
def test_sessions_end_on_every_node(closed_cluster):
    check_sessions_end(closed_cluster.nodes, "ana")


def test_a_root_session_ends_with_its_key(node, iam):
    made = iam.create_access_key()["AccessKey"]
    key = AccessKey(made["AccessKeyId"], made["SecretAccessKey"])
    session = session_of(client.of_service("sts", node.endpoint, key).get_session_token())
    sts = client.of_service("sts", node.endpoint, session)
    assert code_of(sts.get_caller_identity) is None
    iam.delete_access_key(AccessKeyId=key.id)
    assert code_of(sts.get_caller_identity) == ENDED
