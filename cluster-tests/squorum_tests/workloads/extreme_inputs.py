"""The largest, deepest and most fragmented inputs of each parser and matcher that clients reach."""

import base64
import itertools
import json
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any

from squorum_tests.nodes.node import Node
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.signatures import Request, Signer

# Slightly less than the limits of a request's body, a message, a request's head and a URL.
BODY = 7_300_000
MESSAGE = 1_040_000
HEAD = 120_000
URL = 60_000
PARAMETERS = 4_000
VERSIONS = {"sqs": "2012-11-05", "sns": "2010-03-31", "iam": "2010-05-08", "sts": "2011-06-15"}
ALLOW = {"Effect": "Allow", "Action": "sqs:*", "Resource": "*"}


@dataclass(frozen=True)
class Input:
    name: str
    status: int
    # Creates what the request needs. Signatures expire, so this is called just before it is sent.
    build: Callable[[], Request]


def compact(value: Any) -> str:
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)


def array(element: str, size: int) -> str:
    """Returns a JSON array of about `size` bytes."""
    return "[" + ",".join([element] * (size // (len(element.encode()) + 1))) + "]"


def nested(start: str, end: str, size: int) -> str:
    depth = size // len(start + end)
    return start * depth + "0" + end * depth


def numbered(pattern: str, value: str = "", count: int = PARAMETERS) -> dict[str, str]:
    return {pattern.format(number + 1): value for number in range(count)}


class Requests:
    """Builds requests for a node that has authentication on."""

    def __init__(self, node: Node):
        self.node = node
        self.host = f"{node.place.host}:{node.port}"
        self.sqs = client.of_service("sqs", node.endpoint, ROOT)
        self.sns = client.of_service("sns", node.endpoint, ROOT)
        self.names = (f"name{number}" for number in itertools.count())
        self.queue = self.sqs.create_queue(QueueName="plain")["QueueUrl"]
        self.topic = self.new_topic()

    def new_topic(self) -> str:
        size = {"MaximumMessageSize": "1048576"}
        return self.sns.create_topic(Name=next(self.names), Attributes=size)["TopicArn"]

    def unsigned(self, action: str, body: str, **headers: str) -> Request:
        request = Request("POST", self.host, body=body.encode())
        kind = "application/x-amz-json-1.0"
        return request.having(content_type=kind, x_amz_target=f"AmazonSQS.{action}", **headers)

    def json(self, action: str, members: str = '"x":0', **headers: str) -> Request:
        body = f'{{"QueueUrl":"{self.queue}",{members}}}'
        return Signer(ROOT).sign(self.unsigned(action, body, **headers))

    def form(self, service: str, action: str, fields: dict[str, str], tail: str = "") -> Request:
        """Escapes as little as possible, so that the request is as small as it can be."""
        escapes = str.maketrans({"%": "%25", "&": "%26", "+": "%2B"})
        fields = {"Action": action, "Version": VERSIONS[service], **fields}
        body = "&".join(f"{name}={value.translate(escapes)}" for name, value in fields.items())
        request = Request("POST", self.host, body=(body + tail).encode())
        request = request.having(content_type="application/x-www-form-urlencoded")
        return Signer(ROOT, service).sign(request)

    def of_topic(self, action: str, fields: dict[str, str]) -> Request:
        return self.form("sns", action, {"TopicArn": self.topic, **fields})

    def subscribe(self, policy: str) -> Request:
        fields = {"TopicArn": self.new_topic(), "Protocol": "sqs", "Endpoint": self.arn("plain")}
        for number, pair in enumerate({"FilterPolicy": policy, **ON_BODY}.items(), 1):
            entry = f"Attributes.entry.{number}"
            fields[f"{entry}.key"], fields[f"{entry}.value"] = pair
        return self.form("sns", "Subscribe", fields)

    def filtered_topic(self, policy: Any, on_body: bool, count: int = 1) -> str:
        topic = self.new_topic()
        attributes = {"FilterPolicy": compact(policy), **(ON_BODY if on_body else {})}
        for _ in range(count):
            queue = self.arn(next(self.names))
            attributes["RawMessageDelivery"] = "true"
            self.sns.subscribe(
                TopicArn=topic, Protocol="sqs", Endpoint=queue, Attributes=attributes
            )
        return topic

    def publish_body(self, policy: Any, body: str, count: int = 1) -> Request:
        topic = self.filtered_topic(policy, True, count)
        return self.form("sns", "Publish", {"TopicArn": topic, "Message": body})

    def publish_attribute(self, matchers: list, kind: str, value: str) -> Request:
        entry = "MessageAttributes.entry.1"
        fields = {f"{entry}.Name": "a", f"{entry}.Value.DataType": kind, "Message": "m"}
        fields[f"{entry}.Value.StringValue"] = value
        topic = self.filtered_topic({"a": matchers}, False)
        return self.form("sns", "Publish", {"TopicArn": topic, **fields})

    def with_agent(self, operator: str, values: list[str], agent: str) -> Request:
        """An anonymous request to a queue that denies some values of User-Agent."""
        allow = {**ALLOW, "Principal": "*"}
        deny = {**allow, "Effect": "Deny", "Condition": {operator: {"aws:UserAgent": values}}}
        policy = compact({"Version": "2012-10-17", "Statement": [allow, deny]})
        queue = self.sqs.create_queue(QueueName=next(self.names), Attributes={"Policy": policy})
        body = compact({"QueueUrl": queue["QueueUrl"]})
        return self.unsigned("GetQueueAttributes", body, user_agent=agent)

    def simulate(self, condition: dict, values: list[str], **more: str) -> Request:
        policy = {"Version": "2012-10-17", "Statement": {**ALLOW, "Condition": condition}}
        entry = "ContextEntries.member.1"
        fields = {"PolicyInputList.member.1": compact(policy), "MaxItems": "1000", **more}
        fields |= numbered("ActionNames.member.{}", "sqs:SendMessage", 1_000)
        fields |= {f"{entry}.ContextKeyName": "aws:key", f"{entry}.ContextKeyType": "stringList"}
        for number, value in enumerate(values, 1):
            fields[f"{entry}.ContextKeyValues.member.{number}"] = value
        return self.form("iam", "SimulateCustomPolicy", fields)

    def claiming(self, signed_headers: str, path: str = "/", **headers: str) -> Request:
        """A request with an invalid signature."""
        request = self.json("ListQueues", **headers)
        start, _, end = request.headers["authorization"].split(", ")
        authorization = f"{start}, SignedHeaders={signed_headers}, {end}"
        return replace(request, path=path).having(authorization=authorization)

    def admin(self, path: str, body: str = "", query: tuple = ()) -> Request:
        host = f"{self.node.place.host}:{self.node.admin_port}"
        headers = {"content-type": "application/json", **self.node.owner_headers()}
        return Request("POST" if body else "GET", host, path, query, headers, body.encode())

    def arn(self, name: str) -> str:
        return ":".join([*self.topic.replace(":sns:", ":sqs:").split(":")[:5], name])


ON_BODY = {"FilterPolicyScope": "MessageBody"}
IGNORING_CASE = [{"anything-but": {"equals-ignore-case": [f"É{n}" for n in range(1_000)]}}]


Cases = dict[str, tuple[int, Callable[[], Request]]]


def aws_json(make: Requests) -> Cases:
    def unknown(value: str) -> Request:
        return make.json("GetQueueAttributes", f'"x":{value}')

    def entries(value: str) -> Request:
        return make.json("SendMessageBatch", f'"Entries":{value}')

    def attributes(value: str, count: int = 128) -> str:
        members = ",".join(f'"{number}":{value}' for number in range(count))
        return f'{{"MessageAttributes":{{{members}}}}}'

    objects = '{"x":' + array('{"":0}', 2_000_000) + "}"
    lists = attributes('{"StringListValues":' + array("1e308", 768) + "}")
    keys = ",".join(f'"{"k" * 50_000}{number:03}":""' for number in range(128))
    escaped = json.dumps("\t" * MESSAGE).replace("\\t", "\\u0009")
    return {
        "small objects, unsigned": (400, lambda: make.unsigned("DeleteQueue", objects)),
        "small objects": (400, lambda: unknown(array('{"":0}', BODY))),
        "numbers": (400, lambda: unknown(array("0", BODY))),
        "nested arrays": (400, lambda: unknown(nested("[", "]", BODY))),
        "nested objects": (400, lambda: unknown(nested('{"":', "}", BODY))),
        "most values that are read": (200, lambda: unknown(nested('{"abc":', "}", BODY))),
        "most arrays that are read": (200, lambda: unknown(nested("[", "]", 1_990_000))),
        "unclosed arrays": (400, lambda: unknown("[" * BODY)),
        "escaped message": (200, lambda: make.json("SendMessage", f'"MessageBody":{escaped}')),
        "empty entries": (400, lambda: entries(array("{}", BODY))),
        "entries of empty attributes": (400, lambda: entries(array(attributes("{}"), 140_000))),
        "nested lists of numbers": (400, lambda: entries(array(lists, BODY))),
        "string for an entry": (400, lambda: entries(compact(["\x7f" * BODY]))),
        "similar keys": (400, lambda: make.json("TagQueue", f'"Tags":{{{keys}}}')),
    }


def sqs_values(make: Requests) -> Cases:
    def call(action: str, **members: Any) -> Callable[[], Request]:
        return lambda: make.json(action, compact(members)[1:-1])

    def attribute(kind: str, field: str, value: str) -> Callable[[], Request]:
        attributes = {"a": {"DataType": kind, field: value}}
        return call("SendMessage", MessageBody="m", MessageAttributes=attributes)

    def queue_attribute(name: str, value: str) -> Callable[[], Request]:
        return call("SetQueueAttributes", Attributes={name: value})

    def long_host() -> Request:
        for _ in range(200):
            make.sqs.create_queue(QueueName=next(make.names))
        request = make.unsigned("ListQueues", "{}", host="h" * HEAD)
        return Signer(ROOT).sign(request)

    handle = base64.b64encode(compact("\x7f" * 5_000_000).encode()).decode()
    objects = '{"x":' + array('{"":0}', 8_000) + "}"
    return {
        "queue name": (400, call("CreateQueue", QueueName="<" * BODY)),
        "queue URL": (400, lambda: make.unsigned("DeleteQueue", compact({"QueueUrl": "/" * BODY}))),
        "tag key": (400, call("TagQueue", Tags={"É" * (BODY // 2): ""})),
        "tag key of dots": (400, call("TagQueue", Tags={"." * BODY: ""})),
        "receipt handle": (400, call("DeleteMessage", ReceiptHandle="A" * BODY)),
        "page token": (400, call("ListQueues", MaxResults=1, NextToken="A" * BODY)),
        "task handle": (400, call("CancelMessageMoveTask", TaskHandle=handle)),
        "number attribute": (200, attribute("Number", "StringValue", "0" * MESSAGE)),
        "binary attribute": (400, attribute("Binary", "BinaryValue", "A" * BODY)),
        "redrive policy": (400, queue_attribute("RedrivePolicy", objects)),
        "redrive policy, too long": (400, queue_attribute("RedrivePolicy", "[" * BODY)),
        "queue policy, too long": (403, queue_attribute("Policy", "[" * BODY)),
        "Host in many URLs": (200, long_host),
    }


def query_protocol(make: Requests) -> Cases:
    def sqs(action: str, fields: dict[str, str], tail: str = "") -> Callable[[], Request]:
        return lambda: make.form("sqs", action, {"QueueUrl": make.queue, **fields}, tail)

    def service(name: str, action: str, fields: dict[str, str]) -> Callable[[], Request]:
        return lambda: make.form(name, action, fields)

    entries = numbered("Entries.{}.MessageAttribute.1.Value.DataType")
    tags = {**numbered("Tags.{}.Key", "k", 2_000), **numbered("Tags.{}.Value", "", 2_000)}
    attribute = {"Message": "m", "MessageAttributes.entry.1.Name": "n" * BODY}
    role = {"RoleArn": "arn:aws:iam::000000000000:role/none", "RoleSessionName": "session"}
    batch = {"TopicArn": make.topic, **numbered("PublishBatchRequestEntries.{}.Id")}
    return {
        "deep names": (200, sqs("GetQueueAttributes", numbered("{}......."))),
        "similar names": (200, sqs("GetQueueAttributes", numbered("n" * 1_800 + "{}"))),
        "separators": (200, sqs("GetQueueAttributes", {}, "&" * BODY)),
        "escapes": (400, sqs("SendMessage", {}, "&MessageBody=" + "%41" * (BODY // 3))),
        "control characters": (413, sqs("SendMessage", {"MessageBody": "\x01" * BODY})),
        "nested entries": (400, sqs("SendMessageBatch", entries)),
        "SNS entries": (400, service("sns", "PublishBatch", batch)),
        "SNS tags": (400, service("sns", "TagResource", {"ResourceArn": make.topic, **tags})),
        "SNS map key": (400, lambda: make.of_topic("Publish", attribute)),
        "SNS ARN": (400, service("sns", "GetTopicAttributes", {"TopicArn": ":" * BODY})),
        "SNS page token": (400, service("sns", "ListTopics", {"NextToken": "A" * BODY})),
        "IAM name": (400, service("iam", "CreateUser", {"UserName": "É" * (BODY // 2)})),
        "IAM tag": (400, service("iam", "CreateUser", {"Tags.1.Key": "É" * (BODY // 2)})),
        "IAM tags": (400, service("iam", "CreateUser", {"UserName": "user", **tags})),
        "STS policy": (403, service("sts", "AssumeRole", {**role, "Policy": "[" * BODY})),
    }


def signatures(make: Requests) -> Cases:
    def query(pairs: list[tuple[str, str]]) -> Request:
        return replace(make.json("ListQueues"), query=tuple(pairs))

    cases = itertools.product(*zip("abcdefghijk", "ABCDEFGHIJK", strict=True))
    spellings = ";".join(sorted(["host", *map("".join, cases)]))
    return {
        "one header signed often": (
            403,
            lambda: make.claiming("a;" * 2_000 + "a", "//", a="v" * URL),
        ),
        "spellings of a header": (403, lambda: make.claiming(spellings, abcdefghijk="v" * URL)),
        "many query parameters": (403, lambda: query([(f"{n:x}", "") for n in range(10_000)])),
        "path": (403, lambda: replace(make.json("ListQueues"), path="/a/" * (URL // 3))),
        "session token": (403, lambda: make.json("ListQueues", x_amz_security_token="A" * HEAD)),
        "authorization": (400, lambda: make.json("ListQueues").having(authorization="," * HEAD)),
    }


def policies(make: Requests) -> Cases:
    def agent(operator: str, values: list[str], value: str = "a" * HEAD) -> Callable[[], Request]:
        return lambda: make.with_agent(operator, values, value)

    def document(value: str) -> Callable[[], Request]:
        statement = compact({**ALLOW, "Condition": {"StringLike": {"a:b": None}}})
        text = '{"Version":"2012-10-17","Statement":' + statement.replace("null", value) + "}"
        return lambda: make.form("iam", "CreatePolicy", {"PolicyName": "p", "PolicyDocument": text})

    def simulate(operator: str, expected: list, values: list[str]) -> Callable[[], Request]:
        return lambda: make.simulate({f"ForAnyValue:{operator}": {"aws:key": expected}}, values)

    variables = ["${aws:UserAgent}" * 450]
    missing = {"Null": {f"k:{number}": True for number in range(8_000)}}
    topic_policy = {"AttributeName": "Policy", "AttributeValue": array('{"":0}', 30_000)}
    return {
        "900 question marks": (200, agent("StringLike", ["*" + "?" * 900 + "b"] * 2)),
        "one long pattern": (200, agent("StringLike", ["*" + "a?" * 3_800 + "b*"])),
        "many patterns": (200, agent("StringLike", ["*a?b*"] * 950)),
        "many stars": (200, agent("StringLike", ["*a" * 3_800 + "b*"])),
        "ARN patterns": (403, agent("ArnLike", ["arn:::::*a?b*"] * 450, "arn:::::" + "a" * HEAD)),
        "variables": (200, agent("StringEqualsIgnoreCase", variables)),
        "addresses": (200, agent("IpAddress", ["10.0.0.0/8"] * 550, "1" * HEAD)),
        "document of wildcards": (409, document(compact("?" * 130_000))),
        "document of open variables": (409, document(compact("${'}'" * 26_000))),
        "document of quoted variables": (409, document(compact("${'}" + "${}" * 43_000))),
        "document of numbers": (409, document(array("0", 130_000))),
        "document of small objects": (400, document(array('{"":0}', 130_000))),
        "document of nested arrays": (400, document(nested("[", "]", 130_000))),
        "topic policy": (400, lambda: make.of_topic("SetTopicAttributes", topic_policy)),
        "simulated long value": (
            400,
            simulate("StringLike", ["*a?b*"] * 15_000, ["a" * 7_000_000]),
        ),
        "simulated value lists": (400, simulate("StringEquals", ["b"] * 30_000, ["a"] * 3_000)),
        "simulated numbers": (200, simulate("NumericEquals", [0] * 1_000, ["1"] * 3_000)),
        "simulated letters": (
            200,
            simulate("StringEqualsIgnoreCase", ["É" * 99] * 500, ["É" * 98]),
        ),
        "simulated missing keys": (200, lambda: make.simulate(missing, [])),
    }


def sns_json(make: Requests) -> Cases:
    def structure(value: str) -> Callable[[], Request]:
        fields = {"MessageStructure": "json", "Message": f'{{"default":"m","x":{value}}}'}
        return lambda: make.of_topic("Publish", fields)

    long_key = '{"' + "k" * 240_000 + '":' + '{"k":' * 120 + "[0]" + "}" * 121
    texts = {"a": [{"anything-but": [f"{number:0240}" for number in range(1_000)]}]}
    protection = {"ResourceArn": make.topic, "DataProtectionPolicy": array('{"":0}', 30_000)}
    return {
        "structure of small objects": (200, structure(array('{"":0}', MESSAGE))),
        "structure of numbers": (200, structure(array("0", MESSAGE))),
        "structure of nested objects": (200, structure(nested('{"":', "}", MESSAGE))),
        "structure, too long": (400, structure(array("0", BODY))),
        "filter of small objects": (400, lambda: make.subscribe(array('{"":0}', 260_000))),
        "filter below a long key": (200, lambda: make.subscribe(long_key)),
        "filter of long values": (200, lambda: make.subscribe(compact(texts))),
        "data protection": (400, lambda: make.form("sns", "PutDataProtectionPolicy", protection)),
    }


def filters(make: Requests) -> Cases:
    def body(matchers: list, value: str, count: int = 1) -> Callable[[], Request]:
        return lambda: make.publish_body({"a": matchers}, f'{{"a":{value}}}', count)

    def attribute(matchers: list, kind: str, value: str) -> Callable[[], Request]:
        return lambda: make.publish_attribute(matchers, kind, value)

    def each(matcher: Callable[[int], Any]) -> list:
        return [matcher(number) for number in range(150)]

    texts, numbers = array('"É"', MESSAGE), array("0", MESSAGE)
    lists = each(lambda number: {"anything-but": [0, number + 1]})
    prefixes = each(lambda number: {"prefix": {"equals-ignore-case": f"É{number}"}})
    suffixes = each(lambda number: {"suffix": {"equals-ignore-case": f"{number}É"}})
    wildcards = [{"wildcard": f"*{'a' * 50_000}{number}*"} for number in range(4)]
    networks = each(lambda number: {"cidr": f"10.{number}.0.0/16"})
    return {
        "ignoring case, one attribute": (200, attribute(IGNORING_CASE, "String", "É" * 125_000)),
        "ignoring case, array attribute": (200, attribute(IGNORING_CASE, "String.Array", texts)),
        "ignoring case, one value": (200, body(IGNORING_CASE, compact("É" * (MESSAGE // 2)))),
        "anything-but lists": (200, body(lists, numbers)),
        "numeric ranges": (200, body(each(lambda n: {"numeric": [">", n]}), numbers)),
        "prefixes": (200, body(prefixes, texts)),
        "suffixes": (200, body(suffixes, texts)),
        "wildcards, one value": (200, body(wildcards, compact("a" * MESSAGE))),
        "wildcards, many values": (200, body(wildcards, texts)),
        "networks": (200, body(networks, array('"::"', MESSAGE))),
        "small objects": (200, body([1], array('{"":0}', MESSAGE))),
        "nested arrays": (200, body([1], nested("[", "]", MESSAGE))),
        "nested objects": (200, body([1], nested('{"a":', "}", MESSAGE))),
        "100 subscriptions, one value": (200, body(IGNORING_CASE, compact("a" * 250_000), 100)),
        "100 subscriptions, many values": (200, body([1], numbers, 100)),
    }


def admin(make: Requests) -> Cases:
    """Most inputs are just below the limits of 4,096 JSON values and 1,024 query parameters."""
    keys = tuple((f"set.k:{number}", "") for number in range(1_000))
    question = (("anonymous", ""), ("action", "SendMessage"), ("queue", "plain"), *keys)
    return {
        "small objects": (413, lambda: make.admin("/nodes", '{"x":' + array("[0]", MESSAGE) + "}")),
        "short body": (400, lambda: make.admin("/nodes", '{"x":' + array("[0]", 8_000) + "}")),
        "nested arrays": (400, lambda: make.admin("/nodes", nested("[", "]", 8_000))),
        "query": (400, lambda: make.admin("/policy/explain", query=(("a", ""),) * 1_000)),
        "long query": (414, lambda: make.admin("/policy/explain", query=(("a", ""),) * 20_000)),
        "condition keys": (200, lambda: make.admin("/policy/explain", query=question)),
    }


AREAS = (aws_json, sqs_values, query_protocol, signatures, policies, sns_json, filters, admin)


def inputs_of(area: Callable[[Requests], Cases], make: Requests) -> list[Input]:
    prefix = area.__name__.replace("_", " ")
    return [Input(f"{prefix}: {name}", *case) for name, case in area(make).items()]
