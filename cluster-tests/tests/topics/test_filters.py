"""Filter policies: what they take, and which are refused."""

import json

import pytest

from squorum_tests.sqs.topic import (
    RAW,
    invalid,
    queue_arn,
    typed,
)

pytestmark = pytest.mark.core

ALARMS = {
    "$or": [{"metricName": ["CPU", "Read"]}, {"namespace": ["EC2", "ES"]}],
    "detail": {"scope": ["Service"], "$or": [{"source": ["cw"]}, {"type": ["Alarm"]}]},
}
ALARM = {"scope": "Service", "type": "Alarm"}


@pytest.fixture
def check(topic, queue):
    """That a policy takes these messages and not those."""
    made = topic.subscribe(inbox := queue(), **RAW)

    def run(scope, policy, taken, others):
        made.set(FilterPolicyScope=f"Message{scope}", FilterPolicy=policy)
        topic.publish_batch(
            *(
                {
                    "Message": json.dumps(it, default=str),
                    "MessageAttributes": typed(**it) if scope == "Attributes" else {},
                }
                for it in taken + others
            )
        )
        assert sorted(inbox.bodies()) == sorted(json.dumps(it, default=str) for it in taken), policy

    return run


@pytest.mark.sns("10.1-9 10.11-12 10.19")
@pytest.mark.parametrize("scope", ["Attributes", "Body"])
def test_operators(check, scope):
    for operator, taken, others in (
        (100, [100, 100.0, [1, 100]], ["100", 101]),
        ({"exactly": "100"}, ["100"], [100]),
        (True, [[True]], ["true", [False], 1]),
        (None, [[None]], ["null"]),
        ({"prefix": "a"}, ["ab"], ["Ab", "ba"]),
        ({"suffix": {"equals-ignore-case": "É"}}, ["aé"], ["éa"]),
        ({"equals-ignore-case": "aB"}, ["Ab"], ["abc"]),
        ({"wildcard": "a*\\*"}, ["a*", "ab*"], ["ab"]),
        ({"numeric": [">", 0, "<=", 1e12]}, [0.00001, 1e12], [0, 1e12 + 1, "5"]),
        ({"exists": True}, ["a", 0], [[]]),
        ({"cidr": "10.0.0.0/24"}, ["10.0.0.255"], ["10.0.0.256", "10.0.1.0"]),
        ({"cidr": "2001:db8::/32"}, ["2001:db8::1"], ["2001:db9::1", "10.0.0.1"]),
        ({"anything-but": ["a", "b"]}, ["c", ["a", "c"]], ["a", ["a", "b"]]),
        ({"anything-but": 5}, [6], [5.0]),
        ({"anything-but": {"suffix": ["a", "b"]}}, ["ac"], ["ca", "cb"]),
    ):
        check(
            scope,
            {"k": [operator]},
            [{"k": it} for it in taken],
            [{"x": 1}, *({"k": it} for it in others)],
        )


@pytest.mark.sns("10.10-11 10.13")
def test_attributes(check):
    check("Attributes", {"k": [{"exists": False}]}, [{"x": 1}, {"x": 1, "k": b"1"}], [{}, {"k": 1}])
    check(
        "Attributes",
        {"a": [1], "$or": [{"b": [1]}, {"c.d": [1]}]},
        [{"a": 1, "b": 1}, {"a": 1, "c.d": 1}],
        [{"a": 1}, {"b": 1}],
    )


@pytest.mark.sns("10.15-18 10.20-22")
def test_bodies(check):
    for policy, taken, others in (
        ({"k": [{"exists": False}]}, [{}], ["text", [{}], {"k": 1}]),
        (
            {"k": [{"exists": True}]},
            [{"k": ""}, {"k": 0}, {"k": False}],
            [{"k": None}, {"k": []}, {"k": {}}],
        ),
        ({"a": {"b": [""]}}, [{"a": {"b": ""}}, {"a.b": ""}, {"a": [[{"b": [""]}]]}], [{"b": ""}]),
        ({"a.b": [1]}, [{"a": {"b": 1}}], [{"ab": 1}]),
        (
            {"r": {"a": [1], "b": [2]}},
            [{"r": [{}, {"a": 1, "b": 2}]}],
            [{"r": [{"a": 1}, {"b": 2}]}],
        ),
        (
            ALARMS,
            [
                {"namespace": "ES", "detail": {"scope": "Service", "source": "cw"}},
                {"metricName": "CPU", "detail": ALARM},
            ],
            [
                {"metricName": "CPU", "detail": {"scope": "Service"}},
                {"metricName": "EC2", "detail": ALARM},
                {"metricName": "CPU", "scope": "Service"},
            ],
        ),
    ):
        check("Body", policy, taken, others)


@pytest.mark.sns("10.30-41 10.45")
def test_operators_that_are_refused(topic):
    made = topic.subscribe(queue_arn("q"))
    for operator, text in (
        (["v"], "Match value must be String, number, true, false, or null"),
        ({"nope": 1}, "Unrecognized match type nope"),
        ({"prefix": "a", "suffix": "b"}, "Only one key allowed in match expression"),
        ({"suffix": 1}, "suffix match pattern must be a string"),
        ({"cidr": []}, "prefix match pattern must be a string"),
        ({"exists": "no"}, "exists match pattern must be either true or false."),
        ({"anything-but": {"exists": True}}, "Unsupported anything-but pattern: exists"),
        (
            {"anything-but": True},
            "Value of anything-but must be an array or single string/number value.",
        ),
        ({"cidr": "10.0.0.0"}, "Malformed CIDR, one '/' required"),
        ({"cidr": "10.0.0.0/x"}, "Malformed CIDR, mask bits must be an integer"),
        ({"cidr": "x/8"}, "Nonstandard IP address: x"),
        ({"cidr": "10.0.0.0/33"}, "IPv4 mask bits must be < 32"),
        ({"cidr": "::/129"}, "IPv6 mask bits must be < 128"),
        ({"numeric": []}, "Invalid member in numeric match: ]"),
        ({"numeric": [1, "<="]}, "Invalid member in numeric match: 1"),
        ({"numeric": ["x"]}, "Unrecognized numeric range operator: x"),
        ({"numeric": ["=", "0"]}, "Value of equals must be numeric"),
        ({"numeric": [">="]}, "Value of >= must be numeric"),
        ({"numeric": [">", 20, "<", "30"]}, "Value of < must be numeric"),
        ({"numeric": ["<", 100, ">", 10]}, "Too many elements in numeric expression"),
        ({"numeric": [">=", 1, ">", 2]}, "Bad numeric range operator: >"),
        ({"numeric": [">", 3, "<", 1]}, "Bottom must be less than top"),
        ({"numeric": [">", 20, 30]}, "Bad value in numeric range: 30"),
        ({"numeric": [">", 1, "<", 3, "<", 4]}, "Too many terms in numeric range expression"),
        ({"numeric": ["=", 9007199254740993]}, "Cannot compare number : 9007199254740993"),
        ({"wildcard": "a**b"}, "Consecutive wildcard characters at pos 1"),
        ({"wildcard": "a\\b"}, "Invalid escape character at pos 1"),
    ):
        with invalid(f"FilterPolicy: {text}"):
            made.set(FilterPolicy={"k": [operator]})


@pytest.mark.sns("10.23-25 10.27-29 10.42-44 10.46-47")
def test_policies_that_are_refused(topic):
    made = topic.subscribe(queue_arn("q"), FilterPolicyScope="MessageBody")
    of_160 = {
        "$or": [{"m": [1, 2, 3]}, {"n": [1, 2]}],
        "d": {"s": [1, 2], "$or": [{"o": [1]}, {"t": [1, 2, 3]}]},
    }
    for policy, text in (
        ("{", "failed to parse JSON. …"),
        ({"k": []}, "Empty arrays are not allowed"),
        ({"k": {}}, "Empty objects are not allowed"),
        ({"k": [{"anything-but": {"prefix": ""}}]}, "Null prefix/suffix not allowed"),
        ({"k": [{"anything-but": {"suffix": ["a", ""]}}]}, "Null prefix/suffix not allowed"),
        ({"k": {"suffix": "v"}}, '"suffix" must be an object or an array'),
        ({"$or": {}}, "It must be an Array followed with $or."),
        ({"$or": [1, 2]}, "Only JSON object is allowed in array of $or relationship."),
        ({"$or": [{"a": [1]}]}, "There must have at least 2 Objects in $or relationship."),
        (
            {"$or": [{"numeric": [1]}] * 2},
            "numeric is Ruler reserved fieldName which cannot be used inside $or.",
        ),
        (ALARMS | {"sixth": [1]}, "Filter policy can not have more than 5 keys"),
        (
            {"k": [{"anything-but": list(range(1001))}]},
            "Filter policy is too complex: Squorum does not…",
        ),
        (of_160, "Filter policy is too complex"),
        ({"a": {"b": {"c": list(range(51))}}}, "Filter policy is too complex"),
        ({"k": ["x" * 262_144]}, "must be at most 262144 bytes long in UTF-8 encoding"),
    ):
        with invalid(f"FilterPolicy: {text}"):
            made.set(FilterPolicy=policy)
    with invalid("Wildcard complexity too high: pattern exceeds maximum allowed wildcards"):
        made.set(FilterPolicy={"k": [{"wildcard": "*a*b*c*"}]})
    with invalid("Wildcard complexity too high"):
        made.set(FilterPolicy={"k": [{"wildcard": "a*"}] * 11})
    for largest in (
        {"a": {"b": {"c": list(range(50))}}},
        {"k": [{"wildcard": "a*"}] * 10},
        {"k": ["x" * 249_990]},
    ):
        made.set(FilterPolicy=largest)
