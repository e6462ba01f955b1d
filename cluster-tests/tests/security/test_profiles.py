"""Commands read AWS profiles as the AWS CLI does, and write files that it can read."""

import json
import shlex

import pytest
from botocore.configloader import raw_config_parse

from squorum_tests.nodes.commands import run_as_user
from squorum_tests.nodes.node import free_port
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT, AccessKey
from squorum_tests.sqs.policies import allow, trust
from squorum_tests.sqs.schedule import new_role

KEY = f"aws_access_key_id = {ROOT.id}\naws_secret_access_key = {ROOT.secret}\n"
PRINTED = json.dumps({"Version": 1, "AccessKeyId": ROOT.id, "SecretAccessKey": ROOT.secret})
PROCESS = f"credential_process = sh -c {shlex.quote(f'true ; echo {shlex.quote(PRINTED)}')}\n"


@pytest.fixture
def aws(tmp_path):
    (tmp_path / ".aws").mkdir()
    return tmp_path / ".aws"


@pytest.fixture
def run(node, aws):
    def run(*arguments, **options):
        admin = f"http://127.0.0.1:{node.admin_port}"
        options = {"SQUORUM_ADMIN": admin, "AWS_ENDPOINT_URL": node.endpoint, **options}
        return run_as_user(aws.parent, *arguments, **options)

    return run


def assert_succeeds(done) -> None:
    assert done.returncode == 0, done.stderr


@pytest.mark.parametrize(
    ("file", "content", "profile"),
    [
        ("credentials", "[default]\n  " + KEY.replace("\n", "\n  "), ""),
        ("credentials", "[default]\n" + KEY.replace(" = ", ": "), ""),
        ("credentials", f"[default]\r\n{KEY}".encode("utf-16"), ""),
        ("credentials", f"[DEFAULT]\n{KEY}[a=b, c]\n", "a=b, c"),
        ("credentials", f"[default]\n{KEY}credential_process = false", ""),
        ("credentials", f"[default]\n{PROCESS}", ""),
        ("config", f'[profile "my work"]\ns3 =\n  a = b\n{KEY}', "my work"),
        ("config", f"[profile work]\n{PROCESS}", "work"),
    ],
    ids=["indented", "colons", "utf-16", "inherited", "both", "process", "quoted", "config"],
)
def test_profiles_in_every_form(run, aws, file, content, profile):
    (aws / file).write_bytes(content if isinstance(content, bytes) else content.encode())
    assert_succeeds(run("user", "list", AWS_PROFILE=profile))
    assert_succeeds(run("queue", "list", AWS_PROFILE=profile))


def test_roles_are_assumed_at_the_cluster(run, aws, node, iam, user, unique):
    name, role = unique(), unique()
    key = user(name=name)
    trusted = trust(iam.get_user(UserName=name)["User"]["Arn"])
    arn = new_role(iam, role, allow("*"), trust=trusted)
    (aws / "credentials").write_text(
        f"[base]\naws_access_key_id: {key.id}\naws_secret_access_key: {key.secret}\n"
    )
    (aws / "config").write_text(f"[default]\nrole_arn = {arn}\nsource_profile = base\n")

    assert "not authorized" in run("user", "list", AWS_PROFILE="base").stderr
    assert_succeeds(run("queue", "list"))
    assert_succeeds(run("bench", "--endpoint", node.endpoint, "--messages", "10", "--json"))
    unused = f"http://127.0.0.1:{free_port()}"
    assert_succeeds(run("user", "list", "--endpoint-url", node.endpoint, AWS_ENDPOINT_URL=unused))
    iam.update_assume_role_policy(RoleName=role, PolicyDocument=trust("111122223333"))
    assert "not authorized to perform: sts:AssumeRole" in run("user", "list").stderr


def test_the_region_comes_from_the_profile(run, aws, node, unique):
    (aws / "config").write_text(f"[default]\nregion: eu-west-3\n{KEY}")
    name = unique()
    assert_succeeds(
        run("bench", "--endpoint", node.endpoint, "--messages", "1", "--queue", name, "--json")
    )
    sqs = client.make(node.endpoint, None, ROOT, region="eu-west-3")
    assert len(sqs.list_queues(QueueNamePrefix=name)["QueueUrls"]) == 1


@pytest.mark.parametrize(
    ("config", "profile", "error"),
    [
        ("[default]\nhidden", "", "config: line 2 is neither"),
        (f"[default]\n{KEY}", "other", "the profile other is in neither"),
        (f"[default]\naws_access_key_id = {ROOT.id}", "", "aws_secret_access_key"),
        ("[default]\ncredential_process = sh -c 'echo locked >&2; exit 1'", "", "locked"),
        (
            "[default]\nrole_arn = arn:aws:iam::000000000000:role/a\n"
            "credential_source = Ec2InstanceMetadata",
            "",
            "do not use instance or container metadata",
        ),
    ],
    ids=["syntax", "no-profile", "no-secret", "process", "metadata"],
)
def test_unusable_profiles_are_explained(run, aws, node, config, profile, error):
    (aws / "config").write_text(config)
    for command in ("user", "queue"):
        failed = run(command, "list", AWS_PROFILE=profile)
        assert failed.returncode == 1
        assert error in failed.stderr
        assert "hidden" not in failed.stderr
    assert_succeeds(run("queue", "list", AWS_PROFILE=profile, SQUORUM_DATA_DIR=str(node.data_dir)))


def test_keys_that_cannot_be_written_are_an_error(serve, aws):
    node = serve()
    owner = ("--admin", f"http://127.0.0.1:{node.admin_port}", "--data-dir", str(node.data_dir))
    file, endpoint = aws / "credentials", {"AWS_ENDPOINT_URL": node.endpoint}
    with open("/dev/full", "w") as full:
        secured = run_as_user(aws.parent, "secure", *owner, stdout=full)
        assert secured.returncode == 1
        assert "--new-root-key" in secured.stderr
        client.sqs(node.endpoint).list_queues()
        file.write_text("# keys\n", encoding="utf-16")
        with file.open("a") as output:
            assert_succeeds(
                run_as_user(aws.parent, "secure", "--new-root-key", *owner, stdout=output)
            )
        assert "[default]" in file.read_text(encoding="utf-16")
        added = run_as_user(aws.parent, "user", "add", "ana", stdout=full, **endpoint)
        assert added.returncode == 1
        assert "deleted again" in added.stderr
    assert_succeeds(run_as_user(aws.parent, "user", "add", "ana", **endpoint))


def test_redirected_keys_form_a_valid_credentials_file(serve, aws):
    node = serve()
    file = aws / "credentials"

    def append(*arguments: str, **environment: str) -> None:
        with file.open("a") as output:
            assert_succeeds(run_as_user(aws.parent, *arguments, stdout=output, **environment))
        file.write_text(file.read_text().rstrip())

    admin = f"http://127.0.0.1:{node.admin_port}"
    owner = ("--admin", admin, "--data-dir", str(node.data_dir))
    append("secure", "--prepare", *owner)
    append("user", "add", "ana", AWS_ENDPOINT_URL=node.endpoint)
    append("user", "new-key", "ana", AWS_ENDPOINT_URL=node.endpoint)
    append("secure", "--new-root-key", *owner)
    append("secure", *owner)

    callers = {}
    for name, profile in raw_config_parse(str(file)).items():
        key = AccessKey(profile["aws_access_key_id"], profile["aws_secret_access_key"])
        arn = client.of_service("sts", node.endpoint, key).get_caller_identity()["Arn"]
        callers[name] = arn.split(":")[-1]
    assert callers == {
        "default": "root",
        "ana": "user/ana",
        "ana-2": "user/ana",
        "default-2": "root",
    }
