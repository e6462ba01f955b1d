//! The standard Prometheus `process_*` metrics, read from `/proc`.

use std::fmt;

use super::encoder::MetricsEncoder;

/// Number of clock ticks per second for the times in `/proc/self/stat`. Linux calls this `USER_HZ`,
/// and its ABI fixes the value at 100 on every architecture that we support.
const TICKS_PER_SECOND: f64 = 100.0;

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ProcessMetrics {
    cpu_seconds: f64,
    resident_bytes: u64,
    virtual_bytes: u64,
    threads: u64,
    /// Number of open file descriptors, or `None` if `/proc/self/fd` cannot be read.
    open_files: Option<u64>,
    open_files_max: Option<u64>,
    /// The start time of the process, in seconds since the machine booted.
    started_after_boot: f64,
    /// The boot time in seconds since the Unix epoch, or `None` if `/proc/stat` cannot be read.
    boot_time: Option<u64>,
}

impl ProcessMetrics {
    /// Reads the current values. The files in `/proc` are small, and reading them does not block.
    pub fn read() -> Option<ProcessMetrics> {
        let stat = std::fs::read_to_string("/proc/self/stat").ok()?;
        let status = std::fs::read_to_string("/proc/self/status").ok()?;
        let open_files = std::fs::read_dir("/proc/self/fd").ok();
        let metrics = ProcessMetrics::parse(&stat, &status)?;
        Some(ProcessMetrics {
            // Exclude the descriptor that is used to list the directory.
            open_files: open_files.map(|files| files.count().saturating_sub(1) as u64),
            open_files_max: number_after("Max open files", "/proc/self/limits"),
            boot_time: number_after("btime", "/proc/stat"),
            ..metrics
        })
    }

    fn parse(stat: &str, status: &str) -> Option<ProcessMetrics> {
        // The second field is the executable's name in parentheses. The name may itself contain
        // spaces or parentheses, so search backward from the end of the line for the closing
        // parenthesis.
        let (_, fields) = stat.rsplit_once(") ")?;
        let mut fields = fields.split(' ').skip(11);
        let mut ticks = || fields.next()?.parse::<u64>().ok();
        let cpu_ticks = ticks()? + ticks()?;
        let start_ticks = fields.nth(6)?.parse::<u64>().ok()?;
        let value = |name: &str| -> Option<u64> {
            let mut lines = status.lines();
            let line = lines.find_map(|line| line.strip_prefix(name)?.strip_prefix(':'))?;
            line.split_whitespace().next()?.parse().ok()
        };
        Some(ProcessMetrics {
            cpu_seconds: cpu_ticks as f64 / TICKS_PER_SECOND,
            resident_bytes: value("VmRSS")? * 1024,
            virtual_bytes: value("VmSize")? * 1024,
            threads: value("Threads")?,
            open_files: None,
            open_files_max: None,
            started_after_boot: start_ticks as f64 / TICKS_PER_SECOND,
            boot_time: None,
        })
    }
}

/// Finds the line in `file` that starts with `label`, and returns the first number after the label.
fn number_after(label: &str, file: &str) -> Option<u64> {
    let text = std::fs::read_to_string(file).ok()?;
    let line = text.lines().find_map(|line| line.strip_prefix(label))?;
    line.split_whitespace().next()?.parse().ok()
}

pub(super) fn write(encoder: &mut MetricsEncoder<'_>, process: &ProcessMetrics) -> fmt::Result {
    encoder.seconds(
        "process_cpu_seconds",
        "Total user and system CPU time used by the process, in seconds",
        process.cpu_seconds,
    )?;
    encoder.gauge(
        "process_resident_memory_bytes",
        "Resident memory size of the process",
        process.resident_bytes,
    )?;
    encoder.gauge(
        "process_virtual_memory_bytes",
        "Virtual memory size of the process",
        process.virtual_bytes,
    )?;
    encoder.gauge(
        "process_threads",
        "Number of threads in the process",
        process.threads,
    )?;
    if let Some(boot_time) = process.boot_time {
        encoder.gauge(
            "process_start_time_seconds",
            "Start time of the process, in seconds since the Unix epoch",
            boot_time as f64 + process.started_after_boot,
        )?;
    }
    if let Some(limit) = process.open_files_max {
        encoder.gauge(
            "process_max_fds",
            "Maximum number of open file descriptors",
            limit,
        )?;
    }
    match process.open_files {
        Some(open_files) => encoder.gauge(
            "process_open_fds",
            "Number of open file descriptors",
            open_files,
        ),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    #[test]
    fn a_process_name_with_parentheses_and_spaces_is_skipped() {
        let stat = "7 (a) b (c) S 1 7 7 0 -1 4194304 900 0 3 0 250 75 0 0 20 0 9 0 1000 99 88 77";
        let status = "Name:\ta\nVmSize:\t    8 kB\nVmRSS:\t    4 kB\nThreads:\t9\n";
        let expected = ProcessMetrics {
            cpu_seconds: 3.25,
            resident_bytes: 4096,
            virtual_bytes: 8192,
            threads: 9,
            open_files: None,
            open_files_max: None,
            started_after_boot: 10.0,
            boot_time: None,
        };
        assert_eq!(ProcessMetrics::parse(stat, status), Some(expected));
        assert_eq!(ProcessMetrics::parse("", status), None);
        assert_eq!(ProcessMetrics::parse(stat, "Name:\ta\n"), None);
    }

    #[test]
    fn this_process_has_metrics() {
        let metrics = ProcessMetrics::read().unwrap();
        assert!(metrics.resident_bytes > 0 && metrics.threads > 0);
        assert!(metrics.open_files.unwrap() >= 3);
        assert!(metrics.open_files_max > metrics.open_files && metrics.boot_time.is_some());
    }
}
