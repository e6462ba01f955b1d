"""Sends and publishes while the KMS fails at random and nodes are killed."""

import functools
import itertools
import random
import secrets
import time

import pytest

from squorum_tests.faults.fake_kms import HANG, KEY_FAULTS, TRANSIENT_FAULTS, FakeKms
from squorum_tests.nodes import keys
from squorum_tests.nodes.cluster import Cluster, peers_on_loopback
from squorum_tests.size import size
from squorum_tests.sqs import client
from squorum_tests.sqs.bulk import wait_until_empty
from squorum_tests.sqs.queue import Queue, code_of, create_queue
from squorum_tests.sqs.redrive import redrive_policy
from squorum_tests.sqs.topic import RAW, Topic, sns_at
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.traffic import Traffic

MESSAGES = size(300, 10_000)
STEPS_MIN = 12
STEP_SECONDS = 0.4
FAULTS = (*TRANSIENT_FAULTS, *KEY_FAULTS, HANG)


class Campaign:
    """`direct` gets sends. `covered` and `bare` get publishes, with and without a dead-letter queue."""

    def __init__(self, cluster, kms):
        self.cluster, self.kms = cluster, kms
        self.marker, self.numbers = secrets.token_hex(16), itertools.count()
        self.sent, self.published, self.key_faults = set(), {}, []
        self.kills = self.faults = 0
        sqs = client.sqs_of_users(cluster.endpoints[0])
        make = functools.partial(create_queue, sqs)
        self.poison, self.undelivered = make("poison"), make("undelivered", VisibilityTimeout="3")
        redrive = redrive_policy(self.poison, 3)
        self.keyed = [
            make(name, KmsMasterKeyId=name, RedrivePolicy=redrive, VisibilityTimeout="3")
            for name in ("direct", "covered", "bare")
        ]
        topic = Topic(sns_at(cluster.endpoints[0]), "t")
        policy = {"deadLetterTargetArn": self.undelivered.arn}
        topic.subscribe(self.keyed[1], RedrivePolicy=policy, **RAW)
        topic.subscribe(self.keyed[2], **RAW)

    def is_done(self):
        return len(self.sent) + len(self.published) >= MESSAGES

    def producers(self, endpoint):
        queue = Queue(client.impatient_sqs(endpoint), self.keyed[0].url)
        topic = Topic(sns_at(endpoint), "t")

        def send():
            tag = str(next(self.numbers))
            queue.send(f"{tag}|{self.marker}")
            self.sent.add(tag)
            time.sleep(size(0.05, 0.02))

        def publish():
            tag, started = str(next(self.numbers)), time.monotonic()
            topic.publish(f"{tag}|{self.marker}")
            self.published[tag] = (started, time.monotonic())
            time.sleep(size(0.05, 0.02))

        return send, publish

    def disturb(self, step, chance):
        """Data keys are cached, so the queues keep changing their keys to cause KMS calls."""
        key = f"key-{step}"
        started, fault = time.monotonic(), chance.choice(FAULTS) if step % 2 else None
        if fault is not None:
            self.faults += 1
            self.kms.faults[chance.choice(("*", "Decrypt", "GenerateDataKey", key))] = fault
        url = chance.choice(self.keyed).url
        # A node that was killed may not be back yet.
        ready = next((node for node in self.cluster.nodes if node.is_ready()), None)
        if ready is not None:
            code_of(lambda: Queue(client.sqs(ready.endpoint), url).set(KmsMasterKeyId=key))
        if step % 10 == 5:
            self.kills += 1
            node = chance.choice(self.cluster.nodes)
            node.kill()
            node.spawn()
        time.sleep(STEP_SECONDS)
        self.kms.faults.clear()
        if fault in KEY_FAULTS:
            self.key_faults.append((started, time.monotonic()))

    def met_a_key_fault(self, tag):
        since, until = self.published[tag]
        # A publish may share a KMS call that began shortly before it.
        return any(start <= until and since <= end + 3 for start, end in self.key_faults)


@pytest.mark.timeout(1800)
def test_nothing_is_lost_dead_lettered_or_exposed(make_node, figures):
    seed = secrets.randbits(32)
    print(f"seed {seed}")
    chance = random.Random(seed)
    with FakeKms() as kms:
        cluster = Cluster([kms.configure(make_node(arguments=it)) for it in peers_on_loopback(3)])
        cluster.start()
        run = Campaign(cluster, kms)
        queues = [*run.keyed, run.undelivered]
        with Traffic(cluster.endpoints) as consumers:
            for queue in queues:
                consumers.consume(queue)
            with Traffic(cluster.endpoints) as producers:
                for call in [it for at in cluster.endpoints for it in run.producers(at)]:
                    producers.repeat(call)
                for step in itertools.takewhile(
                    lambda step: step < STEPS_MIN or not run.is_done(), itertools.count()
                ):
                    run.disturb(step, chance)
            wait_for(lambda: all(node.is_ready() for node in cluster.nodes))
            wait_for(
                lambda: all(n.metric("squorum_messages_in_transfer") == 0 for n in cluster.nodes)
            )
            wait_until_empty(*queues)
        received, published = consumers.received, set(run.published)
        assert not run.sent - received["direct"]
        assert not published - received["bare"]
        assert not published - received["covered"] - received["undelivered"]
        assert run.poison.counters() == (0, 0, 0)
        assert all(map(run.met_a_key_fault, received["undelivered"] & published))
        cluster.kill(0, 1, 2)
    for node in cluster.nodes:
        assert keys.files_with(node.data_dir, run.marker.encode()) == []
    acknowledged = len(run.sent) + len(published)
    figures.note(acknowledged=acknowledged, faults=run.faults, kills=run.kills)
