"""A backup of three busy nodes is restored into a cluster of a different size."""

import time

import pytest

from squorum_tests.backup import contents
from squorum_tests.backup.handles import LateHandles
from squorum_tests.backup.kms import StrictKms
from squorum_tests.backup.load import Load
from squorum_tests.backup.outcome import Expectation
from squorum_tests.nodes import keys
from squorum_tests.size import size

SHARDS = size(3, 8)
ROUNDS = size(10, 200)
LONG = pytest.mark.long("the short form covers one combination")


@pytest.fixture
def kms():
    with StrictKms() as running:
        yield running


@pytest.mark.parametrize(
    ("encryption", "count"),
    [
        pytest.param(
            encryption, count, marks=pytest.mark.core if (encryption, count) == ("kms", 1) else LONG
        )
        for encryption in ("none", "file", "kms")
        for count in (1, 5)
    ],
)
def test_everything_is_restored(
    start_cluster, secured, function, repository, kms, encryption, count
):
    def start(nodes):
        setup = {"file": [lambda it: keys.use_master_keys(it, "one")], "kms": [kms.configure]}
        cluster = start_cluster(nodes, secured, *setup.get(encryption, []), shards=SHARDS)
        if encryption != "none":
            # With a KMS, the target has a different master key with the same ID.
            keys.wait_until_sealed(cluster.nodes[0], "kms-1" if encryption == "kms" else "one")
        return cluster

    source = start(3)
    filled, handles = contents.fill(source.nodes[0]), LateHandles(source.nodes[0])
    if encryption == "kms":
        contents.new_queue(source.nodes[0], "keyed", KmsMasterKeyId="own").send("keyed body")
    with Load(source.nodes[1]) as load:
        load.wait_for_rounds(ROUNDS)
        # The backup under test is incremental.
        repository.create(source.nodes[0], "--max-pause-ms", "3000")
        load.wait_for_rounds(5)
        earliest = time.monotonic()
        backup = repository.create(source.nodes[2], "--max-pause-ms", "3000")["backup"]
        expectation = Expectation(load, earliest, time.monotonic())
        load.wait_for_rounds(5)
    handles.issue(source.nodes[0])
    source.kill(0, 1, 2)
    assert repository.verify()[1:] == [backup["id"]]
    for secret in ("parked 123", filled["reader"][1]):
        assert bool(keys.files_with(repository.path, secret.encode())) == (encryption == "none")

    target = start(count)
    restored = repository.restore(target.nodes[0])
    assert restored["backup"] == backup
    assert filled["reader"][0] in [key["id"] for key in restored["access_keys"]]
    node = target.nodes[-1]
    print(f"{expectation.check(node)} messages of the load were restored")
    handles.check(node)
    if encryption == "kms":
        assert contents.queue_of(node, "keyed").receive_one()["Body"] == "keyed body"
        assert len({str(context) for context in kms.contexts.values()}) >= 2

    # The nodes must now load the restored keys and definitions from their disks.
    target.kill(*range(count))
    target.start()
    target.wait_until_well()
    contents.check(node, filled, function)
