"""Queues: create, find, list, delete."""

import pytest

from squorum_tests.faults.wall_clock import restart_later
from squorum_tests.sqs import client
from squorum_tests.sqs.client import ACCOUNT, REGION
from squorum_tests.sqs.queue import Queue, create_queue, queue_on, refused

pytestmark = pytest.mark.core

OTHER_ACCOUNT = "111122223333"


def test_queue_url_leads_back_the_way_the_client_came(node, sqs, unique):
    name = unique()
    url = sqs.create_queue(QueueName=name)["QueueUrl"]
    assert url == f"{node.endpoint}/{ACCOUNT}/{name}"
    assert sqs.get_queue_url(QueueName=name)["QueueUrl"] == url


@pytest.mark.fact("queue-url.host-is-ignored")
@pytest.mark.parametrize(
    "form",
    [
        "{name}",
        "http://elsewhere.example/{account}/{name}",
        "https://queue.amazonaws.com/{account}/{name}",
    ],
)
def test_only_account_and_name_of_a_queue_url_count(sqs, queue, form):
    """A bare name is taken too, the host is ignored."""
    made = queue()
    url = form.format(name=made.name, account=ACCOUNT)
    sqs.send_message(QueueUrl=url, MessageBody="found")
    assert made.bodies() == ["found"]


@pytest.mark.fact("queue.create-again")
def test_create_is_idempotent_with_equal_or_fewer_attributes(sqs, unique):
    name = unique()
    attributes = {"VisibilityTimeout": "40", "DelaySeconds": "2"}
    url = sqs.create_queue(QueueName=name, Attributes=attributes)["QueueUrl"]
    assert sqs.create_queue(QueueName=name, Attributes=attributes)["QueueUrl"] == url
    assert sqs.create_queue(QueueName=name, Attributes={"DelaySeconds": "2"})["QueueUrl"] == url
    assert sqs.create_queue(QueueName=name)["QueueUrl"] == url


@pytest.mark.fact("error.queue-name-exists", "queue.create-again")
def test_create_with_a_different_attribute_is_refused_and_names_it(sqs, unique):
    """A default that was never given counts like any value."""
    name = unique()
    sqs.create_queue(QueueName=name, Attributes={"VisibilityTimeout": "40"})
    for attribute, value in (("VisibilityTimeout", "41"), ("DelaySeconds", "3")):
        with refused(
            "QueueAlreadyExists",
            "A queue already exists with the same name and a different value for attribute "
            + attribute,
            shape="QueueNameExists",
        ):
            sqs.create_queue(QueueName=name, Attributes={attribute: value})


@pytest.mark.fact("queue.create-again")
def test_create_compares_with_current_attributes(sqs, unique):
    """After SetQueueAttributes the original request fails."""
    name = unique()
    original = {"DelaySeconds": "2"}
    made = Queue(sqs, sqs.create_queue(QueueName=name, Attributes=original)["QueueUrl"])
    made.set(DelaySeconds=3)
    with refused("QueueAlreadyExists"):
        sqs.create_queue(QueueName=name, Attributes=original)
    sqs.create_queue(QueueName=name, Attributes={"DelaySeconds": "3"})


@pytest.mark.fact("limit.queue-name")
@pytest.mark.parametrize("name", ["a", "A-b_9", "a" * 80])
def test_good_names_are_taken(sqs, name):
    sqs.create_queue(QueueName=name)


@pytest.mark.fact("limit.queue-name")
def test_names_are_case_sensitive(sqs, unique):
    name = unique()
    assert (
        sqs.create_queue(QueueName=name)["QueueUrl"]
        != sqs.create_queue(QueueName=name.upper())["QueueUrl"]
    )


@pytest.mark.fact("queue.arn")
def test_accounts_and_regions_have_their_own_queues(sqs, sqs_of, unique):
    """The region is the credential scope's; equal names are different queues."""
    name = unique()
    clients = [sqs, sqs_of(OTHER_ACCOUNT), sqs_of(region="eu-west-1")]
    queues = [create_queue(it, name) for it in clients]
    for number, made in enumerate(queues):
        made.send(str(number))
    assert [made.bodies() for made in queues] == [["0"], ["1"], ["2"]]
    arns = [made.attributes("QueueArn")["QueueArn"] for made in queues]
    assert arns == [
        f"arn:aws:sqs:{REGION}:{ACCOUNT}:{name}",
        f"arn:aws:sqs:{REGION}:{OTHER_ACCOUNT}:{name}",
        f"arn:aws:sqs:eu-west-1:{ACCOUNT}:{name}",
    ]
    for it, made in zip(clients, queues, strict=True):
        assert it.list_queues(QueueNamePrefix=name)["QueueUrls"] == [made.url]
    queues[0].delete_queue()
    assert "QueueUrls" not in sqs.list_queues(QueueNamePrefix=name)
    for made in queues[1:]:
        assert made.counters() == (0, 1, 0)


def test_queue_of_another_account(sqs, sqs_of, unique):
    """Found by its owner, not by its name alone, and not in another region."""
    name = unique()
    url = sqs.create_queue(QueueName=name)["QueueUrl"]
    stranger = sqs_of(OTHER_ACCOUNT)
    owner = {"QueueName": name, "QueueOwnerAWSAccountId": ACCOUNT}
    assert stranger.get_queue_url(**owner)["QueueUrl"] == url
    assert sqs.get_queue_url(**owner)["QueueUrl"] == url
    nobody = {"QueueName": name, "QueueOwnerAWSAccountId": OTHER_ACCOUNT}
    for call in (
        lambda: stranger.get_queue_url(QueueName=name),
        lambda: sqs.get_queue_url(**nobody),
        lambda: sqs_of(OTHER_ACCOUNT, "eu-west-1").get_queue_url(**owner),
    ):
        with refused("AWS.SimpleQueueService.NonExistentQueue", shape="QueueDoesNotExist"):
            call()


@pytest.mark.fact("queue.delete")
def test_delete_queue_takes_its_messages(sqs, queue):
    made = queue()
    made.send()
    made.delete_queue()
    with refused("AWS.SimpleQueueService.NonExistentQueue"):
        made.receive()
    with refused("AWS.SimpleQueueService.NonExistentQueue"):
        sqs.get_queue_url(QueueName=made.name)


@pytest.mark.one_protocol
@pytest.mark.fact("queue.delete")
def test_deleted_name_is_free_after_a_minute_and_empty(own_node):
    made = queue_on(own_node, "jobs")
    made.send("old")
    made.delete_queue()
    restart_later(own_node, 61)
    again = queue_on(own_node, "jobs")
    assert again.bodies() == []
    assert again.counters() == (0, 0, 0)


@pytest.mark.fact("json.absent-not-empty", "limit.lists")
def test_list_by_prefix(sqs, unique):
    """No queue, no list; an empty prefix is every queue."""
    prefix = unique()
    assert "QueueUrls" not in sqs.list_queues(QueueNamePrefix=prefix)
    urls = [sqs.create_queue(QueueName=f"{prefix}-{n}")["QueueUrl"] for n in range(3)]
    answer = sqs.list_queues(QueueNamePrefix=prefix)
    assert sorted(answer["QueueUrls"]) == urls
    assert "NextToken" not in answer
    # Other tests leave more queues than one answer has.
    pages = sqs.get_paginator("list_queues").paginate(QueueNamePrefix="", MaxResults=1000)
    assert set(urls) <= {url for page in pages for url in page["QueueUrls"]}


@pytest.mark.fact("limit.lists")
def test_pages_end(sqs, unique):
    """A full page that is the last one has no token, and a list without pages never has."""
    prefix = unique()
    urls = [sqs.create_queue(QueueName=f"{prefix}-{n}")["QueueUrl"] for n in range(4)]
    first = sqs.list_queues(QueueNamePrefix=prefix, MaxResults=2)
    assert first["QueueUrls"] == urls[:2]
    page = {"QueueNamePrefix": prefix, "NextToken": first["NextToken"]}
    second = sqs.list_queues(**page, MaxResults=2)
    assert second["QueueUrls"] == urls[2:]
    assert "NextToken" not in second
    assert sqs.list_queues(**page, MaxResults=1000)["QueueUrls"] == urls[2:]
    assert "NextToken" not in sqs.list_queues(QueueNamePrefix=prefix, MaxResults=4)


@pytest.mark.one_protocol
def test_a_minute_need_not_be_waited_for(serve):
    """The setting is the node's whose clients ask, and ends with it."""
    node = serve("--immediate-recreate-and-purge")
    sqs = client.sqs(node.endpoint)
    for round in range(3):
        made = create_queue(sqs, "again")
        for _ in range(2):
            made.send(str(round))
            made.purge()
            assert made.bodies() == []
        made.send("left")
        made.delete_queue()
    node.stop()
    node.arguments = ()
    node.start()
    with refused("AWS.SimpleQueueService.QueueDeletedRecently"):
        sqs.create_queue(QueueName="again")
