//! `squorum bench`: a load test for any SQS endpoint that speaks AWS JSON 1.0.
//!
//! It is cheap, so that it measures the server: one thread, keep-alive connections with one call
//! outstanding each, bodies built once and patched in place, answers scanned and not parsed. It is
//! honest: every request is signed as an SDK does, latencies at a fixed rate count from the moment
//! a call was due, and every message is accounted for: sent, received, lost, doubled, out of order.
//!
//! [`run`] is the subcommand; [`measure`] gives the reports alone. One [`Shared`](run::Shared) per
//! run is what its producers and consumers have in common.

mod arguments;
mod backend;
mod backlog;
mod consumer;
mod cpu;
mod duration;
mod error;
mod interrupt;
mod lane;
mod latency;
mod ledger;
mod measurement;
mod message_window;
mod pacer;
mod producer;
mod progress;
mod report;
mod run;
mod schedule;
mod sqs;
mod table;
mod tag;
mod timeline;
mod workload;

use std::io::{self, ErrorKind, Write};
use std::process::ExitCode;

pub use crate::arguments::{Arguments, Mode};
pub use crate::backend::{Backend, Failure, Outcome, Receiver, Sender};
pub use crate::error::Error;
pub use crate::latency::Latency;
pub use crate::report::Report;
use crate::sqs::{Sqs, Topic, WithoutTopic};
pub use crate::tag::Tag;
pub use crate::timeline::Timeline;
pub use crate::workload::Workload;

/// Measures, prints, and says by the exit code whether every message was accounted for: 1 when a
/// message was lost, doubled, disordered or damaged, or when a call failed.
pub fn run(arguments: Arguments) -> Result<ExitCode, Error> {
    match arguments.fan_out {
        Some(_) if arguments.without_topic => run_on::<WithoutTopic>(arguments),
        Some(_) => run_on::<Topic>(arguments),
        None => run_on::<Sqs>(arguments),
    }
}

/// [`run`] on a system that does not speak SQS.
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
        // Whoever read it has seen enough.
        Err(error) if error.kind() != ErrorKind::BrokenPipe => return Err(Error::Output(error)),
        _ => {}
    }
    let passed = reports.iter().all(Report::passed);
    Ok(ExitCode::from(u8::from(!passed)))
}

/// One report for each mode and batch size, in the order given.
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
