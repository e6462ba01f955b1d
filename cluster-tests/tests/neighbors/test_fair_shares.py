"""A neighbor is served while a greedy caller still holds a pool. The pools are small, and the tests
check only order and counts."""

import contextlib
import select

import pytest

from squorum_tests.sqs.bulk import wait_until_empty
from squorum_tests.sqs.raw_http import RawConnection
from squorum_tests.waiting import wait_for
from squorum_tests.workloads.flood import flood
from squorum_tests.workloads.neighbors import HEALTH, MAPPINGS, Call, delivery

# The admin port gets one connection for every 32 files, and HTTP subscriptions one for every 16.
ADMIN_CONNECTIONS, HTTP_REQUESTS = 32, 32
FEW_FILES = 300


@pytest.fixture
def hold():
    """Starts calls, whose connections stay open until the test ends."""
    with contextlib.ExitStack() as stack:
        yield lambda call, count=1: [stack.enter_context(call.start()) for _ in range(count)]


def assert_few_gave_way(polls: list[RawConnection]) -> None:
    ended = [it for it in polls if select.select([it.socket], [], [], 0)[0]]
    assert 0 < len(ended) < len(polls) / 2
    for answer in (it.read_answer() for it in ended):
        assert (answer.status, answer.json.get("Messages", [])) == (200, [])
        assert answer.headers["connection"] == "close"


def test_long_polls_on_the_admin_port_give_way(start, hold):
    node, root, _ = start(open_files=32 * ADMIN_CONNECTIONS)
    poll = root.user("consumer", "sqs:ReceiveMessage").poll(root.queue("empty"), admin=True)
    # Reading the metric needs the last connection.
    polls = hold(poll, ADMIN_CONNECTIONS - 1)
    wait_for(lambda: node.metric("squorum_polls_waiting") == len(polls))
    polls += hold(poll)
    Call(node.admin_port, HEALTH)()
    polls += hold(poll)
    assert node.admin_get("/status", 15)[0] == 200
    assert_few_gave_way(polls)


@pytest.mark.parametrize("who", ["another account", "another user"])
def test_long_polls_on_the_sqs_port_give_way(start, hold, who):
    node, root, neighbor = start(open_files=FEW_FILES)
    if who == "another user":
        neighbor = root.user("colleague", "sqs:*")
    poll = root.user("consumer", "sqs:ReceiveMessage").poll(root.queue("empty"))
    queue = neighbor.queue("jobs")
    wait_for(lambda: node.metric("squorum_connections") == 0)
    # The neighbor's poll is the oldest, so it would be the first to end if only age counted.
    (own_poll,) = hold(neighbor.poll(queue))
    wait_for(lambda: node.metric("squorum_polls_waiting") == 1)
    polls = hold(poll, int(node.metric("squorum_connections_max")) - 1)
    wait_for(lambda: node.metric("squorum_polls_waiting") == len(polls) + 1)
    neighbor.send(queue, "served")()
    assert [it["Body"] for it in own_poll.read_answer().json["Messages"]] == ["served"]
    assert_few_gave_way(polls)


def test_more_pollers_than_connections_receive_each_message_once(start):
    node, root, _ = start(open_files=FEW_FILES)
    queue, count = root.queue("jobs"), 200
    poll = root.user("consumer", "sqs:ReceiveMessage").poll(queue)
    connections = int(node.metric("squorum_connections_max"))
    with flood(poll.port, poll.data, 2 * connections) as replies:
        wait_for(lambda: node.metric("squorum_connections") == connections)
        root.fill(queue, count)
        wait_for(lambda: sum(len(it.bodies) for it in replies()) >= count)
        assert sorted(int(body) for it in replies() for body in it.bodies) == list(range(count))
        assert {it.status for it in replies()} == {200}
    assert node.metric("squorum_connections_yielded", port="sqs") > 0


def test_held_webhooks_leave_room_for_another_account(start, web, ended):
    _, greedy, neighbor = start("--push-allow", web.url, open_files=16 * HTTP_REQUESTS)
    slow, quick = web.route("/slow"), web.route("/quick")
    held, own = greedy.webhooks(slow, HTTP_REQUESTS + 4), neighbor.webhooks(quick, 1)
    slow.handler = lambda _request: ended.wait() and None
    held.publish()
    share = HTTP_REQUESTS - HTTP_REQUESTS // 10
    slow.wait_for(share)
    own.publish()
    quick.wait_for(1)
    # If the node had given up on a request, a waiting subscription would have taken its slot.
    assert len(slow.requests) == share


@pytest.mark.core
def test_held_calls_leave_room_in_a_shared_function(start_shared):
    _, greedy, neighbor, shared, _ = start_shared(concurrency=10)
    backlog, own = greedy.mapped("shared", MAPPINGS, BatchSize=1), neighbor.mapped("shared")
    # The function keeps a reserve only once the mapping of a second owner is running.
    own.send("first")
    wait_until_empty(own)
    shared.hold()
    greedy.fill(backlog, 100)
    shared.wait_until_running(9)
    own.send("neighbor")
    shared.wait_until_running(10)
    assert shared.bodies[10:] == ["neighbor"]


def test_accounts_take_turns_at_a_function_with_one_slot(start_shared):
    _, greedy, neighbor, shared, other = start_shared(concurrency=1)
    backlog, own = greedy.mapped("shared", MAPPINGS, BatchSize=1), neighbor.mapped("shared")
    witness = neighbor.mapped("other")
    shared.hold()
    greedy.fill(backlog, 100)
    shared.wait_until_running(1)
    own.send("neighbor")
    # A mapping that waits for a slot is not visible. It has had time to start waiting once a later
    # mapping has delivered a later message.
    delivery(lambda body: neighbor.send(witness, body), other.route, seconds=60)()
    shared.release()
    shared.wait_for_records(2)
    assert shared.bodies[1] == "neighbor"


def test_slow_move_tasks_leave_room_for_another_account(start):
    _, greedy, neighbor = start()
    tasks = greedy.slow_moves(64)
    neighbor.quick_move()()
    assert {task["Status"] for task in tasks()} == {"RUNNING"}
