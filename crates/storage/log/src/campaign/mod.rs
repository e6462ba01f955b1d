//! Randomized crash tests that run the log on the simulated disk and check it against a model.
//!
//! Each seed opens, uses and crashes one log several times. After each crash, the recovered log
//! must be a prefix of the submitted operations that includes every acknowledged operation. If
//! synced data was corrupted, the log must either fail to open or still contain every record that
//! the marker covers.
//!
//! Set `SQUORUM_SEEDS` to choose the number of seeds, `SQUORUM_LONG=1` to run twenty times as many
//! as the default, or `SQUORUM_SEED` to replay a single seed.

#![allow(clippy::unwrap_used)]

mod damage;
mod driver;
mod model;
mod oracle;
mod stats;
mod workload;

use std::panic::{AssertUnwindSafe, catch_unwind};

use driver::Driver;
use stats::Stats;

fn number(variable: &str) -> Option<u64> {
    std::env::var(variable)
        .ok()
        .map(|value| value.parse().expect("the variable should be a number"))
}

/// Runs the crash test for one seed. Invariant violations and panics are returned as errors.
fn run(seed: u64, corrupts_data: bool) -> Result<Stats, String> {
    let driver = || Driver::new(seed, corrupts_data).run();
    catch_unwind(AssertUnwindSafe(driver)).unwrap_or_else(|panic| {
        let text = panic.downcast_ref::<String>().cloned();
        let text = text.or_else(|| panic.downcast_ref::<&str>().map(|text| (*text).to_owned()));
        Err(format!("panicked: {}", text.unwrap_or_default()))
    })
}

/// Runs the seeds selected by the environment, or `default` seeds if none are selected. Panics at
/// the first failure.
fn run_seeds(default: u64, corrupts_data: bool) -> Stats {
    let default = if number("SQUORUM_LONG") == Some(1) {
        20 * default
    } else {
        default
    };
    let seeds = number("SQUORUM_SEEDS").unwrap_or(default);
    let range = number("SQUORUM_SEED").map_or(0..seeds, |seed| seed..seed + 1);
    let mut total = Stats::default();
    for seed in range {
        match run(seed, corrupts_data) {
            Ok(stats) => total.add(&stats),
            Err(violation) => panic!("SQUORUM_SEED={seed}: {violation}"),
        }
    }
    println!("{total:#?}");
    total
}

#[test]
fn nothing_synced_is_lost_unnoticed() {
    let total = run_seeds(500, true);
    if number("SQUORUM_SEEDS").is_none() && number("SQUORUM_SEED").is_none() {
        total.assert_all_nonzero();
    }
}

/// Runs the crash test without corrupting any data. This allows a stricter check, because the log
/// must then always open successfully.
#[test]
fn nothing_is_lost_on_an_undamaged_disk() {
    run_seeds(100, false);
}

#[test]
fn a_seed_replays_exactly() {
    for seed in 0..5 {
        assert_eq!(run(seed, true).unwrap(), run(seed, true).unwrap());
    }
}
