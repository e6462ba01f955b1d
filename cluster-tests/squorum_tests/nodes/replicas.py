"""What the replicas of a cluster's groups say of themselves, as one node knows it."""

from squorum_tests.waiting import wait_for

MEMBERS_DEADLINE_SECONDS = 300.0


def digests(node) -> dict[str, set]:
    """Of each group, after which entry each replica's state has which digest."""
    return {
        group["name"]: {(r["digest_index"], r["digest"]) for r in group["replicas"]}
        for group in node.status()["groups"]
    }


def wait_until_equal(node) -> dict[str, set]:
    """Until all replicas of every group show the same state after the same entry."""
    return wait_for(lambda: digests(node), until=lambda it: {*map(len, it.values())} == {1})


def wait_until_voters(node, ids: set[str]) -> None:
    """Until these nodes, and no others, are members and the voters of every group."""

    def members_and_voters() -> set[frozenset[str]]:
        status = node.status()
        assert status["groups"], "the node is starting"
        groups = ([it["node"] for it in g["replicas"] if it["is_voter"]] for g in status["groups"])
        return {frozenset(it["id"] for it in status["nodes"]), *map(frozenset, groups)}

    wait_for(
        lambda: members_and_voters() == {frozenset(ids)},
        seconds=MEMBERS_DEADLINE_SECONDS,
        ignoring=AssertionError,
    )
