"""Requests that Lambda rejects, with its codes and messages."""

import uuid

import pytest

from squorum_tests.sqs.client import ACCOUNT, REGION
from squorum_tests.sqs.mapping import Mapping, filters, rejected
from squorum_tests.sqs.queue import create_queue

NEEDS_WINDOW = (
    "Maximum batch window in seconds must be greater than 0 "
    "if maximum batch size is greater than 10"
)
DESTINATION = {
    "DestinationConfig": {"OnFailure": {"Destination": f"arn:aws:sqs:{REGION}:{ACCOUNT}:d"}}
}


@pytest.fixture
def check(connect, queue, function):
    """Checks that Create and Update both reject the settings, and that Update changes nothing."""
    source, mapping = queue(), connect(queue(), function)
    before = mapping.get()

    def check(settings, *error):
        with rejected(*error):
            connect(source, function, **settings)
        with rejected(*error):
            mapping.update(**settings)
        assert mapping.get() == before

    return check


@pytest.mark.lambda_fact("2.1 2.11 4.3-6")
def test_the_source_is_checked_first_and_the_queue_last(api, function):
    create = api.create_event_source_mapping
    missing = f"arn:aws:sqs:{REGION}:{ACCOUNT}:missing"
    with rejected("Unrecognized event source."):
        create(FunctionName="unknown", **DESTINATION)
    with rejected("Unsupported DestinationConfig parameter for given event source mapping type."):
        create(FunctionName="unknown", EventSourceArn=missing, **DESTINATION)
    with rejected("Function does not exist"):
        create(FunctionName="unknown", EventSourceArn=missing)
    with rejected(
        "Error occurred while ReceiveMessage. SQS Error Code: "
        "AWS.SimpleQueueService.NonExistentQueue. "
        "SQS Error Message: The specified queue does not exist."
    ):
        create(FunctionName=function.name, EventSourceArn=missing)


@pytest.mark.lambda_fact("2.11")
def test_streams_and_their_settings_are_rejected(api, check, connect, queue, function):
    with rejected():
        Mapping(api, f"arn:aws:kinesis:{REGION}:{ACCOUNT}:stream/clicks", function.name)
    with rejected("…StartingPosition"):
        connect(queue(), function, StartingPosition="LATEST")
    for name, value in {
        "MaximumRetryAttempts": 3,
        "MaximumRecordAgeInSeconds": 60,
        "ParallelizationFactor": 2,
        "BisectBatchOnFunctionError": True,
        "TumblingWindowInSeconds": 5,
        **DESTINATION,
    }.items():
        check({name: value}, f"…{name}")


@pytest.mark.lambda_fact("7.11")
def test_the_queue_must_be_in_the_region_of_the_function(connect, sqs_of, unique, function):
    sqs = sqs_of(region="eu-west-1")
    with rejected():
        connect(create_queue(sqs, unique()), function)


@pytest.mark.lambda_fact("2.4 4.7")
def test_a_large_batch_needs_a_window(check, connect, queue, function):
    check({"BatchSize": 11}, NEEDS_WINDOW)
    mapping = connect(queue(), function, BatchSize=11, MaximumBatchingWindowInSeconds=1)
    with rejected(NEEDS_WINDOW):
        mapping.update(MaximumBatchingWindowInSeconds=0)


@pytest.mark.lambda_fact("2.4-5 4.10")
def test_a_fifo_queue_has_no_window_and_no_large_batches(connect, fifo, function):
    source = fifo()
    for more in ({}, {"ProvisionedPollerConfig": {"MinimumPollers": 2, "MaximumPollers": 2}}):
        with rejected("Batching window is not supported for FIFO queues"):
            connect(source, function, MaximumBatchingWindowInSeconds=1, **more)
        with rejected():
            connect(source, function, BatchSize=11, **more)


@pytest.mark.lambda_fact("2.6 4.8")
def test_invalid_filters(check, connect, queue, function):
    for pattern in (
        "null",
        "simple string",
        "[]",
        {"eventSource": "aws:sqs"},
        {"eventSource": []},
        {"body": {"a": [{"unknown": 1}]}},
    ):
        check(filters(pattern), "Invalid filter pattern definition.")
    patterns = [{"body": [str(number)] * 2} for number in range(11)]
    check(filters(*patterns))
    longest = '{"body":["a"]}'.ljust(4096)
    check(filters(f"{longest} "), "…less than or equal to 4096", "ValidationException")
    connect(queue(), function, **filters(longest, *patterns[:9]))


@pytest.mark.lambda_fact("4.9 7.5")
def test_the_visibility_timeout_must_cover_the_function_timeout(connect, queue, function):
    message = "Queue visibility timeout: 29 seconds is less than Function timeout: 30 seconds"
    with rejected(message):
        connect(queue(VisibilityTimeout=29), function)
    mapping = connect(source := queue(VisibilityTimeout=30), function)
    source.set(VisibilityTimeout=29)
    source.send()
    function.wait_for_records(1)
    with rejected(message):
        mapping.update(BatchSize=1)
    # It must always be possible to stop a mapping.
    assert mapping.update(Enabled=False)["State"] == "Disabling"


@pytest.mark.lambda_fact("4.13-14")
def test_a_queue_and_a_function_have_one_mapping(connect, queue, take):
    source, one, other = queue(), take(), take()
    first, second = connect(source, one), connect(source, other)
    conflict = (
        f'An event source mapping with SQS arn (" {source.arn} ") and function (" {one.name} ") '
        f"already exists. Please update or delete the existing mapping with UUID {first.uuid}",
        "ResourceConflictException",
    )
    with rejected(*conflict):
        connect(source, one)
    with rejected(*conflict):
        second.update(FunctionName=one.name)
    with rejected("Function does not exist"):
        second.update(FunctionName="unknown")
    first.delete()
    assert second.update(FunctionName=one.name)["FunctionArn"] == one.arn


@pytest.mark.lambda_fact("2.4-5 2.8 4.17")
def test_numbers_out_of_range(check):
    for settings, value, path, bound in (
        ({"BatchSize": 10_001}, 10_001, "batchSize", "less than or equal to 10000"),
        ({"BatchSize": 0}, 0, "batchSize", "greater than or equal to 1"),
        (
            {"MaximumBatchingWindowInSeconds": 301},
            *(301, "maximumBatchingWindowInSeconds", "less than or equal to 300"),
        ),
        (
            {"ScalingConfig": {"MaximumConcurrency": 1}},
            *(1, "scalingConfig.maximumConcurrency", "greater than or equal to 2"),
        ),
        (
            {"ScalingConfig": {"MaximumConcurrency": 1001}},
            *(1001, "scalingConfig.maximumConcurrency", "less than or equal to 1000"),
        ),
    ):
        message = (
            f"1 validation error detected: Value '{value}' at '{path}' failed to satisfy "
            f"constraint: Member must have value {bound}"
        )
        check(settings, message, "ValidationException")


@pytest.mark.lambda_fact("4.16")
def test_values_outside_a_pattern_or_an_enum(api, check, connect, queue):
    pattern = "failed to satisfy constraint: Member must satisfy regular expression pattern: "
    enum = "…enum value set: [ReportBatchItemFailures]"
    check({"FunctionResponseTypes": ["Other"]}, enum, "ValidationException")
    with rejected(f"…Value 'a b' at 'functionName' {pattern}", "ValidationException"):
        connect(queue(), "a b")
    with rejected(f"…Value 'nothing' at 'resource' {pattern}", "ValidationException"):
        api.list_tags(Resource="nothing")


@pytest.mark.lambda_fact("4.2")
def test_only_existing_mappings_have_tags(api, function):
    unknown = f"arn:aws:lambda:{REGION}:{ACCOUNT}:event-source-mapping:{uuid.uuid4()}"
    for call, more in (
        (api.list_tags, {}),
        (api.tag_resource, {"Tags": {"a": "b"}}),
        (api.untag_resource, {"TagKeys": ["a"]}),
    ):
        with rejected(f"Event source mapping not found: {unknown}", "ResourceNotFoundException"):
            call(Resource=unknown, **more)
    with rejected(f"Unsupported resource type for tagging or invalid arn: {function.arn}"):
        api.tag_resource(Resource=function.arn, Tags={"a": "b"})


@pytest.mark.lambda_fact("4.16")
@pytest.mark.parametrize(
    "arn",
    [
        "arn:aws:something",
        f"arn:aws:sqs:{REGION}:{ACCOUNT}:jobs",
        f"arn:aws:lambda:{REGION}:123:function:resize",
        f"arn:aws:lambda:{REGION}:{ACCOUNT}:event-source-mapping:17",
    ],
)
def test_a_malformed_arn_violates_the_pattern_of_the_tag_actions(api, arn):
    message = (
        f"…1 validation error detected: Value '{arn}' at 'resource' failed to satisfy constraint: "
        "Member must satisfy regular expression pattern: arn:"
    )
    for call, more in (
        (api.list_tags, {}),
        (api.tag_resource, {"Tags": {"a": "b"}}),
        (api.untag_resource, {"TagKeys": ["a"]}),
    ):
        with rejected(message, "ValidationException"):
            call(Resource=arn, **more)
