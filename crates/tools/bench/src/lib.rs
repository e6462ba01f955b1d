//! The `squorum bench` load generator, which works with any SQS endpoint that supports the AWS JSON
//! 1.0 protocol.
//!
//! The client is designed to use little CPU so that it does not become the bottleneck. It runs on
//! one thread and uses keep-alive connections, each with one request in flight. Request bodies are
//! built once and patched in place, and responses are scanned instead of parsed.
//!
//! Despite these optimizations, the results are representative of real clients. Every request is
//! signed as an AWS SDK would sign it. When sending at a fixed rate, the benchmark measures latency
//! from the time at which each request was scheduled. It also tracks every message to detect loss,
//! duplication and reordering.
//!
//! [`run`] implements the command, and [`measure`] returns the reports without printing them. The
//! producers and consumers of a run communicate through [`Shared`](run::Shared).

mod arguments;
mod backend;
mod backlog;
mod consumer;
mod cpu;
mod error;
mod in_flight;
mod interrupt;
mod ledger;
mod measurement;
mod message_window;
mod pacer;
mod padding;
mod producer;
mod progress;
mod report;
mod run;
mod sqs;
mod table;
mod tag;
mod tag_generator;
mod timeline;
mod workload;

use std::io::{self, ErrorKind, Write};
use std::process::ExitCode;

pub use squorum_load::Latency;

pub use crate::arguments::{Arguments, Mode};
pub use crate::backend::{Backend, Failure, Outcome, Peek, Receiver, Sender};
pub use crate::error::Error;
pub use crate::report::{EndpointReport, Report};
pub use crate::sqs::Sqs;
use crate::sqs::{Topic, WithoutTopic};
pub use crate::tag::Tag;
pub use crate::timeline::Timeline;
pub use crate::workload::Workload;

/// Runs the benchmark and prints the reports.
///
/// The exit code is 1 if a request failed or if a message was lost, duplicated, corrupted or
/// delivered out of order.
pub fn run(arguments: Arguments) -> Result<ExitCode, Error> {
    match arguments.fan_out {
        Some(_) if arguments.without_topic => run_on::<WithoutTopic>(arguments),
        Some(_) => run_on::<Topic>(arguments),
        None => run_on::<Sqs>(arguments),
    }
}

/// Like [`run`], but uses the backend `B`. This allows benchmarking systems that do not implement
/// the SQS API.
pub fn run_on<B: Backend>(arguments: Arguments) -> Result<ExitCode, Error> {
    let as_json = arguments.json;
    let reports = measure_on::<B>(arguments)?;
    let lines = if as_json {
        let lines = reports.iter().map(serde_json::to_string);
        lines.collect::<Result<_, _>>().map_err(Error::Json)?
    } else {
        vec![table::render(&reports)]
    };
    let text = lines.join("\n");
    match writeln!(io::stdout(), "{}", squorum_types::printable::lines(&text)) {
        // A broken pipe is not an error, because a reader such as `head` may exit early.
        Err(error) if error.kind() != ErrorKind::BrokenPipe => return Err(Error::Output(error)),
        _ => {}
    }
    let passed = reports.iter().all(Report::passed);
    Ok(ExitCode::from(u8::from(!passed)))
}

/// Runs the benchmark and returns one report for each combination of mode and batch size, in the
/// order given.
pub fn measure(arguments: Arguments) -> Result<Vec<Report>, Error> {
    match arguments.fan_out {
        Some(_) if arguments.without_topic => measure_on::<WithoutTopic>(arguments),
        Some(_) => measure_on::<Topic>(arguments),
        None => measure_on::<Sqs>(arguments),
    }
}

fn measure_on<B: Backend>(arguments: Arguments) -> Result<Vec<Report>, Error> {
    let workloads = arguments.workloads()?;
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(Error::Runtime)?;
    let mut reports = Vec::with_capacity(workloads.len());
    for workload in workloads {
        let report = tokio::task::LocalSet::new().block_on(&runtime, run::run::<B>(workload))?;
        let interrupted = report.interrupted;
        reports.push(report);
        if interrupted {
            break;
        }
    }
    Ok(reports)
}
