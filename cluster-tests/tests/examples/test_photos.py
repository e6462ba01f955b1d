"""examples/photos while nodes are killed: every photo is resized, and none by two processes at once."""

import re
from datetime import datetime

import pytest
from PIL import Image

from squorum_tests.nodes.node import binary
from squorum_tests.programs.examples import kills_in_turn, run_to_the_end
from squorum_tests.size import size

pytestmark = pytest.mark.timeout(900)

PHOTOS = size(100, 400)
# A process that starts a photo has it until it finishes, or at most until the function times out.
FUNCTION_TIMEOUT_SECONDS = 5
COLOUR_TOLERANCE = 8
LINE = re.compile(r"(\d{4}-[\dT:.-]{18}) handler (\d+) (started|finished|failed) (photo-\d+)")


def overlaps(lines: list[str]) -> list[str]:
    """Returns the photos that a process started while another one was working on them."""
    found, busy_until = [], {}
    for time, _, action, photo in (it.groups() for it in map(LINE.search, lines) if it):
        at = datetime.fromisoformat(time).timestamp()
        if action == "started" and at < busy_until.get(photo, 0):
            found.append(photo)
        busy_until[photo] = at + FUNCTION_TIMEOUT_SECONDS if action == "started" else 0
    return found


def assert_resized(directory) -> None:
    """Each thumbnail is whole and shows its own photo: the colour of a corner tells which."""
    photos = sorted(directory.glob("photos-*/photo-*.jpg"))
    assert len(photos) == PHOTOS
    for photo in photos:
        with Image.open(photo) as large, Image.open(photo.parent / "small" / photo.name) as small:
            small.load()
            assert small.size == (160, 120)
            colours = zip(large.getpixel((8, 8)), small.getpixel((1, 1)), strict=True)
            assert all(abs(one - other) <= COLOUR_TOLERANCE for one, other in colours), photo


@pytest.mark.long("the short form runs this example without faults")
def test_every_photo_is_resized_by_one_process_at_a_time(cluster, tmp_path):
    arguments = ("photos/photos.py", "--photos", str(PHOTOS))
    arguments += ("--squorum", str(binary("squorum", "SQUORUM_BINARY")))
    # Only Python programs can resolve the name that the harness gives to the cluster.
    arguments += ("--nodes", ",".join(cluster.endpoints))
    with kills_in_turn(cluster) as kills:
        for directory in kills.rounds(tmp_path):
            lines = run_to_the_end(cluster, directory, *arguments)
            assert_resized(directory)
            assert len({it[4] for it in map(LINE.search, lines) if it}) == PHOTOS
            assert overlaps(lines) == []


def test_an_overlap_is_detected():
    line = "2026-01-05T10:00:0{}.000 handler {} {} photo-0001.jpg".format
    assert overlaps([line(1, 7, "started"), line(2, 7, "failed"), line(3, 8, "started")]) == []
    assert overlaps([line(1, 7, "started"), line(2, 8, "started")]) == ["photo-0001"]
