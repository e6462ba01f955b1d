"""The rule by which parallel tests wait for idle CPU time."""

import pytest

from squorum_tests import admission


@pytest.mark.parametrize(
    ("running", "idle_seconds_per_sample", "samples"),
    [(1, [], 0), (2, [0.9], 1), (5, [0.0, 0.4, 0.6], 3)],
    ids=["few tests", "idle machine", "busy machine"],
)
def test_a_worker_waits_until_there_is_idle_time(
    tmp_path, monkeypatch, running, idle_seconds_per_sample, samples
):
    directory = tmp_path / "running"
    directory.mkdir()
    for number in range(running):
        (directory / f"gw{number}").touch()
    readings = [reading for idle in idle_seconds_per_sample for reading in (0.0, idle)]
    slept = []
    monkeypatch.setattr(admission, "idle_seconds", lambda: readings.pop(0))
    monkeypatch.setattr(admission, "sleep", slept.append)
    admission.wait_for_admission(directory, "new")
    assert len(slept) == samples
    assert (directory / "new").exists()
