"""With authentication, an attribute that would protect nothing is rejected."""

import pytest
from botocore.exceptions import ClientError

from squorum_tests.nodes.cluster import Cluster
from squorum_tests.nodes.securing import secure
from squorum_tests.programs.resources import User
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ANY, ROOT
from squorum_tests.waiting import wait_for

KEY, POLICY = {"KmsMasterKeyId": "alias/mine"}, '{"Name": "p"}'


def test_a_kms_key_needs_a_master_key(sqs, sns, queue, topic, unique):
    name = unique()
    for call in (
        lambda: sqs.create_queue(QueueName=name, Attributes=KEY),
        lambda: queue().set(**KEY),
        lambda: sns.create_topic(Name=name, Attributes=KEY),
        lambda: topic.set(**KEY),
    ):
        with pytest.raises(ClientError, match=r"KmsMasterKeyId.*--master-key-file"):
            call()
    assert "QueueUrls" not in sqs.list_queues(QueueNamePrefix=name)
    assert "KmsMasterKeyId" not in topic.attributes()
    queue(KmsMasterKeyId="").set(KmsMasterKeyId="")
    topic.set(KmsMasterKeyId="")


def test_a_data_protection_policy_is_rejected(sns, topic, unique):
    for call in (
        lambda: sns.create_topic(Name=unique(), DataProtectionPolicy=POLICY),
        lambda: sns.create_topic(Name=topic.name, DataProtectionPolicy=POLICY),
        lambda: sns.put_data_protection_policy(ResourceArn=topic.arn, DataProtectionPolicy=POLICY),
    ):
        with pytest.raises(ClientError, match="Remove the policy"):
            call()
    sns.put_data_protection_policy(ResourceArn=topic.arn, DataProtectionPolicy="")


@pytest.mark.long("creates more queues than the scan reads at a time")
def test_the_queues_of_an_open_node_are_listed_before_it_is_secured(make_node):
    def listed():
        return [it["why"] for it in node.status()["findings"] if "protection" in it["code"]]

    (node := make_node()).start()
    sqs = client.of_service("sqs", node.endpoint, ANY)
    for number in range(1_010):
        sqs.create_queue(QueueName=f"q{number}", Attributes=KEY)
    assert listed() == []
    secure(Cluster([node]), "--prepare")
    node.proves_ownership = True
    wait_for(listed)
    assert listed()[0].endswith(":q9 and 1000 more.")


def test_apply_names_the_remedy(node, unique, tmp_path):
    user = User(tmp_path, node.endpoint, ROOT)
    done = user.try_apply(f"[queues.{unique()}]\nkms-master-key-id = 'alias/mine'")
    assert done.returncode != 0
    assert "--master-key-file" in done.stderr


def test_a_resources_file_is_no_exception(make_node, tmp_path):
    (file := tmp_path / "declared.toml").write_text("queues.jobs.kms-master-key-id = 'alias/mine'")
    (node := make_node(arguments=("--resources", str(file)))).found_closed()
    node.start()
    wait_for(lambda: "Reason: The cluster has no master key" in str(node.status()["findings"]))
