"""A secret in the path of a URL, such as that of a Slack webhook, is treated like a password."""

import json

from squorum_tests.backup.repository import Repository
from squorum_tests.nodes import keys
from squorum_tests.nodes.commands import run_as_user
from squorum_tests.nodes.shell import Shell
from squorum_tests.programs.web_endpoint import Response
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT, AccessKey
from squorum_tests.sqs.identities import new_user, printed_key
from squorum_tests.sqs.policies import allow
from squorum_tests.sqs.queue import code_of, create_queue
from squorum_tests.sqs.topic import Topic
from squorum_tests.sqs.web_subscriber import (
    WebSubscriber,
    function_arn,
    redrive_to,
    subscribe,
    with_masked_path,
)
from squorum_tests.waiting import wait_for

SECRET = "no-line-has-this"


def test_the_path_is_in_no_output_and_no_file(make_node, tmp_path_factory, web):
    def run(key: AccessKey, *command: str) -> str:
        shell = Shell(files, node, {"AWS_ENDPOINT_URL": node.endpoint, **key.environment})
        return "".join(shell.outputs(*command))

    def endpoints(key: AccessKey) -> list[str]:
        api = client.of_service("sns", node.endpoint, key)
        lists = (api.list_subscriptions(), api.list_subscriptions_by_topic(TopicArn=topic.arn))
        first, second = (sorted(it["Endpoint"] for it in each["Subscriptions"]) for each in lists)
        assert first == second
        return [it for it in first if it.startswith("http")]

    files, routes = tmp_path_factory.mktemp("files"), [web.route(f"/a/{SECRET}{it}") for it in "12"]
    urls = [it.url for it in routes]
    masked = sorted(map(with_masked_path, urls))
    arguments = ("--push-allow", web.url, "--function", f"f={urls[0]}")
    node = make_node(arguments=(*arguments, "--audit-log", str(files / "audit")))
    node.found_closed()
    keys.use_master_keys(node, "one")
    node.start()
    sqs, sns, iam = (client.of_service(it, node.endpoint, ROOT) for it in ("sqs", "sns", "iam"))
    topic, dead = Topic(sns, "t"), create_queue(sqs, "dead")
    topic.may_send_to(dead)
    redrive = {"RedrivePolicy": redrive_to(dead)}
    hooks = [WebSubscriber(topic, it, **redrive).confirm() for it in routes]
    hooks[1].answer(Response(404, f"Cannot POST /a/{SECRET}2"))
    topic.publish()
    wait_for(lambda: "404" in run(ROOT, "queue", "causes", "dead"))
    subscribe(topic, function_arn("f"))
    assert [subscribe(topic, it, **redrive).arn for it in urls] == [
        it.subscription.arn for it in hooks
    ]

    printed = json.loads(run(ROOT, "user", "add", "pager", "--on-call", "-o", "json"))
    pager = printed_key(printed)
    reader = new_user(iam, "reader", allow("sns:List*"), allow("sns:Get*", topic.arn))
    assert [endpoints(it) for it in (ROOT, reader, pager)] == [urls, urls, masked]
    read = client.of_service("sns", node.endpoint, pager).get_subscription_attributes
    assert code_of(lambda: read(SubscriptionArn=hooks[0].subscription.arn)) == "AuthorizationError"

    shown, exported = run(pager, "topic", "show", "t"), run(pager, "export")
    assert len(set(masked)) == 2
    assert all(it in shown and f"{it} was left out" in exported for it in masked)
    assert "the subscriptions of topic t were left out" in exported
    causes = run(ROOT, "queue", "causes", "dead", "-o", "json")
    assert "Cannot POST ****" in causes
    output = [shown, exported, causes, run(pager, "function", "list")]
    output += [node.admin_get(it, 30)[1] for it in ("/status", "/metrics", "/problems")]
    output.append(run(ROOT, "config", "show", *arguments))

    resources = tmp_path_factory.mktemp("own") / "resources.toml"
    with resources.open("w") as file:
        done = run_as_user(
            files, "export", stdout=file, AWS_ENDPOINT_URL=node.endpoint, **ROOT.environment
        )
    assert all(it in resources.read_text() for it in urls)
    output += [done.stderr, run(ROOT, "apply", str(resources), "--check")]
    resources.write_text(resources.read_text().replace(urls[1], urls[1] + "3"))
    output.append(run(ROOT, "apply", str(resources), "--prune", "--yes"))
    assert with_masked_path(urls[1]) in output[-1]
    assert endpoints(ROOT) == [urls[0], urls[1] + "3"]

    Repository(files / "backup", files).create(node)
    assert node.stop() == 0
    assert [text for text in output if SECRET in text] == []
    assert masked[0] in (files / "audit").read_text()
    for directory in (files, node.directory):
        assert keys.files_with(directory, SECRET.encode()) == []
