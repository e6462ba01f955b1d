"""Defining functions with flags, environment variables and the configuration file."""

import pytest

from squorum_tests.nodes.commands import run_as_user
from squorum_tests.programs.function import Function
from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS
from squorum_tests.sqs.bulk import wait_until_empty
from squorum_tests.sqs.mapping import Mapping, lambda_at, rejected
from squorum_tests.sqs.queue import Queue, create_queue

URL = "http://127.0.0.1:8080/"
TABLE = f'[functions.resize]\nurl = "{URL}"\n'


def new_queue(node, name, account=None) -> Queue:
    return create_queue(client.sqs(node.endpoint, account=account), name, VisibilityTimeout=900)


def deliver(node, name):
    """Sends one message to the function of this name. The body is the name."""
    source = new_queue(node, name.replace(":", "-"))
    Mapping(lambda_at(node.endpoint), source.arn, name)
    source.send(name)
    wait_until_empty(source)


@pytest.mark.lambda_fact("12.10")
def test_a_variable_overrides_the_url_of_a_table_and_keeps_its_other_keys(node_with):
    node = node_with(replaced := Function("resize", timeout=77))
    with Function("resize") as resize, Function("other") as other:
        node.environment["SQUORUM_FUNCTION"] = f"resize={resize.url},other={other.url}?a=1%2C2"
        node.start()
        deliver(node, "resize")
        deliver(node, "other")
    assert (replaced.bodies, resize.bodies, other.bodies) == ([], ["resize"], ["other"])
    assert other.route.requests[0].target == "/?a=1%2C2"
    configuration = lambda_at(node.endpoint).get_function_configuration
    assert [configuration(FunctionName=it)["Timeout"] for it in ("resize", "other")] == [77, 30]


def test_a_qualifier_can_have_its_own_url(serve):
    with Function("f") as plain, Function("f:PROD") as production:
        flags = [
            part for it in (plain, production) for part in ("--function", f"{it.name}={it.url}")
        ]
        node = serve(*flags)
        for name in ("f", "f:PROD", "f:TEST"):
            deliver(node, name)
    assert (plain.bodies, production.bodies) == (["f", "f:TEST"], ["f:PROD"])


def test_a_function_can_be_limited_to_accounts(node_with):
    account = OTHER_ACCOUNTS[0]
    node = node_with(function := Function("private", accounts=[account]))
    node.start()
    api, ours = lambda_at(node.endpoint), new_queue(node, "ours")
    with rejected():
        Mapping(api, ours.arn, "private")
    with rejected(code="ResourceNotFoundException"):
        api.get_function(FunctionName="private")
    theirs = new_queue(node, "theirs", account)
    Mapping(lambda_at(node.endpoint, access_keys.of_account(account)), theirs.arn, "private")
    theirs.send()
    function.wait_for_records(1)


def test_a_timeout_can_be_a_duration(serve, tmp_path):
    (file := tmp_path / "squorum.toml").write_text(TABLE + 'timeout = "1m30s"')
    node = serve("--config", str(file))
    function = lambda_at(node.endpoint).get_function_configuration(FunctionName="resize")
    assert function["Timeout"] == 90


def test_config_show_lists_functions_without_passwords(tmp_path):
    file = tmp_path / "squorum.toml"
    file.write_text(
        '[functions.resize]\nurl = "http://ana:sesame@127.0.0.1:8080/"\nformat = "sqsd"\n'
        'timeout = 900\nconcurrency = 1000\naccounts = ["111122223333"]\n'
    )
    assert run_as_user(tmp_path, "config", "check", file).stdout == f"{file} is valid.\n"
    flag = ("--function", "other=http://bob:sesame@127.0.0.1:8081/")
    shown = run_as_user(tmp_path, "config", "show", "--config", file, *flag)
    assert shown.returncode == 0, shown.stderr
    for text in ("resize", "127.0.0.1:8080", "other", "127.0.0.1:8081"):
        assert text in shown.stdout
    assert "sesame" not in shown.stdout


@pytest.mark.parametrize(
    ("text", "named"),
    [
        (TABLE + "timeout = 0", "900"),
        (TABLE + "timeout = 901", "900"),
        (TABLE + 'timeout = "16m"', "900"),
        (TABLE + "concurrency = 0", "1000"),
        (TABLE + "concurrency = 1001", "1000"),
        (TABLE + 'format = "grpc"', "sqsd"),
        (TABLE + 'accounts = ["ana"]', "ana"),
        (TABLE + 'sigv4-region = ""', "sigv4-region"),
        (TABLE + "retries = 3", "retries"),
        ('[functions.resize]\nurl = "ftp://127.0.0.1/"', "http"),
        (f'[functions."a b"]\nurl = "{URL}"', "a b"),
        ('function = ["resize"]', "NAME=URL"),
        (f'[function.resize]\nurl = "{URL}/"', "[functions.NAME]"),
    ],
    ids=lambda value: value.splitlines()[-1],
)
def test_config_check_names_the_problem(tmp_path, text, named):
    file = tmp_path / "squorum.toml"
    file.write_text(text)
    checked = run_as_user(tmp_path, "config", "check", file)
    assert checked.returncode == 1
    assert named in checked.stderr.replace(str(file), "").replace("1,000", "1000")


@pytest.mark.parametrize(
    "values",
    [["resize"], ["resize="], [f"={URL}"], ["resize=127.0.0.1:8080"], [f"{'f' * 65}={URL}"]],
    ids=lambda values: values[0][:24],
)
def test_a_node_does_not_start_with_an_invalid_flag(make_node, values):
    node = make_node(arguments=tuple(part for value in values for part in ("--function", value)))
    node.spawn()
    assert node.process.wait(60) != 0
    assert "function" in node.log_tail()


def test_a_table_needs_a_url_from_somewhere(tmp_path):
    file = tmp_path / "squorum.toml"
    file.write_text("[functions.resize]\ntimeout = 5\n")
    show = ("config", "show", "--config", file)
    without = run_as_user(tmp_path, *show)
    assert without.returncode != 0
    assert "resize" in without.stderr
    assert run_as_user(tmp_path, *show, "--function", f"resize={URL}").returncode == 0
