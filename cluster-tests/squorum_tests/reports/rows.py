"""The scenarios of docs/evidence/reliability.md and the figures in their tables."""

from squorum_tests.reports.row import (
    ACKNOWLEDGED,
    DURATION,
    KILLS,
    MESSAGES,
    PAUSE,
    STANDARD_WORKLOAD,
    VIOLATIONS,
    Column,
    Row,
    Section,
    highest,
    lowest,
    total,
)
from squorum_tests.reports.rows_of_machines import SECTIONS_OF_MACHINES
from squorum_tests.reports.rows_of_scale import SECTIONS_OF_SCALE

FAILOVER = highest("Maximum", "max")
FIRST_NODE_BACK = highest("First node serving after", "first_node_back_seconds")
SHARD_PAUSE = highest("Longest pause of a shard", "gap_seconds_of_each_shard")
IDENTICAL_GROUPS = lowest("Raft groups with identical replicas", "groups_with_equal_digests")
CALL_PAUSE = highest("Longest pause", "pause_seconds")
LOST = total("Lost", "lost")
QUEUE_TYPES = ("FIFO", "Standard")

SECTIONS = (
    Section(
        "Crash of one node",
        (KILLS, lowest("Sends per second", "acknowledged_per_second"), *STANDARD_WORKLOAD),
        (
            Row("Processes, `SIGKILL`", "cluster-kill-each-node-in-turn"),
            Row("Containers, `docker kill`", "compose-faults-each-node-in-turn"),
        ),
        PAUSE,
    ),
    Section(
        "Leader failover",
        (
            total("Failovers", "n"),
            highest("Median", "p50"),
            highest("99th percentile", "p99"),
            FAILOVER,
        ),
        (Row("Leader killed", "cluster-failover-kill-of-a-leader"),),
        FAILOVER,
    ),
    Section(
        "Crash of all nodes",
        (
            total("Outages", "losses"),
            FIRST_NODE_BACK,
            highest("All nodes serving after", "last_node_back_seconds"),
            ACKNOWLEDGED,
            VIOLATIONS,
        ),
        (
            Row("Processes, `SIGKILL`", "cluster-kill-all-nodes-at-once"),
            Row("Power failure", "cluster-power-cut-all-machines-at-once"),
            Row("Containers, `docker kill`", "compose-faults-all-nodes-at-once"),
        ),
        FIRST_NODE_BACK,
    ),
    Section(
        "Hung or partitioned node",
        (highest("Recovery time", "served_again_seconds"), *STANDARD_WORKLOAD),
        (
            Row("Process suspended with `SIGSTOP`", "cluster-hang-paused-node"),
            Row("Peer traffic dropped both ways", "cluster-hang-cut-off-node-both-directions"),
            Row("Incoming peer traffic dropped", "cluster-hang-cut-off-node-hears-nobody"),
            Row("Outgoing peer traffic dropped", "cluster-hang-cut-off-node-is-not-heard"),
            Row("Container suspended with `docker pause`", "compose-faults-paused-node"),
            Row("Container removed from the `peers` network", "compose-faults-disconnected-node"),
        ),
        PAUSE,
    ),
    Section(
        "Loss of a data directory",
        (
            total("Replacements", "replacements"),
            highest("Slowest replacement", "whole_again_seconds", "{:.1f} s"),
            IDENTICAL_GROUPS,
            *STANDARD_WORKLOAD,
        ),
        (Row("Each node replaced in turn", "cluster-membership-lost-disks-are-replaced"),),
        PAUSE,
    ),
    Section(
        "Graceful shutdown",
        (total("Shutdowns", "hand_overs"), SHARD_PAUSE, total("Failed requests", "errors")),
        (
            Row(
                "One node stopped at a time",
                "cluster-hand-over-every-shard-is-handed-over-without-an-error",
            ),
        ),
        SHARD_PAUSE,
    ),
    Section(
        "Rolling restart",
        STANDARD_WORKLOAD,
        (Row("Three nodes", "cluster-hand-over-rolling-restart-under-the-load-of-users"),),
        PAUSE,
    ),
    Section(
        "Crash during a FIFO receive",
        (
            KILLS,
            Column(
                "Receives interrupted",
                lambda runs: sum(
                    runs.all("resubmitted_by_the_gateway") + runs.all("unanswered")
                    or [float("nan")]
                ),
            ),
        ),
        (
            Row("Leader killed", "cluster-receive-attempt-leader-dies-between-commit-and-answer"),
            Row("Gateway killed", "cluster-receive-attempt-gateway-dies-before-it-answers"),
        ),
    ),
    Section(
        "Crash while messages are dead-lettered",
        (
            KILLS,
            DURATION,
            MESSAGES,
            total("Poison messages", "poison"),
            total("Poison messages dead-lettered", "poison_dead"),
            total("Others dead-lettered", "sound_dead"),
            LOST,
            VIOLATIONS,
        ),
        tuple(
            Row(f"{kind} queue", f"cluster-dead-letters-leaders-killed-{kind.lower()}")
            for kind in QUEUE_TYPES
        ),
    ),
    Section(
        "Crash while queues are deleted",
        (
            total("Cycles", "cycles"),
            KILLS,
            total("Messages in transit at deletion", "on_their_way_at_the_delete"),
            total("Messages found in the new queue", "came_to_the_new_queue"),
            Column("Data sent", lambda runs: runs.worst("sent_bytes") / 1e6, "{:.0f} MB"),
            Column(
                "Remaining state",
                lambda runs: runs.worst("state_bytes_at_the_end") / 1e6,
                "{:.1f} MB",
            ),
        ),
        (Row("Standard and FIFO queues", "cluster-deleted-queues-deleted-under-way"),),
    ),
    Section(
        "Crash during a redrive",
        (
            KILLS,
            DURATION,
            MESSAGES,
            total("Reported as moved", "moved"),
            total("In the source queue", "back"),
            total("In the dead-letter queue", "dead"),
            LOST,
            total("Duplicated", "doubled"),
        ),
        tuple(
            Row(f"{kind} queue, {outcome}", f"cluster-redrive-{test}-{kind.lower()}")
            for outcome, test in (("completed", "leaders-killed"), ("cancelled", "cancelled"))
            for kind in QUEUE_TYPES
        ),
    ),
    Section(
        "Crash during a redrive of selected messages",
        (
            KILLS,
            DURATION,
            MESSAGES,
            total("Selected", "selected"),
            total("Failed requests", "failed_requests"),
            total("Moved", "back"),
            LOST,
            total("Duplicated", "doubled"),
        ),
        tuple(
            Row(f"{kind} queue", f"cluster-selected-redrive-leaders-killed-{kind.lower()}")
            for kind in QUEUE_TYPES
        ),
    ),
    Section(
        "Crash while scheduled messages are due",
        (MESSAGES, KILLS, total("Responses lost in a crash", "answers_lost_with_a_node")),
        (
            Row(
                "Leaders killed",
                "cluster-deliver-at-messages-come-at-their-time-while-leaders-die",
            ),
        ),
    ),
    Section(
        "Schedules",
        (
            total("Schedules", "schedules"),
            total("Runs", "runs"),
            KILLS,
            highest("Lateness, 99th percentile", "p99_seconds"),
            highest("Greatest lateness", "max_seconds"),
            highest("Added memory", "added_mib", "{:.0f} MiB"),
        ),
        (
            Row("Half deleted", "schedules-campaigns-runs-happen-exactly-once-through-kills"),
            Row("Idle cluster", "schedules-campaigns-lateness-when-idle"),
            Row("Leaders killed", "schedules-campaigns-lateness-when-a-leader-is-killed"),
            Row("One large group", "schedules-campaigns-a-million-in-one-group"),
        ),
    ),
    Section(
        "Crash while a function is called",
        (
            total("Messages per queue", "messages_per_queue"),
            LOST,
            total("Out of order", "out_of_order"),
            total("Repeated after a kill", "repeated_after_interruption"),
            total("Repeated otherwise", "repeated_without_cause"),
            CALL_PAUSE,
        ),
        (
            Row("Kills", "cluster-functions-kills-lose-nothing-and-keep-groups-in-order"),
            Row("Restarts", "cluster-functions-graceful-restart-of-the-runner-repeats-nothing"),
        ),
        CALL_PAUSE,
    ),
    Section(
        "Follower far behind",
        (
            total("Snapshots installed", "snapshots_installed"),
            highest("Time to catch up", "caught_up_seconds", "{:.1f} s"),
            lowest("Relative send rate", "share_of_expected", "{:.0%}"),
            IDENTICAL_GROUPS,
        ),
        (
            Row("Half load", "cluster-catch-up-back-by-snapshot-half-load"),
            Row("Full load", "cluster-catch-up-back-by-snapshot-full-load", has_target=False),
        ),
    ),
    *SECTIONS_OF_MACHINES,
    *SECTIONS_OF_SCALE,
    Section(
        "Noisy tenant",
        (
            highest("Relative dwell time", "dwell_factor", "{:.2f}×"),
            lowest("Relative throughput", "throughput_share", "{:.0%}"),
        ),
        (
            Row(
                "Backlog of 100,000 messages",
                "cluster-fair-queues-flood-does-not-hold-up-quiet-tenants",
            ),
        ),
    ),
    Section(
        "Idle cluster",
        (
            lowest("Lowest CPU usage", "core_percent_of_each_node", "{:.1f}%"),
            highest("Highest CPU usage", "core_percent_of_each_node", "{:.1f}%"),
        ),
        tuple(
            Row(f"{shards} shards", f"cluster-idle-idle-cpu-{shards}", has_target=shards == 8)
            for shards in (8, 16, 64)
        ),
    ),
)
