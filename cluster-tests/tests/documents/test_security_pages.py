"""Runs the commands in docs/secure/ as printed, in a network namespace where the ports are free."""

import pytest

from squorum_tests import needs
from squorum_tests.programs.security_pages import authentication, shell_in, steps

pytestmark = needs.NAMESPACES


@pytest.fixture
def run(tmp_path):
    return shell_in(tmp_path)


def test_authentication_without_downtime_and_from_the_first_start(run):
    _, shell, _, anonymous = authentication("Enable authentication")
    prepare, *rest = authentication("Enable authentication without downtime")
    output = run(
        *authentication("Before you begin"),
        prepare,
        shell,
        *rest,
        anonymous,
        *authentication("Require authentication from the first start"),
        anonymous,
        "AWS_SHARED_CREDENTIALS_FILE=root-credentials squorum user list",
    )
    assert output.splitlines().count("403") == 2


def test_encryption_users_audit_log_and_key_rotation(run):
    users = ("Create a user", "Create an on-call user", "Write your own policies", "Use a role")
    rotation = (
        "Rotate a user's access key",
        "Rotate a root access key",
        "Rotate the master key",
        "Rotate an account key",
        "Rotate the cluster keys",
        "Recover from a leaked disk or backup",
    )
    output = run(
        *steps("secure/encryption-at-rest.md", "Enable encryption with a key file"),
        *authentication("Enable authentication")[:2],
        *steps("secure/users-and-policies.md", *users, "Find out why a request is denied"),
        *steps("secure/key-rotation.md", *rotation),
        "export SQUORUM_MASTER_KEY_FILE=master-keys",
        *steps("secure/audit-log.md", "Enable the audit log"),
    )
    assert "Encryption at rest is enabled" in output
    assert "assumed-role/reader/report" in output
    assert "ALLOWED" in output
    assert '"eventName": "CreateQueue"' in output
