"""How each response of a function is classified, in each format."""

import pytest

from squorum_tests.programs.function import ERROR, SUCCESS, failures, receive_count
from squorum_tests.programs.web_endpoint import HALF_A_RESPONSE, Raw, Response, large_response
from squorum_tests.sqs.bulk import wait_until_empty
from squorum_tests.sqs.mapping import PARTIAL_RESPONSES
from squorum_tests.waiting import wait_for

# The receive counts that a function sees if only its first call gets the response under test.
OUTCOMES = {(1,): "success", (1, 1): "unavailable", (1, 2): "error"}
UNHANDLED = {"X-Amz-Function-Error": "Unhandled"}
EXCEPTION = {"errorMessage": "no", "errorType": "Exception", "requestId": "1", "stackTrace": []}


@pytest.fixture
def check(connect, queue, take):
    """Checks the outcome of each response. All run at once, because an error takes a second."""

    def count_of(request, kind):
        if kind == "sqsd":
            return int(request.headers["X-Aws-Sqsd-Receive-Count"])
        return receive_count(request.json()["Records"][0])

    def check(kind, settings=None, **expected):
        runs = []
        for outcome, responses in expected.items():
            for response in responses:
                source, function = queue(), take(kind)
                function.answer(response)
                connect(source, function, quick_retries=True, **settings or {})
                source.send()
                runs.append((outcome, response, source, function))
        wrong = []
        for outcome, response, source, function in runs:
            wait_until_empty(source)
            counts = tuple(count_of(request, kind) for request in function.route.requests)
            if OUTCOMES.get(counts) != outcome:
                wrong.append(f"{response!s:.200}: receive counts {counts}, expected {outcome}")
        assert wrong == []

    return check


@pytest.mark.lambda_fact("8.1-2 11.3 11.6-8")
def test_results_of_an_invocation(check):
    timed_out = {"errorType": "Sandbox.Timedout", "errorMessage": "Task timed out"}
    exited = {"errorType": "Runtime.ExitError", "errorMessage": "Runtime exited"}
    check(
        "invoke",
        success=[SUCCESS, Response(200, {"statusCode": 500}, {"X-Amz-Executed-Version": "1"})],
        error=[
            *(Response(200, body, UNHANDLED) for body in (EXCEPTION, timed_out, exited)),
            Response(200, "null", {"X-Amz-Function-Error": "Handled"}),
            Response(202),
        ],
    )


@pytest.mark.lambda_fact("11.9-12")
def test_errors_of_the_invoke_api(check):
    body = {"Type": "User", "message": "The function was not run."}
    statuses = (302, 401, 402, 403, 404, 408, 409, 410, 429, 500, 502)
    not_restored = Response(400, body, {"x-amzn-ErrorType": "SnapStartException"})
    check(
        "invoke",
        unavailable=[*(Response(status, body) for status in statuses), not_restored],
        error=[Response(400, body), Response(413, body)],
    )


@pytest.mark.lambda_fact("12.3-4")
def test_the_emulator_reports_errors_only_in_the_body(check):
    error = {"errorMessage": "no", "errorType": "Error"}
    check(
        "invoke",
        success=[
            Response(200, {"result": error}),
            Response(200, {**error, "batchItemFailures": []}),
        ],
        error=[
            Response(200, EXCEPTION),
            Response(200, error),
            Response(200, {"errorMessage": "No public method named handle"}),
            Response(200, {"errorType": "Error"}),
            Response(200, {**error, "stackTrace": [], "cause": {}}),
            Response(200, {**error, "stackTrace": [], "cause": error, "causes": [error]}),
            Response(200, {**error, "trace": []}),
            Response(200, '{"errorType": "AggregateException", "cause": {} "causes": []}'),
            Response(200, "Task timed out after 1.00 seconds"),
            Response(502, {**error, "errorType": "Runtime.ExitError"}),
        ],
    )


@pytest.mark.lambda_fact("12.4")
@pytest.mark.parametrize("settings", [{}, PARTIAL_RESPONSES], ids=["whole", "partial"])
def test_an_empty_body_fails_only_at_the_path_of_the_emulator(check, settings):
    check("invoke", settings, success=[Response(200)])
    check("emulator", settings, error=[Response(200)])


def test_a_streamed_result_that_is_cut_off_is_an_error(check):
    check(
        "emulator",
        success=[Response(200, "done"), Response(200, "[INFO] done")],
        error=[Response(200, '{"results": [{"id": "a'), Response(200, "[1, 2")],
    )


@pytest.mark.core
@pytest.mark.lambda_fact("13.7-8")
def test_responses_of_a_web_service(check):
    check(
        "http",
        success=[Response(200), Response(201, "<html>"), Response(204), Response(200, EXCEPTION)],
        unavailable=[Response(429), Response(503)],
        error=[ERROR, *(Response(status, "Failed") for status in (400, 401, 404, 500, 502))],
    )


@pytest.mark.lambda_fact("13.3")
def test_sqsd_accepts_only_status_200(check):
    check(
        "sqsd",
        success=[Response(200)],
        unavailable=[Response(429), Response(503)],
        error=[Response(201), Response(204), Response(500)],
    )


@pytest.mark.core
@pytest.mark.parametrize("kind", ["http", "invoke"])
def test_broken_responses_are_function_errors(check, kind):
    check(kind, error=[Raw(), HALF_A_RESPONSE, Raw([b"not HTTP\r\n\r\n"]), large_response(7)])


@pytest.mark.lambda_fact("13.8")
def test_a_redirect_is_never_followed(check, function):
    redirects = [Response(status, "", {"Location": function.url}) for status in (302, 307)]
    check("http", error=redirects)
    check("invoke", unavailable=redirects)
    assert function.endpoint.connections == 0


@pytest.mark.lambda_fact("9.1-4")
def test_partial_responses_that_cover_the_whole_batch(check):
    def listing(*items):
        return Response(200, {"batchItemFailures": list(items)})

    def capitalized(records):
        return Response(200, {"BatchItemFailures": failures(*records).body["batchItemFailures"]})

    check(
        "http",
        PARTIAL_RESPONSES,
        success=[
            *(Response(200, text) for text in ("{}", "null", "", '"ok"', '{"statusCode":200}')),
            listing(),
            Response(200, {"batchItemFailures": None}),
            capitalized,
        ],
        error=[
            Response(200, "not JSON"),
            Response(200, {"batchItemFailures": "all"}),
            listing({"foo": "x"}),
            *(listing({"itemIdentifier": it}) for it in ("", None, "not in the batch")),
            Response(200, {"batchItemFailures": []}, UNHANDLED),
        ],
    )


def test_the_list_is_optional_for_a_mapping_with_the_tag_of_a_declared_one(check):
    settings = {**PARTIAL_RESPONSES, "Tags": {"squorum:item-failures": "optional"}}
    success = [Response(200, text) for text in ("not JSON", "null", '"ok"', '{"a": 1}')]
    check("http", settings, success=success, error=[lambda records: failures(*records)])


def test_a_partial_response_is_ignored_unless_the_mapping_asks_for_it(check, shared_nodes):
    check("http", success=[lambda records: failures(*records), Response(200, "not JSON")])
    warning = "ReportBatchItemFailures is not enabled"
    wait_for(lambda: any(warning in node.log_path.read_text() for node in shared_nodes))


@pytest.mark.core
@pytest.mark.lambda_fact("2.7 9.4")
@pytest.mark.parametrize(("extra", "repeated"), [([], "bd"), ([{"messageId": "unknown"}], "abcd")])
def test_only_reported_messages_are_repeated(connect, queue, function, extra, repeated):
    def fail_two(records):
        return failures(*[record for record in records if record["body"] in "bd"] * 2, *extra)

    function.answer(fail_two)
    function.hold()
    # The messages are already waiting, so that the first batch contains all of them.
    source = queue()
    for body in "abcd":
        source.send(body)
    connect(source, function, quick_retries=True, **PARTIAL_RESPONSES)
    function.wait_until_running(1)
    function.release()
    wait_until_empty(source)
    assert "".join(sorted(function.bodies[4:])) == repeated
