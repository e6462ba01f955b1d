"""Checks that the pages in docs/develop agree with the tested client programs and their versions.

tests/clients/test_snippets.py runs the snippets themselves.
"""

import json
import re
import subprocess

import pytest

from squorum_tests.programs.clients import PROGRAMS
from squorum_tests.programs.documents import fenced
from squorum_tests.repository import ROOT

PAGE, TERRAFORM = (
    (ROOT / f"docs/develop/{name}.md").read_text() for name in ("clients", "terraform")
)
DIRECTORY = re.compile(r"cluster-tests/clients/([\w-]+)")
ENDPOINT_ARGUMENT = 'endpoint_url=os.environ["AWS_ENDPOINT_URL"]'
# Settings that must appear both in a section's snippets and in the client's tested programs.
SETTINGS = {
    "boto3": [f'boto3.client("sqs", {ENDPOINT_ARGUMENT}'],
    "AWS CLI": ["aws --endpoint-url http://localhost:9324"],
    "AWS SDK for JavaScript": ["new SQSClient({"],
    "AWS SDK for Rust": ["aws_config::from_env()"],
    "AWS SDK for Go": ["sqs.EndpointResolverFromURL(", "sqs.WithEndpointResolver(endpoint)"],
    "AWS SDK for Java": [
        'new EndpointConfiguration(System.getenv("AWS_ENDPOINT_URL"), "us-east-1")',
        ".withEndpointConfiguration(endpoint)",
    ],
    "AWS SDK for Ruby": [
        'sqs_endpoint: endpoint.host, sqs_port: endpoint.port, use_ssl: endpoint.scheme == "https"',
        'region: "us-east-1", access_key_id: ENV["AWS_ACCESS_KEY_ID"]',
        'AWS.config(ssl_ca_file: ENV["SSL_CERT_FILE"]) if ENV["SSL_CERT_FILE"]',
    ],
    "aiobotocore": ['get_session().create_client("sqs"'],
    "Celery": ["export BROKER_URL=sqs://anything:anything@localhost:9324", '"is_secure": '],
    "Dramatiq": ["broker = SQSBroker("],
    "TaskIQ": [ENDPOINT_ARGUMENT],
    "Airflow": [
        """AIRFLOW_CONN_AWS_DEFAULT='{"conn_type": "aws", "login": "anything", "password": """,
        '"extra": {"region_name": "us-east-1", "endpoint_url": "http://localhost:9324"',
    ],
    "Symfony Messenger": ["sqs://anything:anything@localhost:9324/jobs?sslmode=disable"],
    "SNS clients": [f'boto3.client("sns", {ENDPOINT_ARGUMENT})'],
    "tomodachi": ["AWSEndpointURLs(sns=ENDPOINT, sqs=ENDPOINT, sts=ENDPOINT)"],
}
# The directories that are not named after the last word of the heading.
DIRECTORIES = {"AWS CLI": "awscli", "Symfony Messenger": "symfony", "SNS clients": "boto3"}
SECTIONS = dict(section.split("\n", 1) for section in PAGE.split("\n## ")[1:])
TIMEOUTS = SECTIONS["Timeouts and retries"]
VERSIONS = SECTIONS["Tested versions"].splitlines()


def snippets(markdown: str) -> str:
    return "\n".join(block.text for block in fenced(markdown))


@pytest.mark.parametrize("heading", SETTINGS)
def test_settings_are_those_of_the_tested_programs(heading):
    section = SECTIONS[heading]
    directory = PROGRAMS / DIRECTORIES.get(heading, heading.split()[-1].lower())
    paths = [*directory.glob("*.*"), *directory.glob("src/*.rs")]
    programs = "\n".join(path.read_text() for path in paths if path.is_file())
    for setting in SETTINGS[heading]:
        assert setting in snippets(section)
        assert setting in programs


def test_the_settings_of_every_client_are_checked():
    with_client = {heading for heading, text in SECTIONS.items() if fenced(text)}
    assert with_client == {"Endpoint, credentials and region", *SETTINGS}


def test_the_validator_is_configured_as_in_the_tested_program():
    assert "javascript/validate.js" in SECTIONS["Verifying SNS signatures"]
    program = (PROGRAMS / "javascript/validate.js").read_text()
    assert "new MessageValidator(new RegExp(`^${host}$`))" in program


def test_celery_is_installed_in_the_tested_versions():
    (command,) = re.findall(r"`(pip install .*?)`", SECTIONS["Celery"])
    assert command in (PROGRAMS / "celery/tasks.py").read_text()


def test_the_terraform_provider_is_configured_as_in_the_tests():
    (provider,) = re.findall(r'^provider "aws" \{$.*?^\}$', TERRAFORM, re.MULTILINE | re.DOTALL)
    assert provider in (PROGRAMS / "terraform/main.tf").read_text()


@pytest.mark.parametrize(
    ("program", "setting"),
    [
        ("boto3/stream.py", "Config(connect_timeout=2, read_timeout=10)"),
        (
            "javascript/stream.js",
            "{ connectionTimeout: 2_000, requestTimeout: 10_000, throwOnRequestTimeout: true }",
        ),
    ],
)
def test_timeouts_in_snippets_are_those_of_the_tested_programs(program, setting):
    assert setting in snippets(PAGE)
    assert setting in (PROGRAMS / program).read_text()


def test_timeouts_in_the_table_are_those_of_the_tested_programs():
    rows = re.findall(r"^\| \[.*?\]\(.*?/clients/(\S+)\) \|(.*)", TIMEOUTS, re.MULTILINE)
    assert len(rows) == 7
    for program, text in rows:
        settings = re.findall(r"`(.*?)`", text)
        source = (PROGRAMS / program).read_text()
        assert settings
        assert [setting for setting in settings if setting not in source] == [], program


def test_every_program_is_listed():
    handlers = (ROOT / "docs/develop/run-lambda-handlers.md").read_text()
    named = set(DIRECTORY.findall(PAGE + TERRAFORM + handlers))
    # This directory only pins the packages of the example with the same name.
    assert {path.name for path in PROGRAMS.iterdir()} - {"testcontainers"} == named


def versions() -> dict[str, str]:
    """Returns the version of each package that the repository pins."""
    found = {}
    own_list = ROOT / "cluster-tests/requirements.txt"
    for path in [*sorted(PROGRAMS.glob("*/requirements*.txt")), own_list]:
        suffix = path.stem.removeprefix("requirements")
        for name, version in re.findall(r"^([\w.-]+)==(\S+)$", path.read_text(), re.MULTILINE):
            # Every client has libraries that are clients of other rows.
            if path == own_list or (name != "boto3" and f"{name}{suffix}" not in found):
                found[f"{name}{suffix}"] = version
    package = json.loads((PROGRAMS / "javascript/package.json").read_text())
    found |= package["dependencies"]
    lock = (PROGRAMS / "rust/Cargo.lock").read_text()
    found |= dict(re.findall(r'name = "(aws-sdk-sqs)"\nversion = "(\S+)"', lock))
    return found


@pytest.mark.parametrize(
    ("row", "packages"),
    [
        ("[boto3]", ["boto3"]),
        ("[AWS CLI 1]", ["awscli"]),
        ("[AWS SDK for Rust]", ["aws-sdk-sqs"]),
        ("[AWS SDK for JavaScript 3]", ["@aws-sdk/client-sqs"]),
        ("sqs-consumer, sqs-producer", ["sqs-consumer", "sqs-producer"]),
        ("[Celery]", ["celery", "kombu"]),
        ("Celery, kombu (without failover)", ["celery-5.7", "kombu-5.7"]),
        ("[aiobotocore]", ["aiobotocore"]),
        ("[Dramatiq]", ["dramatiq", "dramatiq-sqs"]),
        ("[Amazon SQS Extended Client for Python]", ["amazon-sqs-extended-client"]),
        ("[TaskIQ]", ["taskiq", "taskiq-aio-sqs"]),
        ("[tomodachi]", ["tomodachi"]),
        ("[Airflow]", ["apache-airflow-core", "apache-airflow-providers-amazon"]),
    ],
)
def test_versions_are_those_that_are_pinned(row, packages):
    (line,) = [line for line in VERSIONS if line.startswith(f"| {row}")]
    pinned = versions()
    assert line.split(" | ")[1] == ", ".join(pinned[package] for package in packages)


@pytest.mark.parametrize(
    ("row", "package"), [("boto3 from Debian 12", "python3-boto3"), ("AWS CLI 2 from", "awscli")]
)
def test_versions_are_those_of_debian(row, package):
    (line,) = [line for line in VERSIONS if line.startswith(f"| {row}")]
    command = ["dpkg-query", "-W", "-f", "${Version}", package]
    installed = subprocess.run(command, check=True, capture_output=True, text=True).stdout
    assert installed.startswith(line.split(" | ")[1])
