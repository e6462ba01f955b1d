"""Limits the CPU time of processes with control groups, so that one machine can model several."""

from squorum_tests.machines import control_group

# A process that has used its quota is paused for the rest of the period. The default period of
# 100 ms would pause a leader for half of its lease.
PERIOD_MICROSECONDS = 10_000


def why_not_available() -> str | None:
    return control_group.why_not_available("cpu")


class CpuQuota(control_group.ControlGroup):
    def __init__(self) -> None:
        super().__init__("cpu")

    def limit(self, cores: float, period_microseconds: int = PERIOD_MICROSECONDS) -> None:
        quota = round(cores * period_microseconds)
        if (self._directory / "cpu.max").exists():
            (self._directory / "cpu.max").write_text(f"{quota} {period_microseconds}")
        else:
            (self._directory / "cpu.cfs_period_us").write_text(str(period_microseconds))
            (self._directory / "cpu.cfs_quota_us").write_text(str(quota))
