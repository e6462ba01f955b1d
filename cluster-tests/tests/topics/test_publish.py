"""What may be published."""

import json

import pytest

from squorum_tests.sqs.queue import refused
from squorum_tests.sqs.topic import RAW, invalid, typed

pytestmark = pytest.mark.core


@pytest.mark.sns("8.1-3")
def test_message_and_subject(topic):
    topic.publish("x" * 262_144, Subject="é" * 100)
    with invalid("Empty message"):
        topic.publish("")
    with invalid("Message too long"):
        topic.publish("x" * (262_145 - len("aStringb")), MessageAttributes=typed(a="b"))
    for subject in ("", "s" * 101, "a\nb"):
        with invalid("Subject"):
            topic.publish(Subject=subject)


@pytest.mark.sns("8.4-5 10.15")
def test_a_text_for_each_protocol(topic, queue):
    topic.subscribe(inbox := queue(), **RAW)
    topic.subscribe(picky := queue(), FilterPolicyScope="MessageBody", FilterPolicy={"a": [1]})
    for more, body in (
        ('"sqs":[1]', "d"),
        ('"http":"h"', "d"),
        (r'"sqs":"x","sqs":"{\"a\":1}"', '{"a":1}'),
    ):
        topic.publish(f'{{"default":"d",{more}}}', MessageStructure="json")
        assert inbox.bodies() == [body]
    assert len(picky.bodies()) == 1
    with invalid("Message Structure - No default entry in JSON message body"):
        topic.publish('{"sqs":"q"}', MessageStructure="json")
    with invalid("Message Structure - JSON message body failed to parse"):
        topic.publish('{"default":"d"} x', MessageStructure="json")


@pytest.mark.sns("8.7-9 8.12-16")
def test_attributes_that_are_refused(topic):
    def of(kind, value, field="String"):
        return {"a": {"DataType": kind, f"{field}Value": value}}

    start = "The message attribute 'a'"
    empty = f"{start} must contain non-empty message attribute value for message attribute type"
    no_type = (
        f"{start} has an invalid message attribute type, the set of supported type prefixes is "
        "Binary, Number, and String."
    )
    names = {
        "a" * 257: "Length of message attribute name must be less than 256 bytes.",
        "a^": "Invalid non-alphanumeric character '#x5E' was found in the message attribute name. "
        "Can only include alphanumeric characters, hyphens, underscores, or dots.",
        ".a": "Invalid message attribute name starting with character '.' was found.",
        "a.": "Invalid message attribute name ending with character '.' was found.",
        "a..b": "Message attribute name can not have successive '.' character.",
        "AWS.a": "Message attribute names starting with 'AWS.' or 'Amazon.' are reserved for use by "
        "Amazon.",
    }
    for attributes, text in (
        (typed(a=""), f"{empty} 'String'."),
        (typed(a=b""), f"{empty} 'Binary'."),
        (of("Number", b"1", "Binary"), f"{start} with type 'Number' must use field 'String'."),
        (of("Binary", "1"), f"{start} with type 'Binary' must use field 'Binary'."),
        (of("String.", "1"), no_type),
        (of("Stringx", "1"), no_type),
        (of("Number", "x"), "Could not cast message attribute 'a' value to number."),
        *((typed(**{name: 1}), text) for name, text in names.items()),
    ):
        with refused("ParameterValueInvalid", text):
            topic.publish(MessageAttributes=attributes)
        with refused("ParameterValueInvalid", text):
            topic.publish_batch({}, {"MessageAttributes": attributes})


@pytest.mark.sns("8.10-11")
def test_an_attribute_without_a_type(topic):
    given = {"MessageAttributes": {"attr1": {"StringValue": "x"}}}
    place = "messageAttributes.attr1.member.dataType"
    with refused("ValidationError", f"1 validation error detected: Value null at '{place}' …"):
        topic.publish(**given)
    with refused("ValidationError", f"…'publishBatchRequestEntries.1.member.{place}'…"):
        topic.publish_batch(given)


@pytest.mark.sns("3.2 8.18-22")
def test_batches_that_are_refused(topic, queue):
    topic.subscribe(inbox := queue())
    of_id = "The Id of a batch entry in the batch request"
    for entries, code, text in (
        ([], "EmptyBatchRequest", None),
        (
            [{"Id": "a"}] * 11,
            "TooManyEntriesInBatchRequest",
            "The batch request contains more entries than permissible.",
        ),
        (
            [{"Id": "a"}] * 2,
            "BatchEntryIdsNotDistinct",
            "Two or more batch entries in the request have the same Id.",
        ),
        ([{"Id": "a" * 81}], "InvalidBatchEntryId", f"{of_id} is too long: {'a' * 81}"),
        (
            [{"Id": "a.b"}],
            "InvalidBatchEntryId",
            f"{of_id} contains an impermissible character: a.b",
        ),
        (
            [{}, {"Message": "x" * 262_144}],
            "BatchRequestTooLong",
            "The length of all the messages put together is more than the limit.",
        ),
        ([{}, {"MessageStructure": "json"}], "InvalidParameter", "…No default entry…"),
        (
            [{}, {"MessageDeduplicationId": "d"}],
            "InvalidParameter",
            "…not valid for this topic type…",
        ),
    ):
        with refused(code, text):
            topic.publish_batch(*entries)
    assert inbox.bodies() == []


@pytest.mark.sns("1.13 8.23")
def test_a_bad_subject_fails_alone(topic, queue):
    topic.subscribe(inbox := queue())
    answer = topic.publish_batch({}, {"Subject": ""}, {})
    assert answer["Failed"] == [
        {
            "Id": "1",
            "Code": "InvalidParameter",
            "Message": "Invalid parameter: Subject",
            "SenderFault": True,
        }
    ]
    came = {it["Message"]: it["MessageId"] for it in map(json.loads, inbox.bodies())}
    assert came == {it["Id"]: it["MessageId"] for it in answer["Successful"]}
    assert sorted(came) == ["0", "2"]


@pytest.mark.sns("11.1-3")
def test_ids_of_groups_and_for_deduplication(topic, fifo_topic):
    with invalid("The MessageGroupId parameter is required for FIFO topics"):
        fifo_topic.publish(id="d")
    with invalid(
        "The topic should either have ContentBasedDeduplication enabled or MessageDeduplicationId "
        "provided explicitly"
    ):
        fifo_topic.publish(group="g")
    with invalid(
        "MessageDeduplicationId Reason: The request includes MessageDeduplicationId parameter that "
        "is not valid for this topic type"
    ):
        topic.publish(id="d")
    for group in ("", "a b", "g" * 129):
        with invalid("The MessageGroupId parameter can only include…"):
            fifo_topic.publish(group=group, id="d")
