"""Print the tables of saved runs, and optionally draw their chart."""

import argparse
from functools import reduce
from pathlib import Path

from comparison import chart, table
from comparison.results import Results


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench-peers/run report", description=__doc__)
    parser.add_argument("results", type=Path, nargs="+", help="files written with --json")
    parser.add_argument("--svg", type=Path, metavar="FILE", help="write the chart to this file")
    arguments = parser.parse_args()
    try:
        results = reduce(Results.combine, [load(parser, path) for path in arguments.results])
    except ValueError as error:
        parser.error(f"cannot combine the results: {error}")
    print(table.render(results))
    if arguments.svg:
        try:
            arguments.svg.write_text(chart.render(results), encoding="utf-8")
        except (OSError, ValueError) as error:
            parser.error(f"cannot write the chart: {error}")


def load(parser: argparse.ArgumentParser, path: Path) -> Results:
    try:
        return Results.load(path)
    except OSError as error:
        parser.error(f"cannot read {path.resolve()}: {error.strerror}")
    except (ValueError, KeyError, TypeError):
        parser.error(f"{path} does not contain results of this benchmark")


if __name__ == "__main__":
    main()
