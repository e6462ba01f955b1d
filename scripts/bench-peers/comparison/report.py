"""Print the tables of a saved run, and optionally draw its chart."""

import argparse
from pathlib import Path

from comparison import chart, table
from comparison.results import Results


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench-peers/run report", description=__doc__)
    parser.add_argument("results", type=Path, help="a file that was written with --json")
    parser.add_argument("--svg", type=Path, metavar="FILE", help="write the chart to this file")
    arguments = parser.parse_args()
    try:
        results = Results.load(arguments.results)
    except OSError as error:
        parser.error(f"cannot read {arguments.results}: {error.strerror}")
    except (ValueError, KeyError, TypeError):
        parser.error(f"{arguments.results} does not contain results of this benchmark")
    print(table.render(results))
    if arguments.svg:
        try:
            arguments.svg.write_text(chart.render(results), encoding="utf-8")
        except (OSError, ValueError) as error:
            parser.error(f"cannot write the chart: {error}")


if __name__ == "__main__":
    main()
