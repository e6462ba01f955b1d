"""`AssumeRoleWithWebIdentity` accepts exactly the valid tokens, and clients can use its sessions."""

import hmac
import json
import subprocess
import sys
import time

import pytest
from botocore.exceptions import ClientError

from squorum_tests.nodes.commands import environment_of_user, run_as_user
from squorum_tests.programs.documents import blocks
from squorum_tests.programs.oidc_issuer import (
    AUDIENCE,
    KEY_TYPES,
    SUBJECT,
    Issuer,
    SigningKey,
    encode,
)
from squorum_tests.programs.resources import User
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.identities import session_of
from squorum_tests.sqs.policies import allow, document
from squorum_tests.sqs.queue import code_of
from squorum_tests.sqs.web_identity import INVALID, WebRole, trusting

SHARED_SECRET = b"s" * 32


@pytest.fixture(scope="module")
def issuer(tmp_path_factory):
    with Issuer(tmp_path_factory.mktemp("issuer")) as issuer:
        issuer.keys = [SigningKey(issuer.directory, it) for it in KEY_TYPES]
        unusable = [{"kty": "oct", "kid": "shared", "k": encode(SHARED_SECRET)}, {"kty": "future"}]
        issuer.published += unusable + [key.jwk for key in issuer.keys]
        yield issuer


@pytest.fixture(scope="module")
def shared_nodes(start_closed_for_module, issuer):
    return [
        start_closed_for_module(
            "--oidc-issuers", issuer.url, "--oidc-audiences", f"{AUDIENCE},second"
        )
    ]


@pytest.fixture
def role(node, issuer):
    return WebRole(node.endpoint, trusting(issuer.name))


@pytest.fixture
def pod(node, issuer, role, tmp_path):
    """The environment of a pod."""
    (tmp_path / "token").write_text(issuer.token() + "\n")
    return {
        "AWS_ROLE_ARN": role.arn,
        "AWS_WEB_IDENTITY_TOKEN_FILE": str(tmp_path / "token"),
        "AWS_ENDPOINT_URL": node.endpoint,
        "AWS_DEFAULT_REGION": client.REGION,
        "SQUORUM_ADMIN": f"http://127.0.0.1:{node.admin_port}",
    }


def test_a_token_gives_a_session_with_the_permissions_of_the_role(node, issuer, role):
    result = role.assume(issuer.token(aud=["unrelated", AUDIENCE]))
    assert (result["SubjectFromWebIdentityToken"], result["Audience"]) == (SUBJECT, AUDIENCE)
    assert result["Provider"] == f"arn:aws:iam::{ACCOUNT}:oidc-provider/{issuer.name}"
    arn = f"arn:aws:sts::{ACCOUNT}:assumed-role/{role.name}/pod"
    assert result["AssumedRoleUser"] == {"Arn": arn, "AssumedRoleId": f"{role.id}:pod"}
    sqs, sns = (client.of_service(it, node.endpoint, session_of(result)) for it in ("sqs", "sns"))
    assert (code_of(sqs.list_queues), code_of(sns.list_topics)) == (None, "AuthorizationError")
    role.iam.delete_role_policy(RoleName=role.name, PolicyName="own")
    assert code_of(sqs.list_queues) == "AccessDenied"


def test_every_type_of_key_works_with_and_without_its_id(issuer, role):
    for key in issuer.keys:
        assert role.error(key.sign(issuer.claims(aud=AUDIENCE))) is None, key.algorithm
        assert role.error(key.sign(issuer.claims(), kid=None)) is None, key.algorithm


def test_claims(issuer, role):
    now = time.time()
    for changed, code in (
        ({"nbf": now + 30}, None),
        ({"nbf": None, "kubernetes.io": {"namespace": "shop"}}, None),
        ({"exp": now - 90}, "ExpiredTokenException"),
        ({"nbf": now + 1800}, INVALID),
        ({"nbf": "tomorrow"}, INVALID),
        ({"aud": "other"}, INVALID),
        ({"aud": []}, INVALID),
        ({"aud": "second"}, "AccessDenied"),
        ({"iss": issuer.url + "/"}, INVALID),
        ({"sub": SUBJECT + "2"}, "AccessDenied"),
        ({"https://aws.amazon.com/tags": {"principal_tags": {"a": ["b"]}}}, INVALID),
        *(({name: None}, INVALID) for name in ("iss", "sub", "aud", "exp")),
    ):
        assert role.error(issuer.token(**changed)) == code, changed


ACTOR, NOT_ACTOR = ("StringEquals", "actor", "eve"), ("StringNotEquals", "actor", "ana")
ANY_GROUP = ("ForAnyValue:StringEquals", "groups", "admins")
MANY_CLAIMS = {f"a{number}": "" for number in range(900)}


def condition_on(issuer, operator: str, claim: str, value: str) -> dict:
    return {operator: {f"{issuer.name}:{claim}": value}}


def trusting_if(issuer, condition: dict) -> dict:
    """Returns a statement that restricts the subject too little to decide any of these tests."""
    subjects = {"StringLike": {f"{issuer.name}:sub": [SUBJECT, "ana"]}}
    return trusting(issuer.name) | {"Condition": subjects | condition}


@pytest.mark.parametrize(
    ("condition", "denied", "allowed"),
    [
        (ACTOR, {"actor": "eve"}, {"actor": "Eve"}),
        (ACTOR, {"Actor": "eve"}, {}),
        (ACTOR, {"ACTOR": "eve", "actor": "ana"}, {"actor": {"name": "eve"}}),
        (ACTOR, {"ACTOR": "ana", "actor": "eve"}, {"other:actor": "eve"}),
        (ACTOR, {"actor": ["ana", "eve"]}, {"actor": []}),
        (ACTOR, {**MANY_CLAIMS, "actor": "eve"}, MANY_CLAIMS),
        (NOT_ACTOR, {"actor": ["ana", "eve"]}, {"actor": "ana"}),
        (NOT_ACTOR, {}, {"actor": ["ana"]}),
        (ANY_GROUP, {"groups": ["x"] * 2000 + ["admins"]}, {"groups": ["x"]}),
        (("StringLike", "ReF", "*/pull"), {"ref": "x" * 10_000 + "/pull"}, {"ref": "main"}),
        (("StringEquals", "cognito:username", ""), {"cognito:username": ""}, {}),
        (("StringLike", "iss", "http*"), {}, None),
        (("StringEquals", "oaud", "other"), {"aud": [AUDIENCE, "other"]}, {"oaud": "other"}),
        (("StringEquals", "sub", "eve"), None, {"SUB": "eve"}),
        (("Bool", "email_verified", "false"), {"email_verified": False}, {"email_verified": True}),
        (("NumericGreaterThan", "run_attempt", "1"), {"run_attempt": 2}, {"run_attempt": "1"}),
        (("Null", "environment", "true"), {}, {"environment": "staging"}),
    ],
)
def test_a_deny_on_a_claim_applies(node, issuer, condition, denied, allowed):
    deny = {"Effect": "Deny", "Condition": condition_on(issuer, *condition)}
    role = WebRole(node.endpoint, trusting(issuer.name), trusting(issuer.name) | deny)
    for claims, code in ((denied, "AccessDenied"), (allowed, None)):
        assert claims is None or role.error(issuer.token(**claims)) == code


@pytest.mark.parametrize(
    ("condition", "allowed", "denied"),
    [
        (ACTOR, {"actor": "eve"}, {"actor": "ana", "Actor": "eve"}),
        (ACTOR, {"actor": "eve", "Actor": "eve"}, {"actor": ["ana", "eve"]}),
        (ANY_GROUP, {"groups": ["x", "admins"]}, {"groups": ["x"], "Groups": ["admins"]}),
        (("ForAnyValue:StringEquals", "amr", "mfa"), {"amr": ["pwd", "mfa"]}, {"AMR": ["mfa"]}),
        (("StringEquals", "sub", "ana"), {"sub": "ana", "Sub": "eve"}, {"Sub": "ana"}),
        (("StringEquals", "aud", "second"), {"aud": "second"}, {"AUD": "second"}),
    ],
)
def test_an_allow_on_a_claim_needs_an_unambiguous_match(node, issuer, condition, allowed, denied):
    role = WebRole(node.endpoint, trusting_if(issuer, condition_on(issuer, *condition)))
    assert role.error(issuer.token(**allowed)) is None
    assert role.error(issuer.token(**denied)) == "AccessDenied"


def test_a_claim_cannot_set_another_key(node, issuer):
    for key in ("aws:SourceVpce", "sts:ExternalId", "other.example:actor"):
        statement = trusting_if(issuer, {"StringEquals": {key: "x"}})
        claims = {key: "x", key.partition(":")[2]: "x"}
        assert WebRole(node.endpoint, statement).error(issuer.token(**claims)) == "AccessDenied"


def test_a_trust_policy_needs_a_condition_on_the_subject(node, issuer, role, tmp_path):
    for condition in (
        ("StringEquals", "aud", AUDIENCE),
        ("StringLike", "sub", "*"),
        ("StringNotEquals", "sub", "eve"),
    ):
        statement = trusting(issuer.name) | {"Condition": condition_on(issuer, *condition)}
        text = document(trusting(issuer.name), statement)
        with pytest.raises(ClientError, match=f"MalformedPolicyDocument.*{issuer.name}:sub"):
            role.iam.create_role(RoleName="open", AssumeRolePolicyDocument=text)
        with pytest.raises(ClientError, match="MalformedPolicyDocument"):
            role.iam.update_assume_role_policy(RoleName=role.name, PolicyDocument=text)
    done = User(tmp_path, node.endpoint, ROOT).try_apply(
        f"roles.open.assume-role-policy = '{text}'"
    )
    assert done.returncode != 0
    assert f"{issuer.name}:sub" in done.stderr
    assert role.error(issuer.token(sub="stranger")) == "AccessDenied"


def test_a_claim_names_the_session(issuer, role):
    token = issuer.token(**{"https://aws.amazon.com/role_session_name": "ana"})
    assert role.assume(token, RoleSessionName="ana")["AssumedRoleUser"]["Arn"].endswith("/ana")
    for name in ("eve", "Ana"):
        with pytest.raises(ClientError, match=r'ValidationError.*must be "ana"'):
            role.assume(token, RoleSessionName=name)


def test_a_token_needs_a_signature_by_a_published_public_key(node, issuer, role):
    claims = encode(issuer.claims())
    symmetric = f"{encode({'alg': 'HS256', 'kid': 'shared'})}.{claims}"
    header, _, signature = issuer.token(sub="other").split(".")
    tokens = {
        "unsigned": f"{encode({'alg': 'none'})}.{claims}.",
        "symmetric": f"{symmetric}.{encode(hmac.digest(SHARED_SECRET, symmetric.encode(), 'sha256'))}",
        "altered": f"{header}.{claims}.{signature}",
        "unknown key": SigningKey(issuer.directory).sign(issuer.claims()),
        "not a JWT": "text",
    }
    before = node.metric("squorum_authentication_failures", reason="web_identity")
    assert {name: role.error(it) for name, it in tokens.items()} == dict.fromkeys(tokens, INVALID)
    assert node.metric("squorum_authentication_failures", reason="web_identity") == before + len(
        tokens
    )


def test_parameters_limit_the_session(node, issuer):
    role, token = (
        WebRole(node.endpoint, trusting(issuer.name), MaxSessionDuration=7200),
        issuer.token(),
    )
    started = int(time.time())
    result = role.assume(token, DurationSeconds=7200, Policy=document(allow("sqs:ListQueues")))
    assert started - 5 < result["Credentials"]["Expiration"].timestamp() - 7200 < time.time() + 5
    sqs = client.of_service("sqs", node.endpoint, session_of(result))
    assert code_of(sqs.list_queues) is None
    assert code_of(lambda: sqs.create_queue(QueueName="q")) == "AccessDenied"
    assert role.error(token, DurationSeconds=7201) == "ValidationError"
    assert role.error(token, RoleArn="this-is-not-the-arn-of-a-role") == "ValidationError"
    assert role.error(token, RoleArn=role.arn + "-missing") == "AccessDenied"
    assert role.error(token, ProviderId="oauth") == "InvalidParameterValue"


def test_boto3_needs_only_the_environment(role, pod, tmp_path):
    (script,) = blocks("docs/secure/web-identity.md", "python")
    environment = environment_of_user(tmp_path, **pod)
    output = subprocess.check_output(
        [sys.executable, "-c", script], env=environment, text=True, timeout=120
    )
    assert output.startswith(f"arn:aws:sts::{ACCOUNT}:assumed-role/{role.name}/")


def test_commands_need_only_the_environment(issuer, pod, tmp_path):
    for command in (("queue", "list"), ("export", "--no-topics", "--no-mappings")):
        done = run_as_user(tmp_path, *command, **pod)
        assert done.returncode == 0, done.stderr
    (tmp_path / "token").write_text(issuer.token(aud="other"))
    done = run_as_user(tmp_path, "queue", "list", **pod)
    assert done.returncode != 0
    assert done.stderr.count("Incorrect token audience") == 1


def test_the_variables_do_not_break_commands_without_authentication(own_node, pod, tmp_path):
    admin = f"http://127.0.0.1:{own_node.admin_port}"
    addresses = {"AWS_ENDPOINT_URL": own_node.endpoint, "SQUORUM_ADMIN": admin}
    done = run_as_user(tmp_path, "export", **pod | addresses)
    assert done.returncode == 0, done.stderr
    assert "Authentication is not set up" in done.stderr


def test_logs_name_the_subject_and_never_contain_a_token(make_node, issuer, tmp_path):
    audit = tmp_path / "audit.json"
    node = make_node(arguments=("--oidc-issuers", issuer.url, "--audit-log", str(audit)))
    node.environment["SQUORUM_LOG"] = "trace,openraft=info"
    node.found_closed()
    node.start()
    role = WebRole(node.endpoint, trusting(issuer.name))
    tokens = [
        issuer.token(),
        issuer.token(sub="other"),
        issuer.token(exp=1),
        issuer.token() + "x" * 20_000,
    ]
    session = session_of(role.assume(tokens[0]))
    codes = [None, *map(role.error, tokens[1:])]
    assert codes == [None, "AccessDenied", "ExpiredTokenException", "ValidationError"]
    assert node.stop() == 0
    events = map(json.loads, audit.read_text().splitlines())
    events = [it for it in events if it["eventName"] == "AssumeRoleWithWebIdentity"]
    assert [it.get("errorCode") for it in events] == codes
    assert [it["userIdentity"].get("userName") for it in events] == [SUBJECT, "other", None, None]
    provider = f"arn:aws:iam::{ACCOUNT}:oidc-provider/{issuer.name}"
    assert events[0]["userIdentity"] == {
        "type": "WebIdentityUser",
        "principalId": f"{provider}:{AUDIENCE}:{SUBJECT}",
        "userName": SUBJECT,
        "identityProvider": provider,
    }
    assert events[0]["responseElements"]["credentials"]["accessKeyId"] == session.id
    logged = audit.read_text() + node.log_path.read_text()
    for secret in (session.secret, session.token, *".".join(tokens).split(".")):
        assert secret[:30] not in logged
