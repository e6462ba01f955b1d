//! Derives default buffer sizes from the available memory.
//!
//! A larger write buffer saves disk I/O, because messages that are consumed while they are still
//! buffered are never written to the state store's files.

use std::fs;
use std::path::{Path, PathBuf};

use super::MIB;

/// The default memory budget for buffering writes is the available memory divided by this number.
/// The result is clamped to [`RECENT_WRITES_MIB`].
const MEMORY_DIVISOR: u64 = 32;
const RECENT_WRITES_MIB: std::ops::RangeInclusive<u64> = 128..=512;

/// Returns the default value of both `memtable-mib` and `checkpoint-mib`.
pub(super) fn recent_writes_mib() -> u32 {
    recent_writes_mib_for(memory_bytes())
}

fn recent_writes_mib_for(memory_bytes: Option<u64>) -> u32 {
    let (min, max) = RECENT_WRITES_MIB.into_inner();
    let part = memory_bytes.unwrap_or(0) / MEMORY_DIVISOR / MIB;
    part.clamp(min, max) as u32
}

/// Returns the memory available to this process: the machine's total memory, or the limit of its
/// container or systemd unit if that is lower.
fn memory_bytes() -> Option<u64> {
    let groups = fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
    let limits = groups.lines().flat_map(limit_files);
    let limits = limits.filter_map(|file| fs::read_to_string(file).ok()?.trim().parse().ok());
    let machine = fs::read_to_string("/proc/meminfo").ok();
    limits
        .chain(machine.and_then(|text| machine_bytes(&text)))
        .min()
}

/// Given a line of `/proc/self/cgroup`, returns the paths of the files that contain memory limits
/// for that cgroup.
///
/// The limits of all ancestor cgroups apply too, so their files are included. If a cgroup has no
/// limit, its file contains `max`.
fn limit_files(line: &str) -> Vec<PathBuf> {
    let mut parts = line.splitn(3, ':').skip(1);
    let (root, name) = match parts.next() {
        Some("") => ("/sys/fs/cgroup", "memory.max"),
        Some("memory") => ("/sys/fs/cgroup/memory", "memory.limit_in_bytes"),
        _ => return Vec::new(),
    };
    let group = Path::new(parts.next().unwrap_or("/"));
    let groups = group
        .ancestors()
        .filter_map(|group| group.strip_prefix("/").ok());
    groups
        .map(|group| Path::new(root).join(group).join(name))
        .collect()
}

fn machine_bytes(meminfo: &str) -> Option<u64> {
    let total = meminfo
        .lines()
        .find_map(|line| line.strip_prefix("MemTotal:"))?;
    let kibibytes: u64 = total.trim().strip_suffix("kB")?.trim().parse().ok()?;
    Some(kibibytes * 1024)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_scales_with_memory_within_bounds() {
        let defaults = [None, Some(1 << 30), Some(8 << 30), Some(1 << 40)];
        assert_eq!(defaults.map(recent_writes_mib_for), [128, 128, 256, 512]);
    }

    #[test]
    fn limit_files_include_all_ancestor_cgroups() {
        let files = limit_files("0::/a.slice/b.service");
        let expected = [
            "a.slice/b.service/memory.max",
            "a.slice/memory.max",
            "memory.max",
        ];
        assert_eq!(
            files,
            expected.map(|file| Path::new("/sys/fs/cgroup").join(file))
        );
        let files = limit_files("4:memory:/");
        let expected = "/sys/fs/cgroup/memory/memory.limit_in_bytes";
        assert_eq!(files, [Path::new(expected)]);
        assert!(limit_files("3:cpu,cpuacct:/a").is_empty());
    }

    #[test]
    fn meminfo_is_parsed_as_kibibytes() {
        let text = "MemTotal:       24689140 kB\nMemFree:  1 kB\n";
        assert_eq!(machine_bytes(text), Some(24_689_140 * 1024));
        assert_eq!(machine_bytes("MemFree: 1 kB"), None);
    }
}
