//! What the kernel says of this process, under the names that every dashboard knows.

use std::fmt;

use super::sheet::MetricsEncoder;

/// A tick of the times in `/proc/self/stat`: part of Linux's ABI on every architecture there is a
/// build for.
const TICKS_PER_SECOND: f64 = 100.0;

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ProcessMetrics {
    cpu_seconds: f64,
    resident_bytes: u64,
    virtual_bytes: u64,
    threads: u64,
    /// `None` if the directory cannot be read.
    open_files: Option<u64>,
    open_files_max: Option<u64>,
    /// Seconds from the boot of the machine to the start of the process.
    started_after_boot: f64,
    /// Seconds since 1970; `None` if `/proc/stat` cannot be read.
    boot_time: Option<u64>,
}

impl ProcessMetrics {
    /// Reads a few small files of `/proc`, which do not block.
    pub fn read() -> Option<ProcessMetrics> {
        let stat = std::fs::read_to_string("/proc/self/stat").ok()?;
        let status = std::fs::read_to_string("/proc/self/status").ok()?;
        let open_files = std::fs::read_dir("/proc/self/fd").ok();
        let metrics = ProcessMetrics::parse(&stat, &status)?;
        Some(ProcessMetrics {
            // The directory itself is open while it is counted.
            open_files: open_files.map(|files| files.count().saturating_sub(1) as u64),
            open_files_max: number_after("Max open files", "/proc/self/limits"),
            boot_time: number_after("btime", "/proc/stat"),
            ..metrics
        })
    }

    fn parse(stat: &str, status: &str) -> Option<ProcessMetrics> {
        // The second field is the program's name in brackets, which may hold anything.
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

/// The first number in the line of `file` that begins with `label`.
fn number_after(label: &str, file: &str) -> Option<u64> {
    let text = std::fs::read_to_string(file).ok()?;
    let line = text.lines().find_map(|line| line.strip_prefix(label))?;
    line.split_whitespace().next()?.parse().ok()
}

pub(super) fn write(sheet: &mut MetricsEncoder<'_>, process: &ProcessMetrics) -> fmt::Result {
    sheet.seconds(
        "process_cpu_seconds",
        "CPU time of this process, in seconds",
        process.cpu_seconds,
    )?;
    sheet.gauge(
        "process_resident_memory_bytes",
        "Memory that this process has in RAM",
        process.resident_bytes,
    )?;
    sheet.gauge(
        "process_virtual_memory_bytes",
        "Address space of this process",
        process.virtual_bytes,
    )?;
    sheet.gauge(
        "process_threads",
        "Threads of this process",
        process.threads,
    )?;
    if let Some(boot_time) = process.boot_time {
        sheet.gauge(
            "process_start_time_seconds",
            "Start time of this process, in seconds since 1970",
            boot_time as f64 + process.started_after_boot,
        )?;
    }
    if let Some(limit) = process.open_files_max {
        sheet.gauge("process_max_fds", "Limit of open files and sockets", limit)?;
    }
    match process.open_files {
        Some(open_files) => sheet.gauge("process_open_fds", "Open files and sockets", open_files),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    #[test]
    fn a_name_with_brackets_and_blanks_shifts_nothing() {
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
