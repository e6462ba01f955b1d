"""SQS behavior recorded in `behavioral/sqs` of github.com/aws/aws-emulator-evaluation-suite."""

import json

import pytest

from squorum_tests.sqs import client, redrive
from squorum_tests.sqs.policies import allow, document
from squorum_tests.sqs.queue import Queue, attributes_md5, refused
from squorum_tests.sqs.topic import queue_at, typed

pytestmark = pytest.mark.one_protocol

ROOT_ARN = f"arn:aws:iam::{client.ACCOUNT}:root"
NO_QUEUE = "AWS.SimpleQueueService.NonExistentQueue"


@pytest.mark.fact("dead-letter.allow")
@pytest.mark.parametrize("permission", ["denyAll", "byQueue"])
def test_redrive_allow_policy_applies_to_existing_sources(queue, permission):
    source, dead = queue(VisibilityTimeout=0), queue()
    redrive.send_dead_letters(source, dead)
    others = {"sourceQueueArns": [f"{source.arn}x"]} if permission == "byQueue" else {}
    dead.set(RedriveAllowPolicy=json.dumps({"redrivePermission": permission, **others}))
    source.send("stays")
    assert [source.bodies() for _ in range(3)] == [["stays"]] * 3
    assert dead.counters() == (0, 0, 0)
    dead.set(RedriveAllowPolicy="")
    assert source.receive() == []
    assert dead.receive_one()["Body"] == "stays"


@pytest.mark.fact("message.id")
def test_moved_message_gets_a_new_id(queue):
    source = queue()
    source.send(MessageAttributes=typed(a="b"))
    redrive.check_new_ids(source, queue())


@pytest.mark.fact("message.id", "fifo.dead-letter-frees-group")
def test_fifo_dead_letter_is_deduplicated_by_its_message_id(fifo):
    source = fifo()
    source.send(group="g", id="original")
    redrive.check_new_ids(source, fifo())


@pytest.mark.fact("fifo.receive-attempt")
@pytest.mark.parametrize("seconds", [None, 0, 600], ids=["deleted", "released", "extended"])
def test_modified_receive_attempt_is_not_retryable(fifo, seconds):
    jobs = fifo(VisibilityTimeout=300)
    for number in range(2):
        jobs.send(group="g", id=str(number))
    _, second = jobs.receive(ReceiveRequestAttemptId="a")
    assert len(jobs.receive(ReceiveRequestAttemptId="a")) == 2
    if seconds is None:
        jobs.delete(second)
    else:
        jobs.change(second, seconds)
    with refused(
        "InvalidParameterValue",
        "Value a for parameter ReceiveRequestAttemptId is invalid. Reason: The "
        "receiveRequestAttemptId is not valid anymore since the receive call is not retryable.",
    ):
        jobs.receive(ReceiveRequestAttemptId="a")
    assert jobs.receive(ReceiveRequestAttemptId="b") == []


@pytest.mark.fact("handle.deleted-queue")
def test_handle_of_a_deleted_queue(serve):
    node = serve("--immediate-recreate-and-purge")
    old = queue_at(node.endpoint, "jobs")
    old.send()
    stale = old.receive_one()
    old.delete_queue()
    new = queue_at(node.endpoint, "jobs")
    new.send()
    current = new.receive_one()
    with refused(NO_QUEUE):
        new.delete(stale)
    with refused(NO_QUEUE):
        new.change(stale, 0)
    handles = {"stale": stale["ReceiptHandle"], "current": current["ReceiptHandle"]}
    entries = [{"Id": name, "ReceiptHandle": handle} for name, handle in handles.items()]
    result = new.sqs.delete_message_batch(QueueUrl=new.url, Entries=entries)
    assert [(entry["Id"], entry["Code"]) for entry in result["Failed"]] == [("stale", NO_QUEUE)]
    assert result["Successful"] == [{"Id": "current"}]


@pytest.mark.fact("queue.create-again")
def test_create_queue_again_with_an_equivalent_policy(sqs, unique):
    name = unique()

    def create(policy: str, **more: str) -> str:
        return sqs.create_queue(QueueName=name, Attributes={"Policy": policy, **more})["QueueUrl"]

    statement = allow("sqs:SendMessage", Principal={"AWS": ROOT_ARN}, Sid="one")
    url = create(original := document(statement))
    for policy in (
        json.dumps(json.loads(original), indent=2, sort_keys=True),
        document({**statement, "Sid": "two"}),
        document(allow(["sqs:SendMessage"], Principal={"AWS": client.ACCOUNT})),
    ):
        assert create(policy) == url
    with refused("QueueAlreadyExists", "…attribute Policy…"):
        create(document({**statement, "Action": "sqs:DeleteMessage"}))
    with refused("QueueAlreadyExists", "…attribute VisibilityTimeout…"):
        create(document({**statement, "Sid": "two"}), VisibilityTimeout="41")
    assert Queue(sqs, url).attributes("Policy") == {"Policy": original}


@pytest.mark.fact("attribute.policy")
def test_policy_is_returned_in_normalized_form(queue):
    written = allow("sqs:SendMessage", Principal={"AWS": client.ACCOUNT})
    made = queue(Policy=json.dumps({"Statement": written}))
    expected = {"Statement": [{**written, "Principal": {"AWS": ROOT_ARN}}]}
    assert json.loads(made.attributes("Policy")["Policy"]) == expected


@pytest.mark.fact("message.number")
def test_numbers_are_normalized_and_each_digest_matches_its_own_values(queue):
    sent = {"a": "1e3", "b": "+01.500", "c": "-12.5"}
    returned = {"a": "1000", "b": "1.5", "c": "-12.5"}
    attributes = {name: {"DataType": "Number", "StringValue": it} for name, it in sent.items()}
    made = queue(VisibilityTimeout=0)
    assert made.send(MessageAttributes=attributes)["MD5OfMessageAttributes"] == attributes_md5(
        attributes
    )
    for names in (["a", "b", "c"], ["a"]):
        message = made.receive_one(MessageAttributeNames=names)
        found = {name: it["StringValue"] for name, it in message["MessageAttributes"].items()}
        assert found == {name: returned[name] for name in names}
        assert message["MD5OfMessageAttributes"] == attributes_md5(message["MessageAttributes"])
    with refused("InvalidParameterValue", "…between 10^-128 and 10^126…"):
        made.send(MessageAttributes={"a": {"DataType": "Number", "StringValue": "1e127"}})


def test_visibility_batch_may_repeat_a_handle(queue):
    made = queue()
    made.send()
    handle = made.receive_one()["ReceiptHandle"]
    for timeouts in ((60, 0), (0, 60)):
        entries = [
            {"Id": str(it), "ReceiptHandle": handle, "VisibilityTimeout": it} for it in timeouts
        ]
        result = made.sqs.change_message_visibility_batch(QueueUrl=made.url, Entries=entries)
        assert {entry["Id"] for entry in result["Successful"]} == {"0", "60"}


def test_clearing_the_kms_key_does_not_restore_managed_encryption(queue):
    made = queue(KmsMasterKeyId="alias/a")
    made.set(KmsMasterKeyId="")
    shown = {name: it for name, it in made.attributes("All").items() if name[:3] in ("Kms", "Sqs")}
    assert shown == {"SqsManagedSseEnabled": "false"}
