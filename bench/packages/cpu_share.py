"""Limits a process to a share of a core, as a container does. It works with cgroups of version 1 and 2."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

CGROUPS = Path("/sys/fs/cgroup")
# A process that has used up its share stands still until the next period. The kernel allows no quota below 1 ms.
PERIOD_MICROSECONDS = 50_000


@contextmanager
def limited(process: int, share: float) -> Iterator[None]:
    quota = round(share * PERIOD_MICROSECONDS)
    if (CGROUPS / "cpu/cpu.cfs_quota_us").exists():
        root = CGROUPS / "cpu"
        limits = {"cpu.cfs_period_us": f"{PERIOD_MICROSECONDS}", "cpu.cfs_quota_us": f"{quota}"}
    else:
        root = CGROUPS
        limits = {"cpu.max": f"{quota} {PERIOD_MICROSECONDS}"}
    group = root / f"likewise-{process}"
    group.mkdir()
    try:
        for name, limit in limits.items():
            (group / name).write_text(limit)
        (group / "cgroup.procs").write_text(str(process))
        yield
    finally:
        for member in (group / "cgroup.procs").read_text().split():
            (root / "cgroup.procs").write_text(member)
        group.rmdir()


def cpu_seconds(process: int) -> float:
    """The CPU time of the threads that a process has now."""
    statistics = Path(f"/proc/{process}/task").glob("*/schedstat")
    return sum(int(path.read_text().split()[0]) for path in statistics) / 1e9
