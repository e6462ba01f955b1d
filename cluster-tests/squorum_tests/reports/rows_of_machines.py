"""The rows of docs/evidence/reliability.md about what machines do to nodes: disks, clocks, copies, updates."""

from squorum_tests.nodes.released import RELEASES
from squorum_tests.reports.row import Row, Section, account, users
from squorum_tests.reports.runs import Runs

CLOCKS_BAR = "seconds off by at most 1 s"
COPIES_BAR = "refused by name; gap ≤ 2 s, no exception"
FULL_BAR = "0 lost, no process ends, sends taken again ≤ 5 s after consumers made room"
UPDATE_BAR = "no exception, digests equal throughout"
LOG_BAR = "terms stand still, every send answered, ≤ 1 MB a minute"


def full_disks(runs: Runs) -> str:
    return (
        f"{runs.sum('rounds')} rounds, {runs.sum('messages'):,} messages, taken again after at most "
        f"{runs.worst('seconds_until_taken'):.1f} s"
    )


def failing_kms(runs: Runs) -> str:
    return (
        f"{runs.sum('acknowledged'):,} acknowledged, {runs.sum('faults')} KMS faults, "
        f"{runs.sum('kills')} kills"
    )


def slow_disks(runs: Runs) -> str:
    return f"leaders after {runs.worst('seconds_without_leader'):.2f} s, {account(runs)}"


def clocks(runs: Runs) -> str:
    off = max(map(abs, runs.all("off_seconds_at_most")), default=0)
    return f"off by at most {off:.2f} s"


def debug_log(runs: Runs) -> str:
    megabytes = max(runs.all("bytes_a_minute"), default=0) / 1e6
    return f"{runs.sum('sends'):,} sends, {megabytes:.2f} MB a minute at most"


SECTIONS_OF_MACHINES = (
    Section(
        "Full disks",
        "Messages are sent until they are refused, then consumers receive and delete them, and the "
        "next round begins. Every message that was taken is looked for.",
        (
            Row(
                "a node that is alone",
                "faults-full-disk-a-full-disk-refuses-sends-and-nothing-else",
                FULL_BAR,
                full_disks,
            ),
            *(
                Row(
                    check,
                    f"cluster-full-disks-full-disks-refuse-sends-and-nothing-else-sizes{number}",
                    FULL_BAR,
                    full_disks,
                )
                for number, check in enumerate(("all disks of three", "one disk of three"))
            ),
            *(
                Row(
                    f"another program fills one, two or three disks, with restarts ({name})",
                    f"cluster-filled-disks-consumers-drain-and-sends-resume-{name.lower()}",
                    FULL_BAR,
                    full_disks,
                )
                for name in ("ext4", "XFS")
            ),
        ),
    ),
    Section(
        "A failing KMS",
        "Clients send and publish to queues with KMS keys while a fake KMS returns errors of every "
        "kind or hangs, and nodes are killed. The data directories are searched for plaintext.",
        (
            Row(
                "10,000 sends and publishes",
                "security-kms-campaign-nothing-is-lost-dead-lettered-or-exposed",
                "none lost, wrongly dead-lettered or in plaintext",
                failing_kms,
            ),
        ),
    ),
    Section(
        "Slow disks",
        "Every sync takes so long, on one node of three, on two or on all. A leader is killed in the "
        "middle. Before its death and after the election terms have to stand still.",
        tuple(
            Row(
                f"syncs of {milliseconds} ms on {nodes} of 3",
                f"cluster-slow-disks-death-of-a-leader-{milliseconds}-{nodes}",
                f"leaders ≤ {1 + 20 * milliseconds / 1000:g} s",
                slow_disks,
            )
            for milliseconds in (10, 30, 50, 100, 250, 500)
            for nodes in (1, 2, 3)
        ),
    ),
    Section(
        "Wrong clocks",
        "Delays, visibility timeouts, `SentTimestamp`, retention and deduplication are measured by a "
        "clock that none of the nodes has, on queues of all leaders.",
        tuple(
            Row(check, f"cluster-clocks-{test}", CLOCKS_BAR, clocks)
            for check, test in (
                ("one is 20 s behind, then right", "a-node-that-was-behind-is-set-right"),
                ("one is an hour ahead, then dies", "a-leader-that-is-an-hour-ahead-dies"),
                ("one is an hour behind", "a-minute-with-a-wrong-clock-behind"),
                ("one is an hour ahead", "a-minute-with-a-wrong-clock-ahead"),
                ("one is 20 s behind", "a-minute-with-a-wrong-clock-a-little-behind"),
                ("one steps while it runs", "a-minute-with-a-wrong-clock-steps"),
                (
                    "one is an hour ahead, another is dead",
                    "a-minute-with-a-wrong-clock-ahead-one-dead",
                ),
                (
                    "one is an hour behind, another is dead",
                    "a-minute-with-a-wrong-clock-behind-one-dead",
                ),
                ("all machines sleep for 30 s", "machines-sleep"),
            )
        ),
    ),
    Section(
        "Copies, updates, logs",
        "Users send and receive meanwhile, as above. Upgrades start with a released version on all "
        "nodes; leaders are killed while both versions run, and after the upgrade.",
        (
            *(
                Row(
                    f"copies of all members beside two of them, made while they {state}",
                    f"cluster-copies-copies-of-all-members-beside-two-of-them-{test}",
                    COPIES_BAR,
                    users,
                )
                for state, test in (("ran", "running"), ("were stopped", "stopped"))
            ),
            *(
                Row(
                    f"{check} {release.version}",
                    f"released-upgrade-{test}-{release.version.replace('.', '-')}",
                    UPDATE_BAR,
                    users,
                )
                for release in RELEASES
                for check, test in (
                    ("rolling upgrade from", "rolling-upgrade"),
                    ("rollback before `upgrade finish` to", "rollback-before-finish"),
                )
            ),
            Row(
                "`SQUORUM_LOG=debug`",
                "cluster-output-at-debug-leaders-stay-and-people-can-read",
                LOG_BAR,
                debug_log,
            ),
        ),
    ),
)
