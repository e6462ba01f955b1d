"""`fan_out.py NAME RAW ENVELOPED AWS…` publishes to a topic NAME, which the queues RAW and ENVELOPED
subscribe to by their ARNs, and prints what it saw as one JSON object."""

import json
import subprocess
import sys


def main(name: str, raw: str, enveloped: str, *aws: str) -> None:
    def sns(*arguments: str) -> dict:
        done = subprocess.run(
            [*aws, "sns", "--output", "json", *arguments], capture_output=True, text=True
        )
        return json.loads(done.stdout or "{}") if done.returncode == 0 else {"error": done.stderr}

    topic = ("--topic-arn", sns("create-topic", "--name", name)["TopicArn"])
    blue_only = {"RawMessageDelivery": "true", "FilterPolicy": '{"colour": ["blue"]}'}
    subscribe = ("subscribe", *topic, "--protocol", "sqs", "--notification-endpoint")
    sns(*subscribe, raw, "--attributes", json.dumps(blue_only))
    sns(*subscribe, enveloped)
    blue = "colour={DataType=String,StringValue=blue}"
    one = sns("publish", *topic, "--message", "grüße <&> +", "--message-attributes", blue)
    entries = [{"Id": "a", "Message": "second"}, {"Id": "b", "Message": "third", "Subject": "\n"}]
    batch = sns("publish-batch", *topic, "--publish-batch-request-entries", json.dumps(entries))
    saw = {
        "ids": [one["MessageId"], batch["Successful"][0]["MessageId"]],
        "failed": batch["Failed"][0]["Id"],
        "confirmed": sns("get-topic-attributes", *topic)["Attributes"]["SubscriptionsConfirmed"],
    }
    sns("delete-topic", *topic)
    saw["is_gone"] = "(NotFound)" in sns("publish", *topic, "--message", "late")["error"]
    print(json.dumps(saw))


main(*sys.argv[1:])
