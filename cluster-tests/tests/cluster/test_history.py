"""The routes that feed the console's lists and charts."""

from squorum_tests.sqs import client
from squorum_tests.sqs.controls import get
from squorum_tests.sqs.redrive import send_dead_letters
from squorum_tests.sqs.topic import queue_at
from squorum_tests.waiting import wait_for

JOBS = f"/queues/{client.ACCOUNT}/jobs"


def sent(node, path=JOBS):
    return sum(filter(None, get(node, f"{path}/history")["sent"]))


def assert_metrics_add_up(nodes, messages):
    def each(name, **labels):
        return [node.metric(f"squorum_{name}", **labels) for node in nodes]

    wait_for(lambda: sum(each("messages", state="visible")) == messages)
    wait_for(lambda: max(each("oldest_message_age_seconds")) > 0)
    wait_for(lambda: each("members_alive") == [3] * 3)
    wait_for(lambda: [sum(each("group_leads"))] * 3 == each("group_has_leader"))
    wait_for(lambda: each("group_replica_lag_entries") == [0] * 3)
    wait_for(lambda: len(set(each("commands_applied"))) == 1)
    assert messages < each("commands_applied")[0] <= sum(each("commands_proposed"))


def test_history_and_metrics_count_all_nodes_and_survive_their_failures(cluster):
    cluster.wait_until_well()
    first, second, third = cluster.nodes
    queues = [queue_at(endpoint, "jobs") for endpoint in cluster.endpoints]
    dead = queue_at(first.endpoint, "dead")
    send_dead_letters(queues[0], dead)
    dead.delete_queue()
    # A node counts a member's messages from the first report that it gets from that member.
    wait_for(lambda: all(not get(it, "/queues")["unreachable_nodes"] for it in cluster.nodes))
    for count, queue in enumerate(queues, start=1):
        for _ in range(count):
            queue.send()
    [sender] = get(first, f"{JOBS}/clients")["senders"]
    assert sender["messages_last_minute"] in range(1, 7)
    wait_for(lambda: all(get(it, f"{JOBS}/history")["visible"][-1:] == [6] for it in cluster.nodes))
    wait_for(lambda: all(min(sent(node), sent(node, "")) >= 6 for node in cluster.nodes))
    assert [(sent(node), sent(node, "")) for node in cluster.nodes] == [(6, 6)] * 3
    starts = {get(node, JOBS)["problems"][0]["since_ms"] for node in (first, second)}

    wait_for(cluster.is_balanced)
    assert_metrics_add_up(cluster.nodes, 6)
    changes = first.metric("squorum_group_leader_changes")
    cluster.kill(2)
    wait_for(lambda: first.metric("squorum_members_alive") == 2)
    wait_for(lambda: first.metric("squorum_group_leader_changes") > changes)
    cluster.start_node(2)
    wait_for(lambda: sent(third) == 6)
    wait_for(lambda: get(third, JOBS)["problems"][0]["since_ms"] in starts)
    # The history is copied from a peer, so it does not show that the local replicas have caught up.
    wait_for(lambda: get(third, "/queues", trends="true")["totals"]["visible"] == 6)

    cluster.kill(0, 1)
    wait_for(lambda: not third.is_ready())
    assert sent(third) == 6
    listed = get(third, "/queues", trends="true")
    assert listed["queues"][0]["trend"][-1] == listed["totals"]["visible"] == 6


def test_queues_are_searched_sorted_and_paged(own_node):
    for size, name in enumerate(["Orders-eu", "emails", "orders-us", "reorder"]):
        queue = queue_at(own_node.endpoint, name)
        for _ in range(size):
            queue.send()

    def names(**parameters):
        return [queue["name"] for queue in get(own_node, "/queues", **parameters)["queues"]]

    assert names(search="ORDER", order="size") == ["reorder", "orders-us", "Orders-eu"]
    assert names(order="size", reverse="true", offset=1, limit=2) == ["emails", "orders-us"]
    assert names(offset=4) == names(problems="true") == names(search="é" * 99) == []
    page = get(own_node, "/queues", search="order", limit=1)
    assert (page["queue_count"], page["totals"]["visible"]) == (3, 5)
    for query in ("offset=-1", "trends=yes", "trends=true&limit=1001", "page=2"):
        assert own_node.admin_get(f"/queues?{query}", 30)[0] == 400
