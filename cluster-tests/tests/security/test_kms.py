"""A service that keeps keys: an emulator of AWS KMS."""

import json
import signal

import pytest
from botocore.exceptions import ClientError

from squorum_tests.nodes import keys
from squorum_tests.programs import moto
from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.queue import queue_on, refused
from squorum_tests.sqs.topic import RAW, Topic, sns_at


class KeyService:
    """Keeps its keys while it does not answer."""

    def __init__(self, server: moto.Moto):
        self.endpoint, self.process = server.endpoint, server.process

    def pause(self) -> None:
        self.process.send_signal(signal.SIGSTOP)

    def resume(self) -> None:
        self.process.send_signal(signal.SIGCONT)

    def make_key(self) -> str:
        kms = client.of_service("kms", self.endpoint, access_keys.ANY)
        return kms.create_key()["KeyMetadata"]["KeyId"]


@pytest.fixture(scope="module")
def server():
    with moto.running() as server:
        yield server


@pytest.fixture
def service(server):
    service = KeyService(server)
    yield service
    service.resume()


@pytest.fixture
def node(make_node, service):
    return start_with(make_node(), service.endpoint, service.make_key())


def start_with(node, endpoint: str, key: str):
    node.environment |= {
        "SQUORUM_KMS_ENDPOINT": endpoint,
        "SQUORUM_KMS_KEY": key,
        "AWS_ACCESS_KEY_ID": "a",
        "AWS_SECRET_ACCESS_KEY": "b",
    }
    node.start()
    keys.wait_until_sealed(node, "kms-1")
    return node


def test_the_master_key_comes_from_the_service(node, service):
    queue = queue_on(node, "jobs")
    queue.send("a")
    assert node.stop() == 0
    service.pause()
    node.start_without_master_key()
    # Nothing is lost while the service is away, and nothing handed out that cannot be opened.
    with pytest.raises(ClientError) as caught:
        queue.receive(wait=1)
    assert caught.value.response["ResponseMetadata"]["HTTPStatusCode"] == 503
    service.resume()
    keys.wait_until_sealed(node, "kms-1")
    assert queue.receive_one()["Body"] == "a"


def test_a_queue_names_a_key_of_the_service(node, service):
    key = service.make_key()
    queue = queue_on(node, "jobs", KmsMasterKeyId=key, KmsDataKeyReusePeriodSeconds="60")
    queue.send("a", MessageAttributes={"n": {"DataType": "Number", "StringValue": "7"}})
    service.pause()
    # A data key that is known goes on to work.
    queue.send("b")
    assert sorted(queue.all_bodies()) == ["a", "b"]
    service.resume()


def test_a_topic_seals_each_copy_by_the_key_of_its_queue(node, service):
    topic, dead = Topic(sns_at(node.endpoint), "t"), queue_on(node, "dead")
    keyed = queue_on(node, "keyed", KmsMasterKeyId=service.make_key())
    for queue in (keyed, queue_on(node, "locked", KmsMasterKeyId="alias/unknown")):
        topic.subscribe(queue, RedrivePolicy={"deadLetterTargetArn": dead.arn}, **RAW)
    topic.publish()
    assert keyed.bodies() == dead.bodies() == ["m"]


FAULTS = {
    "AccessDeniedException": ("KMS.AccessDeniedException", "KmsAccessDenied", 400),
    "DisabledException": ("KMS.DisabledException", "KmsDisabled", 400),
    "InvalidKeyUsageException": ("KMS.InvalidKeyUsageException", "KmsInvalidKeyUsage", 400),
    "KMSInvalidStateException": ("KMS.InvalidStateException", "KmsInvalidState", 400),
    "NotFoundException": ("KMS.NotFoundException", "KmsNotFound", 400),
    "OptInRequired": ("KMS.OptInRequired", "KmsOptInRequired", 403),
    "ThrottlingException": ("ThrottlingException", "ThrottlingException", 400),
}


@pytest.mark.fact("error.kms")
def test_what_the_service_says_is_passed_on(make_node, kms):
    node = start_with(make_node(), kms.endpoint, "master")
    queue = queue_on(node, "jobs")
    for fault, (code, shape, status) in FAULTS.items():
        kms.faults[fault] = fault
        queue.set(KmsMasterKeyId=fault)
        with refused(code, f"{fault} for {fault}", status=status, shape=shape):
            queue.send("a")
        with refused(code, f"{fault} for {fault}", status=status, shape=shape):
            queue.send_batch([{"Id": "a", "MessageBody": "a"}])
    queue.set(KmsMasterKeyId="good")
    queue.send("a")
    assert node.stop() == 0
    node.start()
    keys.wait_until_sealed(node, "kms-1")
    for fault, (code, shape, status) in FAULTS.items():
        kms.faults["good"] = fault
        with refused(code, f"{fault} for good", status=status, shape=shape):
            queue.receive(wait=1)
    kms.faults.clear()
    assert queue.receive_one()["Attributes"]["ApproximateReceiveCount"] == "1"


def test_a_replaced_key_of_the_service_can_be_retired(make_node, kms):
    node = start_with(make_node(), kms.endpoint, "old")
    queue = queue_on(node, "jobs")
    queue.send("a")
    node.environment["SQUORUM_KMS_KEY"] = "new"
    for faults in ({}, {"old": "DisabledException"}):
        assert node.stop() == 0
        kms.faults.update(faults)
        node.start()
        keys.wait_until_sealed(node, "kms-2")
    assert queue.receive_one()["Body"] == "a"


def test_a_key_id_from_before_the_service_stops_no_send(own_node, kms):
    queue = queue_on(own_node, "jobs", KmsMasterKeyId="unknown")
    kms.faults["unknown"] = "NotFoundException"
    assert own_node.stop() == 0
    start_with(own_node, kms.endpoint, "master")
    queue.set(VisibilityTimeout=60)
    queue.send("a")
    assert queue.receive_one()["Body"] == "a"
    finding = "does not recognize the queue's KmsMasterKeyId"
    assert finding in json.dumps(own_node.status()["findings"])
    queue.set(KmsMasterKeyId="good")
    assert finding not in json.dumps(own_node.status()["findings"])
