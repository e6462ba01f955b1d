"""The scenarios of docs/evidence/reliability.md that involve disks, clocks, clones and upgrades."""

from squorum_tests.nodes.released import RELEASES
from squorum_tests.reports.row import (
    ACKNOWLEDGED,
    KILLS,
    MESSAGES,
    PAUSE,
    STANDARD_WORKLOAD,
    VIOLATIONS,
    Column,
    Row,
    Section,
    highest,
    total,
)

SENDS_RESUMED = highest("Sends resumed after", "seconds_until_taken")
WITHOUT_LEADER = highest("Time without a leader", "seconds_without_leader")

SECTIONS_OF_MACHINES = (
    Section(
        "Full disks",
        """In each round, producers send messages until the cluster rejects them for lack of space.
        Consumers then receive and delete the messages. In two variants, another program fills one,
        two or three of the disks, and the test also restarts nodes.

        No accepted message may be lost, and no node may exit. The cluster must accept sends again
        within 5 seconds after the consumers have freed space. The summary reports this delay as the
        pause.""",
        (total("Rounds", "rounds"), MESSAGES, SENDS_RESUMED),
        (
            Row("Single node", "faults-full-disk-a-full-disk-refuses-sends-and-nothing-else"),
            *(
                Row(
                    variant, f"cluster-full-disks-full-disks-refuse-sends-and-nothing-else-sizes{n}"
                )
                for n, variant in enumerate(("All three disks full", "One of three disks full"))
            ),
            *(
                Row(
                    f"Filled by another program, {name}",
                    f"cluster-filled-disks-consumers-drain-and-sends-resume-{name.lower()}",
                )
                for name in ("ext4", "XFS")
            ),
        ),
        SENDS_RESUMED,
    ),
    Section(
        "Slow disks",
        """The test delays every disk sync on one, two or all three nodes, and kills a leader halfway
        through the run. The slow disks alone must not cause an election, so the Raft terms must not
        change before the crash or after the failover.

        Every Raft group must have a leader again within 1 second plus 20 times the sync delay. The
        target therefore ranges from 1.2 seconds for a delay of 10 ms to 11 seconds for a delay of
        500 ms. The summary reports the time without a leader as the pause.""",
        (WITHOUT_LEADER, ACKNOWLEDGED, VIOLATIONS),
        tuple(
            Row(
                f"{milliseconds} ms on {nodes} of 3 nodes",
                f"cluster-slow-disks-death-of-a-leader-{milliseconds}-{nodes}",
            )
            for milliseconds in (10, 30, 50, 100, 250, 500)
            for nodes in (1, 2, 3)
        ),
        WITHOUT_LEADER,
    ),
    Section(
        "Wrong clocks",
        """The test gives a node an incorrect system clock and uses queues on every leader. It checks
        delays, visibility timeouts, `SentTimestamp`, retention and deduplication against an
        independent clock. The target is a timing error of at most 1 second. Because a busy machine
        can also make a message late, a measurement that is late is attempted up to three times.""",
        (
            Column(
                "Largest timing error",
                lambda runs: max(map(abs, runs.all("off_seconds_at_most")), default=float("nan")),
                "{:.2f} s",
            ),
        ),
        tuple(
            Row(variant, f"cluster-clocks-{test}")
            for variant, test in (
                ("One clock is 20 seconds behind", "a-minute-with-a-wrong-clock-a-little-behind"),
                (
                    "One clock is 20 seconds behind and is then corrected",
                    "a-node-that-was-behind-is-set-right",
                ),
                ("One clock is an hour behind", "a-minute-with-a-wrong-clock-behind"),
                (
                    "One clock is an hour behind, and another node is down",
                    "a-minute-with-a-wrong-clock-behind-one-dead",
                ),
                ("One clock is an hour ahead", "a-minute-with-a-wrong-clock-ahead"),
                (
                    "One clock is an hour ahead, and another node is down",
                    "a-minute-with-a-wrong-clock-ahead-one-dead",
                ),
                (
                    "One clock is an hour ahead, and that node then crashes",
                    "a-leader-that-is-an-hour-ahead-dies",
                ),
                ("One clock jumps while the node is running", "a-minute-with-a-wrong-clock-steps"),
                ("All machines are suspended for 30 seconds", "machines-sleep"),
            )
        ),
    ),
    Section(
        "KMS failures",
        """Clients send and publish messages to queues that are encrypted with KMS keys. A mock KMS
        returns every kind of error or hangs, and the test also kills nodes. No message may be lost
        or wrongly dead-lettered. Afterwards, the test searches the data directories and fails if it
        finds a message in plaintext.""",
        (total("Acknowledged messages", "acknowledged"), total("KMS faults", "faults"), KILLS),
        (
            Row(
                "Sends and publishes",
                "security-kms-campaign-nothing-is-lost-dead-lettered-or-exposed",
            ),
        ),
    ),
    Section(
        "Cloned nodes",
        """The test copies the data directories of all three members, as cloning a virtual machine or
        restoring a backup would. While the standard workload runs, it kills one member and starts
        the three clones alongside the other two. The cluster must reject every clone and identify it
        in `squorum status`. The targets are a pause of at most 2 seconds and no client
        exceptions.""",
        STANDARD_WORKLOAD,
        tuple(
            Row(
                f"Copied from {state} nodes",
                f"cluster-copies-copies-of-all-members-beside-two-of-them-{state}",
            )
            for state in ("running", "stopped")
        ),
        PAUSE,
    ),
    Section(
        "Rolling upgrade and rollback",
        """The cluster starts with a released version on all nodes and is upgraded one node at a time
        while clients send and receive messages. The test kills leaders while both versions are
        running, and again after the upgrade. The rollback variants return to the released version
        before `squorum upgrade finish` is run. Clients must not get any exceptions, and the replicas
        must remain identical throughout.""",
        STANDARD_WORKLOAD,
        tuple(
            Row(
                f"{variant} {release.version}",
                f"released-upgrade-{test}-{release.version.replace('.', '-')}",
            )
            for release in RELEASES
            for variant, test in (
                ("Upgrade from", "rolling-upgrade"),
                ("Rollback to", "rollback-before-finish"),
            )
        ),
        PAUSE,
    ),
    Section(
        "Debug logging",
        """This test checks that debug logging does not destabilize a cluster. While a probe sends
        messages, no election may take place and every send must succeed. Each node may write at most
        1 MiB of log output per minute.""",
        (
            total("Sends", "sends"),
            highest("Log output per minute", "bytes_a_minute", "{:,.0f} bytes"),
        ),
        (Row("`SQUORUM_LOG=debug`", "cluster-output-at-debug-leaders-stay-and-people-can-read"),),
    ),
)
