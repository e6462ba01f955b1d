"""The spelling of header names in calls to functions, for servers that match them by case.

Iterating over the headers of a request gives their names exactly as they were sent.
"""

from squorum_tests.sqs.topic import typed

COMMON = {"Host", "Content-Type", "Content-Length", "User-Agent"}


def test_sqsd_capitalizes_each_word_of_a_name(connect, queue, take):
    """The HTTP library of Elastic Beanstalk's daemon does this to attribute names as well."""
    connect(source := queue(), function := take("sqsd"))
    source.send(MessageAttributes=typed(**{"orderId": "1", "trace-ID": "2"}))
    names = ("Msgid", "Queue", "First-Received-At", "Receive-Count", "Sender-Id")
    names += ("Attr-Orderid", "Attr-Trace-Id")
    sent = set(function.route.wait_for(1)[0].headers)
    assert sent >= COMMON | {f"X-Aws-Sqsd-{name}" for name in names}
