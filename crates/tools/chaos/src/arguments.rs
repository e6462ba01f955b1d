use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use squorum_client::connection::ConnectionArguments;
use squorum_client::output::{Output, OutputArguments};
use squorum_types::duration::parse_duration;

use crate::error::Error;
use crate::local::FaultKind;
use crate::plan::parse_fault_duration;

const FAULTS: &str = "Faults and load";
const EXISTING: &str = "Existing cluster";
const RESULT: &str = "Result";

/// Inject faults into a cluster under load and check that no message is lost
///
/// With no options, this starts three temporary nodes, injects each kind of fault once, and writes
/// an HTML report. It takes two to three minutes. To test your own application against the failing
/// cluster, give its command after `--`. To test an existing cluster, use --plan. Without it, the
/// connection variables are ignored.
///
/// Exits with 0 if the test passed, 1 if a rule was violated, 2 if the test could not start, and 3 if
/// the result is inconclusive.
#[derive(Debug, Args)]
pub struct Arguments {
    /// Faults to inject, separated by commas [default: all]
    #[arg(long, value_name = "FAULT", value_delimiter = ',', conflicts_with = "plan", help_heading = FAULTS)]
    pub(crate) faults: Vec<FaultKind>,

    /// Typical duration of each fault
    #[arg(long, value_name = "DURATION", default_value = "6s", value_parser = parse_fault_duration)]
    #[arg(help_heading = FAULTS)]
    pub(crate) fault_duration: Duration,

    /// Repeat the faults until this much time has passed [default: inject each fault once]
    #[arg(long, value_parser = parse_duration, conflicts_with = "command", help_heading = FAULTS)]
    pub(crate) duration: Option<Duration>,

    /// Seed for the order and durations of the built-in faults [default: random]
    #[arg(long, value_name = "N", conflicts_with = "plan", help_heading = FAULTS)]
    pub(crate) seed: Option<u64>,

    /// Messages per second that the producers send
    #[arg(long, default_value_t = 200, value_parser = clap::value_parser!(u32).range(20..=5_000))]
    #[arg(help_heading = FAULTS)]
    pub(crate) rate: u32,

    /// TOML file with the shell commands that inject and heal each fault
    ///
    /// List every node in --endpoint-url, and in --admin to find the leader and to wait for recovery.
    #[arg(long, value_name = "FILE", help_heading = EXISTING)]
    pub(crate) plan: Option<PathBuf>,

    /// Path of the HTML report; the history is saved next to it with the extension .jsonl
    ///
    /// The default is chaos-report.html. With --check, the report is named after the history.
    #[arg(long, value_name = "FILE", help_heading = RESULT)]
    report: Option<PathBuf>,

    /// Fail if a queue accepts no message for this long during a fault that leaves a majority
    ///
    /// With a built-in fault, the limit also applies to each node that the fault does not target.
    #[arg(long, value_name = "DURATION", value_parser = parse_duration, help_heading = RESULT)]
    pub(crate) max_stall: Option<Duration>,

    /// Check a saved history and write its report, without running a test
    #[arg(long, value_name = "FILE", help_heading = RESULT)]
    #[arg(conflicts_with_all = ["faults", "fault_duration", "duration", "seed", "rate"])]
    #[arg(conflicts_with_all = ["endpoint_url", "plan", "admin", "command"])]
    pub(crate) check: Option<PathBuf>,

    /// Same as -o json, which also redirects the application's output to standard error
    #[arg(long, help_heading = RESULT)]
    json: bool,

    #[command(flatten)]
    format: OutputArguments,

    #[command(flatten)]
    pub(crate) connection: ConnectionArguments,

    /// Application to run against the temporary cluster; the faults repeat until it exits
    #[arg(last = true, conflicts_with = "plan")]
    pub(crate) command: Vec<OsString>,
}

impl Arguments {
    pub(crate) fn is_json(&self) -> bool {
        self.json || self.format.output == Output::Json
    }

    pub(crate) fn report_path(&self) -> PathBuf {
        let name = self.check.as_deref().unwrap_or(Path::new("chaos-report"));
        self.report
            .clone()
            .unwrap_or_else(|| name.with_extension("html"))
    }

    pub(crate) fn history_path(&self) -> PathBuf {
        self.check
            .clone()
            .unwrap_or_else(|| self.report_path().with_extension("jsonl"))
    }

    /// Rejects a report path that cannot be written or that would overwrite another file of the test.
    pub(crate) fn check_paths(&self) -> Result<(), Error> {
        let report = self.report_path();
        let resolve = |path: &Path| path.canonicalize().unwrap_or_else(|_| path.to_owned());
        let is_report = |path: &Path| resolve(path) == resolve(&report);
        let directory = report
            .parent()
            .filter(|parent| !parent.as_os_str().is_empty());
        let is_special = report.exists() && !report.is_file();
        let problem = if is_special || report.to_string_lossy().ends_with('/') {
            "must name a regular file, such as report.html"
        } else if directory.is_some_and(|directory| !directory.is_dir()) {
            "is in a directory that does not exist"
        } else if is_report(&self.history_path()) || self.plan.as_deref().is_some_and(is_report) {
            "would overwrite the history or the plan; use a name that ends in .html"
        } else {
            return Ok(());
        };
        Err(Error::Argument(format!(
            "--report {} {problem}",
            report.display()
        )))
    }
}
