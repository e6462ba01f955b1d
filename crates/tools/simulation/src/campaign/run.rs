//! Runs one seed in a child process, so that static state cannot leak from one run to the next.

use std::collections::VecDeque;
use std::io::{BufRead, BufReader, Read};
use std::process::{Command, Stdio};
use std::thread;
use std::time::Duration;

/// How long one simulation may run, in real time, before we assume that it has hung.
const SEED_SECONDS_MAX: u64 = 1_800;
/// Number of trailing log lines to show if the process exits without a report.
const LINES_KEPT: usize = 8;
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The result of running one seed in a child process.
#[derive(Clone, Debug)]
pub(super) struct SeedResult {
    pub(super) passed: bool,
    /// The report that the process printed, or an explanation of why there is no report.
    pub(super) text: String,
}

impl SeedResult {
    /// Returns the value of a `name=value` field in the report.
    pub(super) fn field(&self, name: &str) -> Option<&str> {
        let mut fields = self.fields();
        fields.find_map(|(found, value)| (found == name).then_some(value))
    }

    /// Returns the numeric statistics in the report, excluding the number of violations.
    pub(super) fn stats(&self) -> impl Iterator<Item = (&str, u64)> {
        let reserved = ["seed", "hash", "violations"];
        let stats = self
            .fields()
            .filter(move |(name, _)| !reserved.contains(name));
        stats.filter_map(|(name, value)| Some((name, value.parse().ok()?)))
    }

    /// Returns the first violation of `rule` in the report, if any.
    pub(super) fn violation(&self, rule: &str) -> Option<&str> {
        let mut lines = self.text.lines().skip(1).map(str::trim_start);
        lines.find(|line| line.split_once(": ").is_some_and(|(name, _)| name == rule))
    }

    fn fields(&self) -> impl Iterator<Item = (&str, &str)> {
        let report = self.text.lines().next().unwrap_or_default();
        report
            .split_whitespace()
            .filter_map(|word| word.split_once('='))
    }
}

pub(super) fn run(layer: &str, seed: u64, nodes: Option<usize>) -> anyhow::Result<SeedResult> {
    let mut child = Command::new(std::env::current_exe()?)
        .args(["--layer", layer, "--seed", &seed.to_string()])
        .args(nodes.map(|nodes| format!("--nodes={nodes}")))
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()?;
    // Read stderr on a separate thread, because the child would block if its logs filled the pipe.
    // There is no such risk for stdout, since the report is much smaller than the pipe's buffer.
    let stderr = child.stderr.take();
    let log = thread::spawn(move || stderr.map(last_lines).unwrap_or_default());
    for _ in 0..SEED_SECONDS_MAX * 1_000 / POLL_INTERVAL.as_millis() as u64 {
        if child.try_wait()?.is_some() {
            let output = child.wait_with_output()?;
            let mut text = String::from_utf8_lossy(&output.stdout).into_owned();
            if text.is_empty() {
                text = log.join().unwrap_or_default();
            }
            return Ok(SeedResult {
                passed: output.status.success(),
                text,
            });
        }
        thread::sleep(POLL_INTERVAL);
    }
    child.kill()?;
    child.wait()?;
    Ok(SeedResult {
        passed: false,
        text: format!("timed out after {SEED_SECONDS_MAX} s"),
    })
}

/// Reads to the end of the stream and returns the last `LINES_KEPT` lines.
fn last_lines(from: impl Read) -> String {
    let mut last = VecDeque::new();
    for line in BufReader::new(from).split(b'\n').map_while(Result::ok) {
        if last.len() == LINES_KEPT {
            last.pop_front();
        }
        last.push_back(String::from_utf8_lossy(&line).into_owned());
    }
    Vec::from(last).join("\n")
}
