"""No request to an admin route or a Lambda route takes much more than its size explains."""

import contextlib
import re
import time
from dataclasses import dataclass, replace
from pathlib import Path

import pytest

from squorum_tests.nodes.node import Node, free_port
from squorum_tests.size import LONG
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.declared import admin_routes
from squorum_tests.sqs.mapping import Mapping, lambda_at
from squorum_tests.sqs.raw_http import RawConnection
from squorum_tests.sqs.signatures import Request, Signer
from squorum_tests.workloads.extreme_inputs import Requests
from squorum_tests.workloads.input_shapes import (
    CHUNK_SHAPES,
    LIMITS,
    MIB,
    REFUSAL_SECONDS_MAX,
    Shape,
    allowed_bytes,
    json_shapes,
    repeated,
)
from squorum_tests.workloads.request_cost import SETTLE_SECONDS, TIMEOUT_SECONDS, wire

CPU_SECONDS_MAX = 0.05
# docs/reference/limits.md lists bodies of several MiB among the inputs that exceed the target.
LARGE_BODY_BYTES, LARGE_BODY_CPU_SECONDS_MAX = 1 << 20, 0.15
RUNS = 3
MATCH = "POST /topics/{account}/{name}/match"
CHUNK = "POST /restore/chunk"
AWS = "POST /aws"
CREATE = "POST /2015-03-31/event-source-mappings"
LAMBDA = [
    CREATE,
    "GET /2015-03-31/event-source-mappings",
    *(f"{it} /2017-03-31/tags/{{arn}}" for it in ("GET", "POST", "DELETE")),
    "GET /2015-03-31/functions/function",
    "GET /2015-03-31/functions/function/configuration",
    *(f"{it} /2015-03-31/event-source-mappings/{{uuid}}" for it in ("GET", "PUT", "DELETE")),
]
ROUTES = [*sorted(" ".join(it) for it in admin_routes()), AWS, *LAMBDA]

UNKNOWN_MEMBER = json_shapes('{"x":', "}")
# Each route's limit and bodies. Other routes have the default for their method.
BODIES: dict[str, tuple[str, dict[str, Shape]]] = {
    "GET": ("request body", {"ignored body": repeated("", "x")}),
    "POST": ("admin JSON", UNKNOWN_MEMBER),
    AWS: ("request body", UNKNOWN_MEMBER),
    CHUNK: ("restore chunk", CHUNK_SHAPES),
    MATCH: (
        "match",
        {
            **json_shapes('{"message":"","attributes":{"a":{"DataType":"String","x":', "}}}"),
            "many attributes": repeated(
                '{"message":"","attributes":{', '"#####":{"DataType":""},', '"":{"DataType":""}}}'
            ),
            "valid attributes": repeated(
                '{"message":"m","attributes":{',
                '"#####":["String","a",null],',
                '"z":["String","a",null]}}',
            ),
            "attributes as lists": repeated(
                '{"message":"","attributes":{', '"#####":["","",""],', '"":["","",""]}}'
            ),
            "message of numbers": repeated(r'{"message":"{\"a\":[', "0,", '0]}"}'),
        },
    ),
    **dict.fromkeys(LAMBDA, ("lambda", json_shapes('{"Tags":', "}"))),
}
QUERIES = {
    "bare parameters": repeated("", "a&"),
    "long parameter": repeated("search=", "x"),
    "message attributes": repeated("", "attribute.####=&"),
    "condition keys": repeated("anonymous&action=SendMessage&queue=plain", "&set.a:####="),
    "tag keys": repeated("", "tagKeys=####&"),
}


@dataclass(frozen=True)
class Routes:
    node: Node
    # The values of the placeholders in a path.
    names: dict[str, str]

    def request(self, route: str, body: bytes = b"", query: str = "") -> Request:
        method, path = route.split()
        path = path.format(**self.names)
        request = Request(method, f"127.0.0.1:{self.node.admin_port}", path, body=body)
        request = request.having(content_type="application/json")
        if route == AWS:
            target = {"x_amz_target": "AmazonSQS.ListQueues"}
            request = request.having(content_type="application/x-amz-json-1.0", **target)
        elif route in LAMBDA:
            request = replace(request, host=f"127.0.0.1:{self.node.port}")
        else:
            if route == CHUNK:
                request = request.having(content_type="application/octet-stream")
                query = f"restore=1&group=1&index=0&{query}"
            request = replace(request, path=f"{path}?{query}")
            return request.having(**self.node.owner_headers())
        # A signer adds `=` to each bare name, so leave out what no longer fits.
        pairs = [it.partition("=")[::2] for it in query.split("&") if it]
        pairs = pairs[: len(pairs) * 2 // 3] if "=" not in query else pairs
        signer = Signer(ROOT, "sqs" if route == AWS else "lambda")
        return signer.sign(replace(request, query=tuple(pairs)))

    def misses(self, name: str, request: Request, is_too_large: bool = False) -> set[str]:
        """Prints the cost of a request, and returns the bounds that it exceeds."""
        node, data = self.node, wire(request)
        clock = ~node.pid << 3 | 2
        with RawConnection(int(request.host.split(":")[1]), TIMEOUT_SECONDS) as connection:
            # This resets the peak to the current value.
            Path(f"/proc/{node.pid}/clear_refs").write_text("5")
            resident, cpu, now = node.resident_bytes(), time.clock_gettime(clock), time.monotonic()
            # A node may refuse a request before it has read all of it.
            with contextlib.suppress(ConnectionError):
                connection.send(data)
            answer = connection.read_answer()
        cpu, seconds = time.clock_gettime(clock) - cpu, time.monotonic() - now
        added = node.peak_resident_bytes() - resident
        if added > 2 * MIB:
            time.sleep(SETTLE_SECONDS)
        names_size = answer.status in (413, 414, 431) or re.search(
            rb"too large|too long|must be shorter|exceed", answer.body
        )
        cpu_max = LARGE_BODY_CPU_SECONDS_MAX if len(data) > LARGE_BODY_BYTES else CPU_SECONDS_MAX
        checks = {
            "status": answer.status < 500 and answer.status not in (401, 403, 415),
            "memory": added <= allowed_bytes(len(data)),
            "CPU": not LONG or cpu <= cpu_max,
            "refusal": not is_too_large or (answer.status >= 400 and names_size),
            "time": not (LONG and is_too_large) or seconds <= REFUSAL_SECONDS_MAX,
        }
        missed = {check for check, is_met in checks.items() if not is_met}
        print(
            f"{name:<28} {answer.status} {len(data) >> 10:>6} KiB sent {added >> 10:>7} KiB used"
            f" {cpu * 1e3:>6.1f} ms {sorted(missed)} {answer.body[:70]}"
        )
        return missed

    def lasting_misses(self, name: str, request: Request, is_too_large: bool) -> set[str]:
        """Repeats a request that was only too slow, because background work also takes CPU time."""
        for _ in range(RUNS):
            missed = self.misses(name, request, is_too_large)
            if missed != {"CPU"}:
                break
        return missed


@pytest.fixture(scope="module")
def routes(start_closed_for_module) -> Routes:
    function = f"function=http://127.0.0.1:{free_port()}/"
    node = start_closed_for_module("--audit-log", "audit.log", "--function", function)
    make = Requests(node)
    # The queue has the same name.
    topic = make.sns.create_topic(Name="plain")["TopicArn"]
    filtered = {"FilterPolicy": '{"a":[1]}', "FilterPolicyScope": "MessageBody"}
    queue = make.arn("plain")
    make.sns.subscribe(TopicArn=topic, Protocol="sqs", Endpoint=queue, Attributes=filtered)
    mapping = Mapping(lambda_at(node.endpoint, ROOT), queue, "function", Enabled=False)
    names = {"uuid": mapping.uuid, "arn": mapping.arn, "account": topic.split(":")[4]}
    return Routes(node, {**names, "name": "plain", "group": "default"})


@pytest.mark.parametrize(
    ("route", "shape"),
    [
        (MATCH, "many attributes"),
        (CREATE, "small objects"),
        (CHUNK, "empty rows"),
        (CHUNK, "short rows"),
    ],
)
def test_memory_is_proportional_to_the_request(routes, route, shape):
    limit, shapes = BODIES[route]
    request = routes.request(route, shapes[shape](LIMITS[limit]))
    assert routes.misses(shape, request) <= {"CPU"}


@pytest.mark.long("measures several hundred requests, and needs an idle machine")
@pytest.mark.parametrize("route", ROUTES)
def test_every_route_stays_within_its_limits(routes, route):
    limit, shapes = BODIES.get(route) or BODIES[route.split()[0]]
    misses = {}
    for factor in (1, 10):
        for name, shape in shapes.items():
            label = f"{name} x{factor}"
            request = routes.request(route, shape(LIMITS[limit] * factor))
            misses[label] = routes.lasting_misses(label, request, factor > 1)
        for name, shape in QUERIES.items():
            label = f"{name} x{factor}"
            # The path is part of the target.
            query = shape(LIMITS["request target"] * factor - 200).decode()
            body = b"{}" if route.startswith("POST") and route != CHUNK else b""
            request = routes.request(route, body, query)
            misses[label] = routes.lasting_misses(label, request, factor > 1)
    assert {label: missed for label, missed in misses.items() if missed} == {}
