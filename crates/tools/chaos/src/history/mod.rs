//! Everything that a run observed, in memory and as a JSON Lines file.

mod call;
mod record;
mod recorder;

use std::fs::File;
use std::io::{BufRead, BufReader, Read};
use std::path::Path;

pub(crate) use self::call::{Action, Call, Failure, Message, Outcome, Queue};
pub(crate) use self::record::{Application, Crash, FORMAT, Fault, Record, Run, Status};
pub(crate) use self::recorder::Recorder;
use crate::error::Error;

const LINE_BYTES_MAX: u64 = 1 << 20;
/// The size at which a run stops injecting faults. The checker holds the whole history in memory.
const SIZE_MAX: usize = 10_000_000;

#[derive(Debug, Default)]
pub(crate) struct History {
    pub(crate) run: Run,
    /// The calls, in the order in which they ended.
    pub(crate) calls: Vec<Call>,
    pub(crate) statuses: Vec<Status>,
    pub(crate) faults: Vec<Fault>,
    pub(crate) crashes: Vec<Crash>,
    pub(crate) application: Option<Application>,
    pub(crate) problems: Vec<String>,
    pub(crate) is_drained: bool,
    /// The number of records plus the number of messages in them.
    size: usize,
}

impl History {
    pub(crate) fn read(path: &Path) -> Result<History, Error> {
        let invalid = |reason: String| Error::Format {
            kind: "history",
            path: path.to_owned(),
            reason,
        };
        let mut reader = BufReader::new(File::open(path).map_err(Error::file("read", path))?);
        let (mut history, mut line) = (History::default(), Vec::new());
        for number in 1.. {
            line.clear();
            let read = (&mut reader)
                .take(LINE_BYTES_MAX)
                .read_until(b'\n', &mut line);
            let length = read.map_err(Error::file("read", path))? as u64;
            if length == LINE_BYTES_MAX && !line.ends_with(b"\n") {
                return Err(invalid(format!("line {number} is longer than 1 MiB")));
            }
            let is_last = !line.ends_with(b"\n");
            let json = line.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&line);
            match (number, serde_json::from_slice(json)) {
                (1, Ok(Record::Run(run))) if run.format == FORMAT => history.run = run,
                (1, Ok(Record::Run(run))) => {
                    return Err(invalid(format!("format {} is not supported", run.format)));
                }
                (1, _) => {
                    return Err(invalid(
                        "expected the .jsonl file that a run saves next to its report, in UTF-8"
                            .to_owned(),
                    ));
                }
                (_, Ok(Record::Run(_))) => {
                    return Err(invalid(format!("a second run starts on line {number}")));
                }
                (_, Ok(record)) => history.add(record),
                // A run that was killed can leave an incomplete last line.
                (_, Err(error)) if is_last && error.is_eof() => break,
                (_, Err(_)) if line.trim_ascii().is_empty() => {}
                (_, Err(error)) => return Err(invalid(format!("record {number}: {error}"))),
            }
            if history.size > 2 * SIZE_MAX {
                return Err(invalid(
                    "the file is larger than any run can produce".to_owned(),
                ));
            }
        }
        history.calls.sort_by(|a, b| a.ended.total_cmp(&b.ended));
        Ok(history)
    }

    pub(crate) fn add(&mut self, record: Record) {
        self.size += 1;
        match record {
            Record::Run(run) => self.run = run,
            Record::Call(call) => {
                self.size += call.messages.len();
                self.calls.push(call);
            }
            Record::Status(status) => self.statuses.push(status),
            Record::Fault(fault) => self.faults.push(fault),
            Record::Crash(crash) => self.crashes.push(crash),
            Record::Application(application) => self.application = Some(application),
            Record::Problem(problem) => self.problems.push(problem),
            Record::Drained { .. } => self.is_drained = true,
        }
    }

    pub(crate) fn is_full(&self) -> bool {
        self.size >= SIZE_MAX
    }

    /// Returns the time at which the last call ended.
    pub(crate) fn end(&self) -> f64 {
        self.calls.last().map_or(0.0, |call| call.ended)
    }

    /// Returns the calls that ended between `from` and `to`.
    pub(crate) fn ended_between(&self, from: f64, to: f64) -> &[Call] {
        let calls = &self.calls[self.calls.partition_point(|call| call.ended < from)..];
        &calls[..calls.partition_point(|call| call.ended <= to)]
    }

    /// Returns the calls that both started and ended between `from` and `to`.
    pub(crate) fn within(&self, from: f64, to: f64) -> impl Iterator<Item = &Call> {
        self.ended_between(from, to)
            .iter()
            .filter(move |call| call.started >= from)
    }

    /// Returns the node that was most recently known to lead the FIFO queue at the given time.
    pub(crate) fn leader_at(&self, at: f64) -> Option<&str> {
        let earlier = &self.statuses[..self.statuses.partition_point(|status| status.at <= at)];
        earlier
            .iter()
            .rev()
            .find_map(|status| status.leader.as_deref())
    }
}
