"""boto3 retries temporary errors in both of its retry modes.

`crates/api/aws/src/port/retry_tests.rs` checks all such errors against the rules of every SDK.
"""

import pytest
from botocore.config import Config
from botocore.exceptions import ClientError

from squorum_tests.sqs import client
from squorum_tests.sqs.controls import set_controls
from squorum_tests.sqs.queue import code_of
from squorum_tests.waiting import wait_for


@pytest.mark.parametrize("mode", ["legacy", "standard"])
def test_a_throttled_publish_is_retried(node, topic, queue, mode):
    full = queue()
    topic.subscribe(full)
    set_controls(full, max_messages=1)
    wait_for(lambda: code_of(topic.publish))
    config = Config(retries={"mode": mode, "total_max_attempts": 2})
    with pytest.raises(ClientError) as caught:
        client.make(node.endpoint, config, service="sns").publish(TopicArn=topic.arn, Message="a")
    response = caught.value.response
    assert response["Error"]["Code"] == "Throttling"
    assert response["ResponseMetadata"]["RetryAttempts"] == 1
