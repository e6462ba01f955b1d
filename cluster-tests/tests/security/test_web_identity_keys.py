"""How a node obtains an issuer's keys. The unit tests of the cache cover ages and timeouts."""

import json
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from squorum_tests.nodes.commands import run_as_user
from squorum_tests.programs.documents import blocks
from squorum_tests.programs.oidc_issuer import AUDIENCE, DISCOVERY, JWKS, Issuer
from squorum_tests.sqs.web_identity import INVALID, UNAVAILABLE, WebRole, trusting

FETCH_INTERVAL_SECONDS = 2
waits_for_fetches = pytest.mark.long("waits for the rate limit between fetches")


@pytest.fixture
def issuer(tmp_path):
    with Issuer(tmp_path) as issuer:
        yield issuer


@pytest.fixture
def other(tmp_path):
    """A second server, which uses TLS."""
    with Issuer(tmp_path, tls=True) as issuer:
        yield issuer


@pytest.fixture
def start(serve, tmp_path):
    """Starts a node with a configuration file, and returns it with a role that trusts the issuer."""

    def start(issuer: Issuer, table: str = ""):
        (tmp_path / "node.toml").write_text(f"[oidc.'{issuer.url}']\n{table}")
        node = serve("--config", str(tmp_path / "node.toml"), closed=True)
        return node, WebRole(node.endpoint, trusting(issuer.name))

    return start


def test_keys_are_cached_and_a_new_key_works_at_once(start, issuer):
    _, role = start(issuer)
    assert issuer.requests == []
    assert [role.error(issuer.token()) for _ in range(3)] == [None] * 3
    assert issuer.requests == [f"/id/A1B2{DISCOVERY}", JWKS]
    issuer.rotate()
    assert role.error(issuer.token()) is None


@waits_for_fetches
def test_an_outage_affects_only_keys_that_are_not_cached(start, issuer):
    issuer.status = 503
    node, role = start(issuer)
    old = issuer.token()
    assert role.error(old) == UNAVAILABLE
    node.wait_for_log("HTTP status 503")
    issuer.status = 200
    assert role.error(old) is None
    issuer.status = 503
    issuer.rotate()
    assert (role.error(issuer.token()), role.error(old)) == (UNAVAILABLE, None)
    issuer.status = 200
    assert (role.error(issuer.token()), role.error(old)) == (None, INVALID)


@waits_for_fetches
def test_unknown_keys_do_not_flood_the_issuer(start, issuer):
    _, role = start(issuer)
    tokens = [issuer.key.sign(issuer.claims(), kid=str(number)) for number in range(30)]
    started = time.monotonic()
    with ThreadPoolExecutor(10) as pool:
        assert set(pool.map(role.error, tokens)) == {INVALID}
    assert issuer.requests.count(JWKS) <= 1 + (time.monotonic() - started) / FETCH_INTERVAL_SECONDS


def test_a_token_cannot_name_its_own_keys(start, issuer, tmp_path):
    _, role = start(issuer)
    with Issuer(tmp_path) as stranger:
        key, url = stranger.key, stranger.base + JWKS
        assert role.error(stranger.token()) == INVALID
        assert role.error(key.sign(issuer.claims(), jku=url, x5u=url, jwk=key.jwk)) == INVALID
        assert stranger.requests == []


@pytest.mark.long("starts a node for each response")
@pytest.mark.parametrize(
    "reason",
    ["HTTP status 302", "set jwks-url", "must match exactly", "more than 256 keys", "length limit"],
)
def test_an_unacceptable_response_is_logged_and_not_followed(
    start, issuer, other, tmp_path, reason
):
    node, role = start(issuer, f"ca-file = '{tmp_path}/ca.crt'")
    match reason:
        case "HTTP status 302":
            issuer.status, issuer.location = 302, other.url + DISCOVERY
        case "set jwks-url":
            issuer.discovery["jwks_uri"] = other.base + JWKS
        case "must match exactly":
            issuer.discovery["issuer"] = other.url
        case "more than 256 keys":
            issuer.published *= 257
        case "length limit":
            issuer.discovery["padding"] = "x" * 2**20
    assert role.error(issuer.token()) == UNAVAILABLE
    node.wait_for_log(reason)
    assert other.requests == []


def test_a_jwks_url_replaces_discovery_and_needs_a_trusted_certificate(
    start, issuer, other, tmp_path
):
    table, token = f"jwks-url = '{other.base}{JWKS}'\n", other.key.sign(issuer.claims())
    assert start(issuer, table)[1].error(token) == UNAVAILABLE
    assert start(issuer, f"{table}ca-file = '{tmp_path}/ca.crt'")[1].error(token) is None
    assert (issuer.requests, other.requests) == ([], [JWKS])


@waits_for_fetches
def test_a_jwks_file_is_read_again_and_issuers_do_not_share_keys(start, issuer, other, tmp_path):
    file = tmp_path / "jwks.json"
    file.write_text(json.dumps({"keys": issuer.published}))
    second = f"[oidc.'{other.url}']\nca-file = '{tmp_path}/ca.crt'\naudiences = ['own']"
    _, role = start(issuer, f"jwks-file = '{file}'\n{second}")
    assert role.error(other.token(aud=AUDIENCE)) == INVALID
    assert role.error(other.token(aud="own")) == "AccessDenied"
    assert role.error(other.key.sign(issuer.claims())) == INVALID
    assert role.error(issuer.token()) is None
    issuer.rotate()
    file.write_text(json.dumps({"keys": issuer.published}))
    assert role.error(issuer.token()) is None
    assert issuer.requests == []


def test_kubernetes_with_the_role_of_the_manual(make_node, issuer, other, tmp_path):
    """As in a managed cluster, the API server's discovery document points to another server."""
    api_server = other
    api_server.discovery = issuer.discovery
    (tmp_path / "roles.toml").write_text(blocks("docs/secure/web-identity.md", "toml")[0])
    (tmp_path / "token").write_text("first")
    node = make_node(
        arguments=("--oidc-kubernetes", str(tmp_path), "--resources", str(tmp_path / "roles.toml"))
    )
    node.environment["KUBERNETES_SERVICE_HOST"] = "127.0.0.1"
    node.environment["KUBERNETES_SERVICE_PORT"] = str(api_server.server_port)
    node.found_closed()
    node.start()
    api_server.bearer_token = "rotated"
    (tmp_path / "token").write_text("rotated\n")
    by_url = WebRole(node.endpoint, trusting(issuer.name))
    declared = by_url.arn.replace(by_url.name, "worker")
    assert by_url.error(api_server.token(), RoleArn=declared) == INVALID
    assert by_url.error(api_server.token(iss=issuer.url)) is None
    assert by_url.error(api_server.token(iss=issuer.url), RoleArn=declared) is None
    assert (
        by_url.error(api_server.token(iss=issuer.url, sub="x"), RoleArn=declared) == "AccessDenied"
    )
    assert (issuer.requests, api_server.requests) == ([], [DISCOVERY, JWKS])


def test_invalid_settings_are_explained(issuer, tmp_path):
    table = f"[oidc.'{issuer.url}']\n"
    for text, message in (
        (f"oidc-issuers = '{issuer.name}'", "expected an https URL"),
        (f"oidc-issuers = '{issuer.url},https://{issuer.name}'", "two issuers have the name"),
        ("oidc-kubernetes = '.'", "KUBERNETES_SERVICE_HOST is not set"),
        (f"{table}audiences = []", "at least one name"),
        (f"{table}jwks-file = 'missing'", "cannot read missing"),
        (f"{table}jwks-file = 'node.toml'", "invalid JSON Web Key Set"),
        (f"{table}jwks-file = 'a'\njwks-url = '{issuer.url}'", "cannot be combined"),
    ):
        (tmp_path / "node.toml").write_text(text)
        done = run_as_user(tmp_path, "config", "check", "node.toml", KUBERNETES_SERVICE_HOST="")
        assert done.returncode != 0
        assert message in done.stderr
