"""Creating, reading, changing, listing, tagging and deleting mappings with boto3."""

import time
import uuid

import pytest

from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.access_keys import OTHER_ACCOUNTS
from squorum_tests.sqs.client import ACCOUNT, REGION
from squorum_tests.sqs.mapping import (
    PARTIAL_RESPONSES,
    Mapping,
    filters,
    lambda_at,
    members,
    rejected,
)
from squorum_tests.sqs.queue import create_queue

NOT_FOUND = ("The resource you requested does not exist.", "ResourceNotFoundException")
SETTINGS = {
    "BatchSize": 10_000,
    "MaximumBatchingWindowInSeconds": 300,
    "ScalingConfig": {"MaximumConcurrency": 1000},
    "MetricsConfig": {"Metrics": ["EventCount"]},
    "KMSKeyArn": f"arn:aws:kms:{REGION}:{ACCOUNT}:key/filters",
    **filters('{ "body": {"kind": ["order"]} }', {"body": ["plain"]}),
    **PARTIAL_RESPONSES,
}


def listed(api, **query) -> list[str]:
    return [it["UUID"] for it in api.list_event_source_mappings(**query)["EventSourceMappings"]]


@pytest.mark.lambda_fact("1.1-2 2.3 3.1")
def test_a_new_mapping_has_the_defaults_of_aws(connect, queue, function):
    source = queue()
    mapping = connect(source, function, Tags={"team": "a"})
    assert mapping.created == {
        "UUID": str(uuid.UUID(mapping.uuid)),
        "BatchSize": 10,
        "MaximumBatchingWindowInSeconds": 0,
        "EventSourceArn": source.arn,
        "EventSourceMappingArn": (
            f"arn:aws:lambda:{REGION}:{ACCOUNT}:event-source-mapping:{mapping.uuid}"
        ),
        "FunctionArn": function.arn,
        "FunctionResponseTypes": [],
        "LastModified": mapping.created["LastModified"],
        "State": "Creating",
        "StateTransitionReason": "USER_INITIATED",
    }
    assert abs(mapping.created["LastModified"].timestamp() - time.time()) < 300
    assert mapping.get() == {**mapping.created, "State": "Enabled"}


@pytest.mark.lambda_fact("1.4 3.3-4 3.8 4.1")
def test_each_change_reports_a_transition_and_is_then_complete(connect, queue, function):
    mapping = connect(queue(), function, Enabled=False)
    assert (mapping.created["State"], mapping.get()["State"]) == ("Disabled", "Disabled")
    for change, states in (
        ({"Enabled": True}, ("Enabling", "Enabled")),
        ({"BatchSize": 5}, ("Updating", "Enabled")),
        ({"Enabled": False}, ("Disabling", "Disabled")),
        ({"BatchSize": 6}, ("Updating", "Disabled")),
    ):
        assert (mapping.update(**change)["State"], mapping.get()["State"]) == states
    deleted = mapping.delete()
    assert (deleted["State"], deleted["BatchSize"]) == ("Deleting", 6)
    for call in (mapping.get, mapping.update, mapping.delete):
        with rejected(*NOT_FOUND):
            call()


@pytest.mark.lambda_fact("1.3 2.4-8 2.10 3.7")
def test_settings_are_returned_until_they_are_removed(connect, queue, function):
    mapping = connect(queue(), function, **SETTINGS)
    for response in (mapping.created, mapping.get(), mapping.update(Enabled=False), mapping.get()):
        assert {name: response.get(name) for name in SETTINGS} == SETTINGS
    mapping.update(FilterCriteria={}, ScalingConfig={}, FunctionResponseTypes=[], KMSKeyArn="")
    found = mapping.get()
    assert found.keys().isdisjoint({"FilterCriteria", "ScalingConfig", "KMSKeyArn"})
    assert (found["FunctionResponseTypes"], found["BatchSize"]) == ([], 10_000)
    assert found["LastModified"] > mapping.created["LastModified"]
    assert "FilterCriteria" not in mapping.update(FilterCriteria={"Filters": []})


@pytest.mark.lambda_fact("2.9")
def test_provisioned_pollers_are_stored(connect, queue, function):
    pollers = {"MinimumPollers": 3, "MaximumPollers": 4}
    mapping = connect(queue(), function, ProvisionedPollerConfig=pollers)
    assert mapping.get()["ProvisionedPollerConfig"] == pollers
    with rejected():
        mapping.update(ScalingConfig={"MaximumConcurrency": 2})
    with rejected():
        mapping.update(ProvisionedPollerConfig={"MinimumPollers": 5, "MaximumPollers": 4})
    assert "ProvisionedPollerConfig" not in mapping.update(ProvisionedPollerConfig={})


@pytest.mark.lambda_fact("2.2 3.2")
def test_every_form_of_a_function_name(connect, queue, function):
    source = queue()
    for name in (function.name, f"{ACCOUNT}:function:{function.name}", function.arn):
        for qualifier in ("", ":$LATEST", ":1", ":PROD"):
            mapping = connect(source, name + qualifier)
            assert mapping.get()["FunctionArn"] == function.arn + qualifier
            mapping.delete()


@pytest.mark.lambda_fact("1.5")
def test_lists_are_filtered_by_queue_and_function(api, connect, queue, take):
    first, second, one, other = queue(), queue(), take(), take()
    plain = connect(first, one)
    alias, elsewhere = connect(first, f"{one.name}:PROD").uuid, connect(second, one).uuid
    competing = connect(first, other).uuid
    assert set(listed(api, EventSourceArn=first.arn)) == {plain.uuid, alias, competing}
    assert set(listed(api, FunctionName=one.arn)) == {plain.uuid, alias, elsewhere}
    assert listed(api, FunctionName=f"{one.name}:PROD") == [alias]
    assert listed(api, FunctionName=one.name, EventSourceArn=second.arn) == [elsewhere]
    assert listed(api, FunctionName="unknown") == []
    assert listed(api, EventSourceArn=f"{first.arn}-unknown") == []
    assert plain.get() in api.list_event_source_mappings()["EventSourceMappings"]


@pytest.mark.lambda_fact("1.5")
@pytest.mark.parametrize("by_queue", [False, True])
def test_a_page_has_at_most_100_mappings(api, connect, queue, function, by_queue):
    source = queue()
    made = [connect(source, f"{function.name}:{n + 1}", Enabled=False) for n in range(101)]
    query = {"EventSourceArn": source.arn} if by_queue else {"FunctionName": function.name}
    first = api.list_event_source_mappings(**query, MaxItems=10_000)
    assert len(first["EventSourceMappings"]) == 100
    pages = api.get_paginator("list_event_source_mappings").paginate(
        **query, PaginationConfig={"PageSize": 40}
    )
    found = [[it["UUID"] for it in page["EventSourceMappings"]] for page in pages]
    assert [len(page) for page in found] == [40, 40, 21]
    assert sorted(it for page in found for it in page) == sorted(it.uuid for it in made)
    # A marker stays valid when the mapping before it is deleted.
    api.delete_event_source_mapping(UUID=first["EventSourceMappings"][-1]["UUID"])
    assert listed(api, **query, Marker=first["NextMarker"]) == found[-1][-1:]


def test_accounts_and_regions_have_their_own_mappings(node, api, connect, queue, function, unique):
    ours = connect(queue(), function)
    for account, region in ((OTHER_ACCOUNTS[0], REGION), (None, "eu-west-1")):
        other = lambda_at(node.endpoint, access_keys.of_account(account), region)
        sqs = client.sqs(node.endpoint, account=account, region=region)
        source = create_queue(sqs, unique())
        theirs = Mapping(other, source.arn, function.name)
        prefix = f"arn:aws:lambda:{region}:{account or ACCOUNT}"
        assert theirs.created["FunctionArn"] == f"{prefix}:function:{function.name}"
        assert listed(other, FunctionName=function.name) == [theirs.uuid]
        assert listed(api, FunctionName=function.name) == [ours.uuid]
        with rejected(*NOT_FOUND):
            other.delete_event_source_mapping(UUID=ours.uuid)
        theirs.delete()


@pytest.mark.lambda_fact("1.6 2.10 3.10 4.12")
def test_tags(api, connect, queue, function):
    stack = {"aws:cloudformation:stack-name": "shop"}
    mapping = connect(queue(), function, Tags={"team": "a", **stack})
    api.tag_resource(Resource=mapping.arn, Tags={"team": "b", "cost center": "", "x": "y"})
    api.untag_resource(Resource=mapping.arn, TagKeys=["x", "missing"])
    mapping.update(BatchSize=1)
    assert mapping.tags() == {"team": "b", "cost center": "", **stack}
    api.untag_resource(Resource=mapping.arn, TagKeys=list(mapping.tags()))
    assert mapping.tags() == {}
    fifty = {f"key{n}": "value" for n in range(50)}
    api.tag_resource(Resource=mapping.arn, Tags=fifty)
    with rejected("Number of tags exceeds resource tag limit."):
        api.tag_resource(Resource=mapping.arn, Tags={"more": "value"})
    with rejected("Number of tags exceeds resource tag limit."):
        connect(queue(), function, Tags={**fifty, "more": "value"})
    assert mapping.tags() == fifty


@pytest.mark.lambda_fact("1.7")
def test_a_function_can_be_read_but_not_managed(api, function):
    found = members(api.get_function_configuration(FunctionName=function.arn))
    expected = {
        "FunctionName": function.name,
        "FunctionArn": function.arn,
        "Timeout": 30,
        "State": "Active",
    }
    assert {name: found.get(name) for name in expected} == expected
    whole = api.get_function(FunctionName=function.name)
    assert whole["Configuration"] == found
    assert function.endpoint.url not in str(whole)
    with rejected("…Function not found: ", "ResourceNotFoundException"):
        api.get_function(FunctionName="unknown")
    for call in (api.invoke, api.delete_function):
        with rejected("…support", "UnsupportedOperationException"):
            call(FunctionName=function.name)
    assert function.events == []
