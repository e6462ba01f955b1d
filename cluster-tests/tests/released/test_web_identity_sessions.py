"""Web identity needs no feature level, because older versions accept its roles and sessions."""

import pytest

from squorum_tests.nodes.released import RELEASES
from squorum_tests.programs.oidc_issuer import Issuer
from squorum_tests.sqs import client
from squorum_tests.sqs.identities import new_user, session_of
from squorum_tests.sqs.policies import allow
from squorum_tests.sqs.queue import code_of
from squorum_tests.sqs.web_identity import WebRole, trusting

(RELEASE,) = (release for release in RELEASES if str(release) == "0.2.0")


@pytest.mark.long("restarts a node with two versions")
def test_a_role_and_its_session_survive_a_rollback(make_node, tmp_path):
    node = make_node(program=RELEASE.binary())
    node.found_closed()
    node.start()
    assert node.stop() == 0
    with Issuer(tmp_path) as issuer:
        node.program, node.arguments = None, ("--oidc-issuers", issuer.url)
        node.start()
        statement = {**trusting(issuer.name), "Action": "sts:*"}
        statement["Condition"]["StringEquals"].pop(f"{issuer.name}:aud")
        role, token = WebRole(node.endpoint, statement), issuer.token()
        session = session_of(role.assume(token))
    assert node.stop() == 0
    node.program, node.arguments = RELEASE.binary(), ()
    node.start()

    assert code_of(client.of_service("sqs", node.endpoint, session).list_queues) is None
    assert code_of(client.of_service("iam", node.endpoint, session).list_users) == "AccessDenied"
    stored = role.iam.get_role(RoleName=role.name)["Role"]["AssumeRolePolicyDocument"]
    assert stored["Statement"] == [statement]
    sts = client.of_service("sts", node.endpoint, new_user(role.iam, "ana", allow("*")))
    assert (
        code_of(lambda: sts.assume_role(RoleArn=role.arn, RoleSessionName="ana")) == "AccessDenied"
    )
    assert role.error(token) is not None
