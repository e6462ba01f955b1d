"""The cluster page stays readable with 50 nodes, and shows their problems first."""

from playwright.sync_api import expect

NODES, SHARDS, PAGE_SIZE = 50, 130, 15
DOWN = 47


def node_id(index: int) -> str:
    return f"{index % NODES:016x}"


def enlarge(status: dict) -> dict:
    """Turns the status of one node into that of a large cluster in which one node is down."""
    nodes = [
        status["nodes"][0]
        | {"id": node_id(index), "name": f"node{index}", "zone": f"zone-{index % 3}"}
        | {"state": "unreachable" if index == DOWN else "alive"}
        for index in range(NODES)
    ]
    template = status["groups"][0]

    def group(name: str, first: int) -> dict:
        voters = [node_id(first + offset) for offset in range(3)]
        is_affected = node_id(DOWN) in voters
        running = [voter for voter in voters if voter != node_id(DOWN)]
        return template | {
            "name": name,
            "leader": running[0],
            "replicas": [template["replicas"][0] | {"node": voter} for voter in voters],
            "condition": "under-replicated" if is_affected else "healthy",
            "moving_to": [*running, node_id(2)] if is_affected else None,
        }

    groups = [group("meta", 0), *(group(f"shard-{index}", index) for index in range(SHARDS))]
    affected = sum(it["moving_to"] is not None for it in groups)
    placement = {"replication_factor": 3, "is_paused": True, "shard_count": SHARDS}
    placement |= {"under_replicated_shards": affected, "moves_in_progress": affected}
    placement |= {"unavailable_shards": 0}
    return status | {"nodes": nodes, "groups": groups, "placement": placement}


def test_the_problems_of_a_large_cluster_are_on_the_first_page(console, scene):
    status = enlarge(scene.node.status())
    console.page.route("**/status", lambda route: route.fulfill(json=status))
    console.open("cluster")

    expect(console.region("Placement")).to_contain_text("Rebalancing is paused")
    expect(console.rows("Zones").filter(has_text="zone-2")).to_contain_text("15 of 16")
    nodes, groups = console.rows("Nodes"), console.rows("Raft groups")
    expect(nodes).to_have_count(PAGE_SIZE)
    expect(nodes.first).to_contain_text(f"node{DOWN}")
    expect(groups).to_have_count(PAGE_SIZE)
    expect(groups.first).to_contain_text("under-replicated")
    expect(groups.first).to_contain_text("moving to node2, node45, node46")
    assert console.serious_violations() == []
    console.page.set_viewport_size({"width": 360, "height": 800})
    assert console.overflow_pixels() == 0

    console.region("Nodes").get_by_role("button", name="Next page").click()
    expect(nodes.first).to_contain_text("node14")
