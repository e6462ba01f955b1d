"""Kills a program at an exact point in its changes to the file system (see `kill_at.c`)."""

from pathlib import Path

from squorum_tests.faults.preloaded import library


def killed_at_file_change(number: int) -> tuple[str, ...]:
    """Returns a command prefix that kills the program before that rename or unlink call."""
    preloaded = library(Path(__file__).with_suffix(".c"))
    return ("env", f"LD_PRELOAD={preloaded}", f"KILL_AT_FILE_CHANGE={number}")
