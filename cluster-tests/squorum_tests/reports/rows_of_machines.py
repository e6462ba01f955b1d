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
        (
            total("Sends", "sends"),
            highest("Log output per minute", "bytes_a_minute", "{:,.0f} bytes"),
        ),
        (Row("`SQUORUM_LOG=debug`", "cluster-output-at-debug-leaders-stay-and-people-can-read"),),
    ),
)
