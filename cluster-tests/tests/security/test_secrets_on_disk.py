"""A secret is either absent from the data directories or reported by `squorum keys`."""

import json
import re
import secrets
import signal
from dataclasses import dataclass

import pytest

from squorum_tests.nodes import keys
from squorum_tests.nodes.cluster import Cluster
from squorum_tests.nodes.commands import run_as_user
from squorum_tests.nodes.exposure import DiskCopy, reported_secrets
from squorum_tests.nodes.released import RELEASES
from squorum_tests.nodes.securing import root_keys, secure
from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.access_keys import AccessKey
from squorum_tests.sqs.identities import new_user, session_of
from squorum_tests.sqs.queue import create_queue, sha256
from squorum_tests.sqs.redrive import send_dead_letters
from squorum_tests.sqs.topic import RAW, Topic, follow, queue_at, sns_at
from squorum_tests.waiting import wait_for


@dataclass
class Markers:
    """One secret of every kind, or a token that identifies it."""

    access_keys: list[AccessKey]
    session: AccessKey
    handle: str
    certificate: str
    body: str

    @classmethod
    def plant(cls, node, root, name):
        iam, sts, sqs, sns = (
            client.of_service(service, node.endpoint, root)
            for service in ("iam", "sts", "sqs", "sns")
        )
        queue, topic = create_queue(sqs, name), Topic(sns, name)
        topic.may_send_to(queue)
        topic.subscribe(queue)
        topic.publish(body := secrets.token_hex(16))
        message = queue.receive_one()
        _, certificate = follow(json.loads(message["Body"])["SigningCertURL"])
        session = session_of(sts.get_session_token())
        return cls(
            [root, new_user(iam, name)], session, message["ReceiptHandle"], certificate, body
        )

    def found_in(self, disk, number=1):
        """Returns the names of the secrets on the disk. `number` is that of the cluster's keys."""
        assert not disk.has(self.session.secret)
        found = {key.id: disk.has(key.secret) for key in self.access_keys} | {
            f"session/{number}": disk.has_session_key(self.session.token),
            f"receipt-handle/{number}": disk.has_receipt_handle_key(self.handle),
            f"sns/{number}": disk.has_sns_key(self.certificate),
        }
        return {name for name, is_found in found.items() if is_found}


@pytest.fixture(params=["file", "kms"])
def encrypt(request):
    """Configures a node to encrypt from its next start on."""
    if request.param == "file":
        return lambda node: keys.use_master_keys(node, "one")
    return request.getfixturevalue("kms").configure


def give_root_key(node):
    root = AccessKey("AKIAROOTROOTROOTROOT", secrets.token_hex(20))
    file = access_keys.write(node.directory / "root-credentials", root)
    node.environment["SQUORUM_ROOT_CREDENTIALS_FILE"] = str(file)
    node.proves_ownership = True
    return root


def restart_encrypted(node, encrypt):
    assert node.stop() == 0
    encrypt(node)
    node.start()
    wait_for(lambda: keys.keys(node)["master_key"])
    keys.wait_until_sealed(node, keys.keys(node)["master_key"].split("/")[0])


def replace_master_key(node):
    keys.write_master_keys(node.directory / "master-keys", "one", "two")
    node.process.send_signal(signal.SIGHUP)
    keys.wait_until_sealed(node, "two")


def copy_disk(node):
    """Stops the node meanwhile, so that its state is flushed and no file changes."""
    assert node.stop() == 0
    disk = DiskCopy(node)
    node.start()
    return disk


def test_a_new_cluster_stores_no_secret_in_plaintext(make_node, encrypt):
    node = make_node()
    root = give_root_key(node)
    encrypt(node)
    node.start()
    markers = Markers.plant(node, root, "marked")
    disk = copy_disk(node)
    assert disk.has("marked"), "names are not encrypted, so the search must find them"
    assert not disk.has(root.secret)
    assert markers.found_in(disk) == set()
    assert not disk.has(markers.body)
    assert reported_secrets(node) == {}
    assert keys.keys(node)["exposure"]["plaintext_messages"] == "no"
    assert "No valid key was ever stored in plaintext" in keys.run_keys(node).stdout


def test_moving_to_a_kms_and_between_its_keys_exposes_nothing(make_node, kms):
    node = make_node()
    root = give_root_key(node)
    keys.use_master_keys(node, "one")
    node.start()
    markers = Markers.plant(node, root, "marked")
    for kms_key in ("first", "second"):
        previous = keys.keys(node)["master_key"]
        assert node.stop() == 0
        kms.configure(node, kms_key).start()
        wait_for(lambda previous=previous: keys.keys(node)["master_key"] != previous)
        keys.wait_until_sealed(node, keys.keys(node)["master_key"].split("/")[0])
    assert markers.found_in(copy_disk(node)) == set()
    assert reported_secrets(node) == {}


def test_the_largest_credentials_file_exposes_only_the_receipt_handle_key(make_node):
    node = make_node()
    root = give_root_key(node)
    others = [AccessKey(f"{number:012}", secrets.token_hex(20)) for number in range(1, 31)]
    access_keys.write(node.directory / "root-credentials", root, *others)
    keys.use_master_keys(node, "one")
    node.start()
    markers = Markers.plant(node, root, "marked")
    markers.access_keys += others
    assert markers.found_in(copy_disk(node)) == set(reported_secrets(node)) == {"receipt-handle/1"}


def test_secrets_from_before_encryption_are_reported_until_they_are_replaced(make_node, encrypt):
    node = make_node()
    root = give_root_key(node)
    node.start()
    old = Markers.plant(node, root, "old")
    restart_encrypted(node, encrypt)
    iam = client.of_service("iam", node.endpoint, root)
    iam.update_user(UserName="old", NewUserName="renamed")
    new_user(iam, "safe")
    found = old.found_in(copy_disk(node))
    assert len(found) == 5
    assert reported_secrets(node) == dict.fromkeys(found, "yes")
    assert keys.keys(node)["exposure"]["plaintext_messages"] == "yes"
    text = keys.run_keys(node).stdout
    assert all(name in text for name in found)
    assert "user/renamed" in text

    # The remedy that the command prints.
    keys.rotate(node, *re.search(r"`squorum keys rotate (.+?)`", text)[1].split(), "--revoke")
    iam.delete_access_key(UserName="renamed", AccessKeyId=old.access_keys[1].id)
    new_root = root_keys(secure(Cluster([node]), "--new-root-key"))[client.ACCOUNT]
    assert reported_secrets(node) == {root.id: "yes"}
    client.of_service("iam", node.endpoint, new_root).delete_access_key(AccessKeyId=root.id)
    new = Markers.plant(node, new_root, "new")
    disk = copy_disk(node)
    assert new.found_in(disk, 2) == set()
    assert not disk.has(new.body)
    assert reported_secrets(node) == {}


def test_secrets_from_after_encryption_are_not_exposed(serve):
    node = serve()
    restart_encrypted(node, lambda node: keys.use_master_keys(node, "one"))
    root = root_keys(secure(Cluster([node])))[client.ACCOUNT]
    node.proves_ownership = True
    markers = Markers.plant(node, root, "marked")
    replace_master_key(node)
    assert markers.found_in(copy_disk(node)) == {"receipt-handle/1"}
    assert reported_secrets(node) == {"receipt-handle/1": "yes"}


@pytest.mark.released_binary
def test_secrets_that_a_release_exposed_are_reported(make_node):
    """Version 0.2.0 has access keys, but does not record which of them it stored in plaintext."""
    (release,) = (it for it in RELEASES if it.version == "0.2.0")
    node = make_node(program=release.binary())
    root = give_root_key(node)
    node.start()
    old = Markers.plant(node, root, "old")
    assert node.stop() == 0
    keys.use_master_keys(node, "one")
    node.start()
    # The release has another name for the field that says whether a node has the key.
    wait_for(
        lambda: keys.keys(node),
        until=lambda shown: (
            keys.is_sealed_by(shown | {"nodes": []}, "one") and shown["nodes"][0]["can_open"]
        ),
    )
    iam = client.of_service("iam", node.endpoint, root)
    iam.update_user(UserName="old", NewUserName="renamed")
    safe = new_user(iam, "safe")
    node.program = None
    disk = copy_disk(node)
    found = old.found_in(disk)
    assert len(found) == 5
    assert not disk.has(safe.secret)
    expected = dict.fromkeys(found, "possibly") | {"receipt-handle/1": "yes"}
    assert reported_secrets(node) == expected
    wait_for(lambda: node.admin_post("/upgrade", {"step": "finish"})[0] == 200)
    replace_master_key(node)
    assert reported_secrets(node) == expected


def content_based_queue(node, name):
    queue = queue_at(node.endpoint, name)
    queue.set(ContentBasedDeduplication="true")
    return queue


def test_digests_of_new_queues_and_topics_do_not_confirm_a_body(serve):
    node = serve()
    sns = sns_at(node.endpoint)
    old_queue = content_based_queue(node, "old.fifo")
    old_topic = Topic(sns, "old.fifo", ContentBasedDeduplication="true")
    old_queue.send("old", group="g")
    old_topic.publish("old topic", "g")
    restart_encrypted(node, lambda node: keys.use_master_keys(node, "one"))

    queue, dead = content_based_queue(node, "new.fifo"), queue_at(node.endpoint, "dead.fifo")
    topic = Topic(sns, "new.fifo", ContentBasedDeduplication="true")
    topic.subscribe(queue, **RAW)
    queue.send("sent", group="g")
    published = topic.publish("published", "g")["MessageId"]

    # No change of keys or settings lets a duplicate through.
    keys.rotate(node, "deduplication")
    assert node.admin_post("/keys", {"account": client.ACCOUNT})[0] == 200
    replace_master_key(node)
    send_dead_letters(queue, dead)
    copy_disk(node)
    old_queue.send("old", group="g")
    queue.send("sent", group="g")
    queue.send("same id", group="g", id=sha256("sent"))
    queue.send("published", group="g")
    assert topic.publish("published", "g")["MessageId"] == published
    assert old_queue.all_bodies(wait=0) == ["old"]
    received = queue.receive(VisibilityTimeout=0)
    ids = {it["Body"]: it["Attributes"]["MessageDeduplicationId"] for it in received}
    assert (len(received), ids) == (2, {body: sha256(body) for body in ("sent", "published")})
    wait_for(lambda: not queue.receive(VisibilityTimeout=0) and dead.counters()[0] == 2)
    content_based_queue(node, "newest.fifo").send("newest", group="g")

    disk = copy_disk(node)
    assert disk.has_digest(sha256("old"))
    assert disk.has_topic_digest(old_topic.arn, sha256("old topic"))
    for body in ("sent", "published", "newest"):
        assert not disk.has_digest(sha256(body))
        assert not disk.has(sha256(body))
        assert not disk.has(bytes.fromhex(sha256(body)))
    assert not disk.has_topic_digest(topic.arn, sha256("published"))
    assert keys.keys(node)["exposure"]["unkeyed_digests"] == [old_queue.arn, old_topic.arn]
    assert old_topic.arn in keys.run_keys(node).stdout


def test_digests_are_keyed_from_the_first_start(make_node):
    node = make_node()
    keys.use_master_keys(node, "one")
    node.start()
    content_based_queue(node, "jobs.fifo").send("guess", group="g")
    assert node.stop() == 0
    assert not DiskCopy(node).has_digest(sha256("guess"))


def test_the_data_directory_is_private(make_node, tmp_path):
    node = make_node(data_dir=tmp_path / "parent/data")
    node.start()
    assert node.data_dir.stat().st_mode & 0o777 == 0o700

    assert node.stop() == 0
    parts = [node.data_dir / "log", node.data_dir / "state"]
    for path in (node.data_dir, *parts):
        path.chmod(0o755)
    node.start()
    assert node.data_dir.stat().st_mode & 0o777 == 0o755
    assert [path.stat().st_mode & 0o777 for path in parts] == [0o750, 0o750]

    mounted = make_node()
    (mounted.data_dir / "lost+found").mkdir(parents=True)
    mounted.data_dir.chmod(0o755)
    mounted.start()
    assert mounted.data_dir.stat().st_mode & 0o777 == 0o700


def test_several_master_keys_can_be_made_on_one_day(tmp_path):
    for _ in range(3):
        done = run_as_user(tmp_path, "keys", "new", "--out", "master-keys")
        assert done.returncode == 0, done.stderr
    lines = (tmp_path / "master-keys").read_text().splitlines()
    assert len({line.split(":")[0] for line in lines}) == 3
