"""A token in the query of a URL is as secret as a password."""

import pytest
from botocore.exceptions import ClientError

from squorum_tests.backup.repository import Repository
from squorum_tests.nodes import keys
from squorum_tests.nodes.commands import run_as_user
from squorum_tests.programs.web_endpoint import Response
from squorum_tests.sqs.client import ACCOUNT
from squorum_tests.sqs.topic import Topic, sns_at
from squorum_tests.sqs.web_subscriber import (
    WebSubscriber,
    function_arn,
    subscribe,
    with_masked_path,
)
from squorum_tests.waiting import wait_for

TOKEN = "no-line-has-this"


def test_the_sns_api_returns_the_query(sns, topic, route):
    made = route()
    urls = [f"{made.url}?token={TOKEN}{number}" for number in range(2)]
    hooks = []
    for count, url in enumerate(urls, 1):
        hooks.append(WebSubscriber(topic, made, url))
        made.wait_for(count)
        hooks[-1].confirm()
    pages = sns.get_paginator("list_subscriptions").paginate()
    of_account = [it for it in pages.search("Subscriptions") if it["TopicArn"] == topic.arn]
    for listed in (topic.subscriptions(), of_account):
        assert sorted(it["Endpoint"] for it in listed) == urls
    for hook in hooks:
        assert hook.subscription.attributes()["Endpoint"] == hook.url
        assert subscribe(topic, hook.url).arn == hook.subscription.arn
    topic.publish()
    assert sorted(it.target[-1] for it in hooks[0].wait_for(2)) == ["0", "1"]


def test_the_token_is_in_no_other_output_and_no_file(make_node, tmp_path_factory, web, route):
    made, files = route(), tmp_path_factory.mktemp("files")
    url, resources = f"{made.url}?token={TOKEN}", tmp_path_factory.mktemp("own") / "resources.toml"
    unconfirmed = route().url
    declared = [f'{{ url = "{unconfirmed}?a={it}&{TOKEN}" }}' for it in range(2)]
    resources.write_text(f"[topics.declared]\nsubscriptions = [{', '.join(declared)}]\n")
    arguments = ("--push-allow", web.url, "--function", f"f={url}", "--resources", str(resources))
    node = make_node(arguments=(*arguments, "--audit-log", str(files / "audit")))
    keys.use_master_keys(node, "one")
    node.start()
    keys.wait_until_sealed(node, "one")
    topic = Topic(sns_at(node.endpoint), "t")
    WebSubscriber(topic, made, url).confirm().answer(Response(401))
    subscribe(topic, function_arn("f"))
    topic.publish()
    wait_for(lambda: len(made.requests) >= 3)

    output = []
    for rejected in (url.replace("127.0.0.1", "["), url.replace("127.0.0.1", "localhost")):
        with pytest.raises(ClientError) as caught:
            subscribe(topic, rejected)
        output.append(str(caught.value))
    topics = [f"/topics/{ACCOUNT}/{name}" for name in ("t", "declared")]
    for path in ("/status", "/metrics", "/problems", "/functions", *topics):
        status, text = node.admin_get(path, 30)
        assert status == 200, path
        output.append(text)
    output.append(node.admin_post(f"{topics[0]}/match", {"message": "m"})[1])
    assert all(f"{with_masked_path(made.url)}?token=****" in output[it] for it in (-1, -3, -4))
    for command in (
        ("apply", str(resources), "--endpoint-url", node.endpoint),
        ("config", "show", *arguments),
    ):
        done = run_as_user(files, *command)
        assert "****" in done.stdout, done.stderr
        output.append(done.stdout + done.stderr)
    Repository(files / "backup", files).create(node)
    assert node.stop() == 0
    assert [text for text in output if TOKEN in text] == []
    assert f"{with_masked_path(made.url)}?token=****" in (files / "audit").read_text()
    for directory in (files, node.directory):
        assert keys.files_with(directory, TOKEN.encode()) == []


def test_an_error_in_a_file_or_a_flag_does_not_quote_the_token(tmp_path):
    url, file = f"http://ana:{TOKEN}@127.0.0.1:1/?token={TOKEN}", tmp_path / "mistake.toml"
    check, apply = (
        ("config", "check", file),
        ("apply", file, "--endpoint-url", "http://127.0.0.1:1"),
    )
    for text, command in (
        (f'[functions.f]\nuri="{url}"', check),
        (f'[functions.f]\nurl = "{url}', check),
        (f"[functions]\nf = '{url}'", check),
        (f'[[topics.t.subscriptions]]\nqueue = "{url}"', apply),
        ("", ("config", "show", "--function", f"f={url},{TOKEN}")),
        ("", ("config", "show", "--function", f"f={url},{TOKEN}&a=b")),
    ):
        file.write_text(text)
        done = run_as_user(tmp_path, *command)
        assert done.returncode != 0
        assert TOKEN not in done.stdout + done.stderr
