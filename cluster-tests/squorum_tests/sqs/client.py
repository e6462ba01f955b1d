"""boto3 clients for a node, with nothing set but the endpoint and the credentials."""

import threading

import boto3
from botocore.config import Config

from squorum_tests.sqs import access_keys, query_model
from squorum_tests.sqs.access_keys import AccessKey

REGION = "us-east-1"
ACCOUNT = "000000000000"
JSON, QUERY = PROTOCOLS = ("json", "query")

# boto3 sessions are not safe to create clients from in several threads at once. One session reads the
# description of the service once.
_CREATION = threading.Lock()
_SESSION = boto3.session.Session()


def sqs(
    endpoint: str,
    *,
    attempts: int = 1,
    read_timeout_seconds: float = 60.0,
    account: str | None = None,
    region: str = REGION,
    protocol: str = JSON,
    **settings,
):
    """An SQS client. `attempts` 1 means that errors reach the test instead of boto3's retries;
    `account` is one of twelve digits, none the default one."""
    config = Config(
        retries={"total_max_attempts": attempts, "mode": "standard"},
        connect_timeout=5,
        read_timeout=read_timeout_seconds,
        **settings,
    )
    return make(endpoint, config, access_keys.of_account(account), region, protocol)


def sqs_of_users(endpoint: str):
    """An SQS client as users have it: every setting, retries above all, is boto3's own."""
    return make(endpoint, None)


def impatient_sqs(endpoint: str):
    """A client of which every broken or slow call reaches the test."""
    return sqs(endpoint, read_timeout_seconds=10)


def of_service(service: str, endpoint: str, access_key: AccessKey, attempts: int = 1):
    """A client of `sqs`, `iam` or `sts` that signs with this key."""
    config = Config(retries={"total_max_attempts": attempts, "mode": "standard"})
    return make(endpoint, config, access_key, service=service)


def unchecked(service: str, endpoint: str, key: AccessKey | None = None, region: str = REGION):
    """Returns a client that does not retry and leaves all validation to the server."""
    config = Config(retries={"total_max_attempts": 1}, parameter_validation=False)
    return make(endpoint, config, key, region, service=service)


def make(
    endpoint: str,
    config: Config | None,
    access_key: AccessKey | None = None,
    region: str = REGION,
    protocol: str = JSON,
    service: str = "sqs",
):
    access_key = access_key or access_keys.of_account(None)
    with _CREATION:
        session = query_model.session() if protocol == QUERY else _SESSION
        return session.client(
            service,
            endpoint_url=endpoint,
            region_name=region,
            aws_access_key_id=access_key.id,
            aws_secret_access_key=access_key.secret,
            aws_session_token=access_key.token,
            config=config,
        )
