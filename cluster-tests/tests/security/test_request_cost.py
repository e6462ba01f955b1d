"""No request takes much more memory or CPU time than its size explains."""

import re

import pytest

from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.signatures import Signer
from squorum_tests.workloads.extreme_inputs import AREAS, IGNORING_CASE, Requests, inputs_of
from squorum_tests.workloads.request_cost import cpu_seconds_of, measure, p99_beside, wire

MIB = 1 << 20
MEMORY_FACTOR = 8
# Resident memory varies by about this much between identical requests.
NOISE_BYTES = 2 * MIB
PEAK_BYTES_MAX = 512 * MIB
CPU_SECONDS_MAX = 0.05
P99_SECONDS_MAX = 0.1
RUNS = 3
# The inputs that docs/reference/limits.md names as exceptions. They must miss no other limit.
DOCUMENTED_MISSES = {
    ("policies: document of quoted variables", "memory"),
    ("policies: document of numbers", "memory"),
    ("filters: 100 subscriptions, many values", "CPU"),
}
ADDED_BYTES_OF_EXCEPTION_MAX = 8 * MIB


@pytest.fixture(scope="module")
def make(start_closed_for_module):
    node = start_closed_for_module("--audit-log", "audit.log")
    yield Requests(node)
    assert node.unexpected_errors() == []


def port_of(request) -> int:
    return int(request.host.rsplit(":", 1)[1])


@pytest.mark.parametrize(
    "name",
    [
        "aws json: small objects, unsigned",
        "aws json: string for an entry",
        "query protocol: deep names",
        "signatures: one header signed often",
        "signatures: spellings of a header",
        "sns json: structure of small objects",
        "sns json: filter of small objects",
        "filters: small objects",
    ],
)
def test_memory_is_proportional_to_the_request(make, name):
    (case,) = (case for area in AREAS for case in inputs_of(area, make) if case.name == name)
    data = wire(case.build())
    cost = measure(make.node, make.node.port, data, runs=1)
    assert cost.status == case.status
    # The first request of its kind also loads code.
    assert cost.added_bytes < MEMORY_FACTOR * len(data) + 8 * MIB


def assert_similar_cpu_time(node, request, reference):
    def least(request) -> float:
        runs = [cpu_seconds_of(node, node.port, wire(request)) for _ in range(RUNS)]
        assert [answer.status for answer, _ in runs] == [200] * RUNS
        return min(seconds for _, seconds in runs)

    assert least(request) < 10 * least(reference)


def test_a_thousand_filter_values_cost_about_as_much_as_one(make):
    one = [{"anything-but": {"equals-ignore-case": "É"}}]
    requests = [make.publish_attribute(it, "String", "É" * 125_000) for it in (IGNORING_CASE, one)]
    assert_similar_cpu_time(make.node, *requests)


def test_long_patterns_cost_about_as_much_as_short_ones(make):
    patterns = (["*" + "?" * 900 + "b"] * 2, ["*?b"] * 2)
    requests = [make.with_agent("StringLike", it, "a" * 100_000) for it in patterns]
    assert_similar_cpu_time(make.node, *requests)
    assert requests[0].having(user_agent="a" * 100_000 + "b").send().status == 403


def test_a_request_that_exceeds_the_evaluation_budget_is_denied(make):
    request = make.with_agent("StringLike", ["*${aws:UserAgent}b*"], "a" * 100_000)
    answer = request.send()
    assert answer.status == 403
    assert b"too long to be compared" in answer.body
    assert request.having(user_agent="a" * 1_000).send().status == 200


def test_large_messages_and_filters_reach_the_right_queues(make):
    topic, body = make.new_topic(), '{"pad":"' + "x" * 100_000 + '","a":"b"}'
    queues = {value: make.sqs.create_queue(QueueName=f"takes-{value}") for value in "abc"}
    allow = '{"Statement":{"Effect":"Allow","Principal":"*","Action":"sqs:SendMessage"}}'
    for value, queue in queues.items():
        make.sqs.set_queue_attributes(QueueUrl=queue["QueueUrl"], Attributes={"Policy": allow})
        attributes = {
            "FilterPolicy": f'{{"a":["{value}","{"y" * 30_000}"]}}',
            "FilterPolicyScope": "MessageBody",
            "RawMessageDelivery": "true",
        }
        endpoint = make.arn(f"takes-{value}")
        make.sns.subscribe(TopicArn=topic, Protocol="sqs", Endpoint=endpoint, Attributes=attributes)
    make.sns.publish(TopicArn=topic, Message=body)
    for value, wait, expected in (("b", 20, [body]), ("a", 0, []), ("c", 0, [])):
        received = make.sqs.receive_message(
            QueueUrl=queues[value]["QueueUrl"], WaitTimeSeconds=wait
        )
        assert [message["Body"] for message in received.get("Messages", [])] == expected


def test_an_expensive_simulation_continues_on_the_next_page(make):
    missing = {"Null": {f"k:{number}": True for number in range(8_000)}}
    first = make.simulate(missing, []).send().body.decode()
    count = first.count("<EvalDecision>")
    assert 0 < count < 10
    assert "<IsTruncated>true" in first
    assert re.findall("<Marker>(.*?)<", first) == [f"{count - 1:09}"]
    last = make.simulate(missing, [], Marker=f"{998:09}").send().body.decode()
    assert last.count("<EvalDecision>") == 1
    assert "<IsTruncated>false" in last
    assert make.simulate(missing, [], Marker="z").send().status == 400


def test_a_host_that_is_no_name_is_not_repeated_in_urls(make):
    request = Signer(ROOT).sign(make.unsigned("ListQueues", "{}", host="h" * 1_000))
    assert make.queue in request.send().json["QueueUrls"]


@pytest.mark.long("measures about a hundred inputs, and needs an idle machine")
@pytest.mark.parametrize("area", AREAS)
def test_every_parser_stays_within_its_limits(make, area):
    node, misses = make.node, []
    print(f"\n{'input':<52} status  size KiB  memory KiB  factor  CPU ms  p99 ms")
    for case in inputs_of(area, make):
        request = case.build()
        data, port = wire(request), port_of(request)
        cost = measure(node, port, data, RUNS)
        probe = wire(make.json("SendMessage", '"MessageBody":"probe"'))
        p99 = p99_beside(node, probe, port, data, seconds=1)
        allowed_bytes = MEMORY_FACTOR * len(data) + NOISE_BYTES
        checks = {
            "status": cost.status == case.status,
            "memory": cost.added_bytes <= allowed_bytes,
            "peak": max(cost.peak_bytes, node.peak_resident_bytes()) <= PEAK_BYTES_MAX,
            "ceiling": cost.added_bytes <= max(allowed_bytes, ADDED_BYTES_OF_EXCEPTION_MAX),
            "CPU": cost.cpu_seconds <= CPU_SECONDS_MAX,
            "p99": p99 < P99_SECONDS_MAX,
        }
        missed = [name for name, is_met in checks.items() if not is_met]
        print(
            f"{case.name:<52} {cost.status:>6} {len(data) >> 10:>9} {cost.added_bytes >> 10:>11}"
            f" {cost.added_bytes / len(data):>7.1f} {cost.cpu_seconds * 1e3:>7.1f}"
            f" {p99 * 1e3:>7.1f}  {' '.join(missed)}",
            flush=True,
        )
        misses += [(case.name, name) for name in missed]
    assert set(misses) <= DOCUMENTED_MISSES
