"""The AWS SDK for Java 1, which verifies the digest of message attributes on sends and receives."""

import pytest

from squorum_tests.programs import clients
from squorum_tests.sqs import encryption

pytestmark = pytest.mark.every_client


def test_digests_of_normalized_numbers(node, unique):
    if encryption.scheme() == "https":
        pytest.skip("Java does not read the certificate authority from the environment")
    jar = clients.INSTALLED / "java/aws-java-sdk-bundle.jar"
    command = ["java", "-cp", str(jar), "Checksums.java", unique()]
    printed = clients.run(command, node.endpoint, clients.PROGRAMS / "java")
    assert printed.split() == ["a=1000", "b=1.5", "a=1000"]
