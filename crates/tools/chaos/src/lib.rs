//! `squorum chaos`, which injects faults into a cluster under load and checks what clients saw.
//!
//! ```text
//!   run ──► local cluster, or the commands of a plan
//!    │
//!    └────► workload ──► history ──► analysis ──► report
//! ```
//!
//! A run only records. The verdict and the report are pure functions of the history, so `--check`
//! can reproduce both from the history file.

mod analysis;
mod arguments;
mod child;
mod error;
mod history;
mod local;
mod plan;
mod private_file;
mod report;
mod run;
mod text;
mod workload;

use std::io::Write;
use std::process::ExitCode;

use squorum_client::output::{report_error, say};

use crate::analysis::{Analysis, Verdict};
pub use crate::arguments::Arguments;
pub use crate::child::SupervisorArguments;
use crate::error::Error;
use crate::history::History;
pub use crate::local::NodeArguments;

/// The exit code for an error that prevents a verdict. Clap uses the same code for usage errors.
const EXIT_ERROR: u8 = 2;

/// Runs the command and returns the exit code for the process.
pub fn run(arguments: &Arguments) -> ExitCode {
    ExitCode::from(match run_and_report(arguments) {
        Ok(Verdict::Passed) => 0,
        Ok(Verdict::Violated) => 1,
        Ok(Verdict::Inconclusive) => 3,
        Err(error) => {
            report_error(error);
            EXIT_ERROR
        }
    })
}

fn run_and_report(arguments: &Arguments) -> Result<Verdict, Error> {
    arguments.check_paths()?;
    let (mut history, directory) = match &arguments.check {
        Some(path) => (History::read(path)?, None),
        None => run::run(arguments).map(|(history, directory)| (history, Some(directory)))?,
    };
    if let Some(limit) = arguments.max_stall {
        history.run.max_stall = Some(limit.as_secs_f64());
    }
    let analysis = Analysis::new(&history);
    let verdict = analysis.verdict();
    let kept = directory
        .filter(|_| verdict != Verdict::Passed)
        .map(|directory| directory.keep());
    let files = report::Files {
        report: &arguments.report_path(),
        history: &arguments.history_path(),
        logs: kept.as_deref(),
    };
    let written = private_file::create(files.report)
        .and_then(|mut file| file.write_all(report::html(&analysis).as_bytes()));
    say(match arguments.is_json() {
        true => report::json(&analysis, &files),
        false => report::text(&analysis, &files),
    });
    written.map_err(Error::file("write", files.report))?;
    Ok(verdict)
}
