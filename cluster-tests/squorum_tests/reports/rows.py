"""The scenarios of docs/evidence/reliability.md: their descriptions, targets and figures."""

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
        """While the standard workload runs, the test kills each node in turn and restarts it before
        killing the next. It completes three rounds in 60 seconds. The targets are a pause of at
        most 2 seconds and no client exceptions.""",
        (KILLS, lowest("Sends per second", "acknowledged_per_second"), *STANDARD_WORKLOAD),
        (
            Row("Processes, `SIGKILL`", "cluster-kill-each-node-in-turn"),
            Row("Containers, `docker kill`", "compose-faults-each-node-in-turn"),
        ),
        PAUSE,
    ),
    Section(
        "Leader failover",
        """This test measures how long a queue is unavailable after its leader crashes. A probe sends
        a message every 10 ms through a surviving node. It uses a plain socket, so SDK retries do
        not affect the result. The failover time runs from the `SIGKILL` until the first
        acknowledgement of a send that started after it.

        The targets are a median failover time of at most 0.5 seconds and a 99th percentile of at
        most 1.2 seconds, over at least 100 failovers.""",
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
        """While the standard workload runs, the test stops all three nodes at the same moment and
        then restarts them. To simulate a power failure, it shuts down their ext4 file systems
        without flushing them, which discards all data that has not been synced.

        Clients get exceptions while the whole cluster is down. The target is that a node accepts
        sends within 5 seconds of the restart. The table shows the slowest recovery of each variant.
        In the summary, the pause is the time until the first node was serving again.""",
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
        """One node is suspended or cut off from its peers for 30 seconds while the standard workload
        runs. In this scenario, each client connects to a single node. The pause and the exceptions
        in the table are those of the clients that use the two healthy nodes. The targets for these
        clients are a pause of at most 3 seconds and no exceptions.

        Requests to the affected node are expected to fail, but that node must not return an
        incorrect success (HTTP 200) or client error (HTTP 4xx). It must serve requests again within
        3 seconds after the fault ends, which the table shows as the recovery time.""",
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
        """While the standard workload runs, the test kills each node in turn, deletes its data
        directory and replaces the node with `squorum node replace`. Clients must not get any
        exceptions. Afterwards, every Raft group must have three voters with identical replicas.""",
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
        """A node that receives `SIGTERM` transfers the leadership of its shards before it exits. To
        measure the transfer, the test runs a separate probe for each of the eight shards. The
        targets are that no shard pauses for more than 0.3 seconds and that no request fails.""",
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
        """While the standard workload runs, the test stops each node in turn with `SIGTERM` and
        restarts it. The target is that clients get no exceptions.""",
        STANDARD_WORKLOAD,
        (Row("Three nodes", "cluster-hand-over-rolling-restart-under-the-load-of-users"),),
        PAUSE,
    ),
    Section(
        "Crash during a FIFO receive",
        """The test kills a node while a `ReceiveMessage` call on a FIFO queue is in progress. If the
        shard's leader crashes, the gateway (the node that handles the request) retries the call. If
        the gateway crashes, the client retries with the same `ReceiveRequestAttemptId`. In both
        cases, the client must get the same messages with the same receipt handles, exactly once.""",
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
        """One message in ten is a poison message, which the consumers never delete. While these
        messages move to the dead-letter queue, the test kills the leaders of both queues five times
        each. The FIFO queue and its dead-letter queue are on different shards. The standard queues
        use three shards each and share some of them.

        At the end, the test drains both queues and looks up every message by its ID. Each poison
        message must be in the dead-letter queue exactly once, and no message may be lost. All other
        messages must have been processed, unless crashes interrupted so many of their receives that
        they were dead-lettered too.""",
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
        """The test deletes a source queue and then its dead-letter queue while messages are moving
        between them, and it kills leaders along the way. It then creates the dead-letter queue
        again. No message may get stuck, and every message that Amazon SQS would keep must be found
        exactly once.

        Finally, the test deletes all queues and checks that the disk space is reclaimed. The state
        store of each node must shrink to at most 10% of the data that was sent. The table shows the
        size that the largest state store shrank to.""",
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
        """A message move task returns messages from a dead-letter queue to their source queue.
        During the task, the test kills the leaders of the metadata group and of both queues. In the
        cancelled variants, it cancels the task halfway and then kills one leader. Every message must
        end up in exactly one of the two queues, and the task must report accurate counts.""",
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
        """Four clients redrive two thirds of the messages in a dead-letter queue through the admin
        API, and repeat every request whose result is unknown. Meanwhile, the test kills the leaders
        of both queues in turn. Each selected message must arrive exactly once, in the order of its
        FIFO group, and every other message must stay where it is.""",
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
        """The test sends [scheduled messages](../develop/scheduled-messages.md) in advance, so that
        ten of them become due every second. It then kills one leader after another, and finally all
        three nodes. If a crash loses the response to a receive, the message is delivered after its
        visibility timeout.

        Each message must arrive exactly once and never early. It may be up to 0.5 seconds late while
        the cluster is healthy, and up to 20 seconds late during a fault.""",
        (MESSAGES, KILLS, total("Responses lost in a crash", "answers_lost_with_a_node")),
        (
            Row(
                "Leaders killed",
                "cluster-deliver-at-messages-come-at-their-time-while-leaders-die",
            ),
        ),
    ),
    Section(
        "Crash while a function is called",
        """A standard queue and a FIFO queue are [mapped to a function](../develop/functions.md)
        that fails one message in ten. The first variant kills ten nodes, usually the one that is
        calling the function, and kills the function five times. The second restarts the calling
        node with SIGTERM three times.

        No message may be lost, and each message group must stay in order. A message that the
        function has processed may be repeated only if a kill interrupted its call. After a node is
        killed, the calls for each queue may pause for at most 3 seconds.""",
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
        """One follower is down while 500,000 messages of 1 KiB pass through the cluster. The nodes
        retain only 32 MiB of log, so the follower has to catch up from snapshots. Clients continue
        to send, receive and delete messages while it does, either at half of the cluster's maximum
        rate or as fast as they can.

        The follower must install snapshots and end up identical to the other replicas. At half
        load, the send rate must stay above 90% of the rate with three healthy nodes. There is no
        target for the send rate at full load.""",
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
        """This test checks that a fair queue protects quiet tenants from another tenant's backlog.
        The quiet tenants send to a standard queue at a fixed rate, and consumers spend 10 ms on
        each message. The test measures dwell time, which is how long a message waits in the queue,
        with and without the backlog.

        The backlog may at most double the 99th percentile of the quiet tenants' dwell time.
        Throughput must be at least 90% of the throughput of the same workload without message
        groups. The table shows the medians of the rounds in which the machine's CPU utilization was
        at most 70%. A run without any such round is inconclusive.""",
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
        """This test measures the CPU usage of each node in a cluster that has 2,000 queues and no
        traffic. With 8 shards, the target is at most 5% of one core per node. There is no target for
        larger numbers of shards.""",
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
