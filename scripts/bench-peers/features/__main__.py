"""Time each feature of Squorum beside a baseline from the same run."""

import argparse
import json
import signal
import sys
import time
from dataclasses import asdict, dataclass, field
from pathlib import Path

from comparison import machine

from features import figures
from features.figures import Figure
from features.jobs import GROUPS, Group
from features.survey import commands, routes, samples
from features.survey.samples import Sample


@dataclass
class Results:
    machine: dict[str, object]
    size_percent: int
    # A job has its figures once for each round.
    figures: list[Figure] = field(default_factory=list)
    samples: list[Sample] = field(default_factory=list)
    failures: list[str] = field(default_factory=list)

    def add(self, label: str, result: Figure | Sample | Exception) -> None:
        match result:
            case Figure():
                self.figures.append(result)
                value = f"{result.value:,.1f} {result.baseline.unit}, ratio {result.ratio:.2f}"
                print(f"{label}: {result.name}: {value}", file=sys.stderr)
            case Sample():
                self.samples.append(result)
                ratios = f"{result.cpu_ratio:.1f} of CPU time, {result.elapsed_ratio:.1f} of time"
                print(
                    f"{label}: {result.name}: {result.cpu_us:,.0f} µs, ratios {ratios}",
                    file=sys.stderr,
                )
            case _:
                self.failures.append(f"{label}: {type(result).__name__}: {result}")
                print(self.failures[-1], file=sys.stderr)

    def render(self) -> str:
        elsewhere = routes.ELSEWHERE | commands.ELSEWHERE
        omitted = (f"- `{name}` is covered by {job}." for name, job in elsewhere.items())
        sections = {
            "Features": figures.render(self.figures),
            "Survey": samples.render(self.samples),
            "Not in the survey": "\n".join(omitted) if self.samples else "",
            "Failures": "\n".join(f"- {failure}" for failure in self.failures),
        }
        return "\n\n".join(f"### {title}\n\n{text}" for title, text in sections.items() if text)


def main() -> int:
    arguments = parse_arguments()
    results = Results(machine.describe(), arguments.size_percent)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        for number in range(1, arguments.rounds + 1):
            for group in GROUPS:
                names = [name for name in group.jobs if {name, group.name} & {*arguments.jobs}]
                while names:
                    run(f"round {number}", group, names, results)
                if arguments.json:
                    arguments.json.write_text(json.dumps(asdict(results), indent=1) + "\n")
    except KeyboardInterrupt:
        return 130
    finally:
        print(results.render())
    return 1 if results.failures else 0


def run(label: str, group: Group, names: list[str], results: Results) -> None:
    """Takes jobs from `names` until one fails, because that can leave the cluster unusable."""
    name = None
    try:
        with group.start(results.size_percent) as bed:
            while names:
                name, started = names.pop(0), time.monotonic()
                for result in group.jobs[name](bed):
                    results.add(f"{label}, {name}", result)
                print(f"{label}, {name} took {time.monotonic() - started:.0f} s", file=sys.stderr)
    except Exception as error:
        results.add(f"{label}, {name or group.name}", error)
        if name is None:
            names.clear()


def parse_arguments() -> argparse.Namespace:
    groups = {group.name: group.jobs for group in GROUPS}
    listing = "\n".join(f"  {name}: {' '.join(jobs)}" for name, jobs in groups.items())
    parser = argparse.ArgumentParser(
        prog="scripts/bench-peers/run features",
        description=__doc__,
        epilog=f"groups and their jobs:\n{listing}",
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("--rounds", type=positive, default=1, help="number of rounds (default: 1)")
    parser.add_argument(
        "--jobs",
        nargs="+",
        choices=[*groups, *(name for jobs in groups.values() for name in jobs)],
        default=groups,
        metavar="NAME",
        help="jobs or groups of jobs to run (default: all)",
    )
    parser.add_argument(
        "--size-percent", type=positive, default=100, help="size of the inputs (default: 100)"
    )
    parser.add_argument("--json", type=Path, metavar="FILE", help="new file for every figure")
    arguments = parser.parse_args()
    if arguments.json and (arguments.json.exists() or not arguments.json.parent.is_dir()):
        parser.error(f"--json must name a new file in an existing directory: {arguments.json}")
    return arguments


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"expected a positive integer, but got {text!r}")
    return int(text)


if __name__ == "__main__":
    sys.exit(main())
