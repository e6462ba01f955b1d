//! Tests the benchmark against a fake server that loses, duplicates and reorders messages and
//! stalls requests.

#![allow(clippy::unwrap_used)]

mod accounts;
mod fake;
mod faults;
mod pace;
mod retries;
mod signatures;

use clap::Parser;
use squorum_bench::{Arguments, Error, Report};

use crate::fake::Fake;

#[derive(Debug, Parser)]
struct Cli {
    #[command(flatten)]
    arguments: Arguments,
    #[arg(long)]
    endpoint: Vec<String>,
}

fn arguments(line: &str) -> Arguments {
    let words = std::iter::once("bench").chain(line.split_ascii_whitespace());
    let mut cli = Cli::parse_from(words);
    cli.arguments.endpoints = cli.endpoint;
    cli.arguments
}

/// Runs `squorum bench` against the fake server with the arguments in `line`.
fn try_bench(fake: &Fake, line: &str) -> Result<Vec<Report>, Error> {
    let mut arguments = arguments(&format!("{line} --json"));
    arguments.endpoints.push(fake.endpoint());
    squorum_bench::measure(arguments)
}

fn bench(fake: &Fake, line: &str) -> Report {
    try_bench(fake, line).unwrap().pop().unwrap()
}
