//! Randomized tests. Set `SQUORUM_SEED=n` to replay a single run, or `SQUORUM_LONG=1` to execute
//! many more runs.

use std::panic::{set_hook, take_hook};

use crate::drain::drain;
use crate::generator::{Profile, Step, generate};
use crate::run::{Checks, Run};
use crate::shrink::{Failure, attempt, shrink};
use crate::{seed, size};

const COMMANDS_PER_RUN: usize = 2_000;

/// The configuration for a series of randomized runs. It specifies which checks to perform and how
/// much work each command may do.
#[derive(Clone, Copy, Debug)]
struct Campaign {
    profile: fn(u64) -> Profile,
    checks: Checks,
    step_budget: usize,
    /// Maximum number of ticks that the final cleanup may take to remove all expired records and
    /// purged rows.
    ticks_to_sweep: usize,
}

const UNBOUNDED: Campaign = Campaign {
    profile: Profile::random,
    checks: Checks::ALL,
    step_budget: 1_000_000,
    ticks_to_sweep: 100,
};

/// A configuration with such a small step budget that commands constantly leave work unfinished.
///
/// The reference model does not simulate budgets, so we cannot compare against it. We only check
/// the history properties, the agreement between replicas, and the final state.
const TIGHT: Campaign = Campaign {
    profile: Profile::random,
    checks: Checks {
        reference: false,
        ..Checks::ALL
    },
    step_budget: 2,
    ticks_to_sweep: 20_000,
};

/// Executes `steps` and then drains every queue. `played` is incremented for each step that is
/// started.
fn play(
    profile: &Profile,
    campaign: Campaign,
    steps: &[Step],
    played: &mut usize,
) -> Result<(), String> {
    let mut checks = campaign.checks.chosen();
    // Skip the history check if the run includes transfers. The check only sees command outcomes,
    // and those don't say which messages were moved. Only the reference model can track moved
    // messages.
    checks.history &= !profile.transfers;
    let mut run = Run::new(profile.rules, checks, campaign.step_budget);
    for step in steps {
        *played += 1;
        run.play(step)?;
    }
    run.settle()?;
    if checks.history {
        drain(&mut run, campaign.ticks_to_sweep)?;
    }
    Ok(())
}

/// Runs the randomized test with `runs` different seeds, stopping at the first failure.
fn play_all(campaign: Campaign, runs: u64) {
    let seeds = match seed() {
        Some(seed) => seed..seed + 1,
        None => 1..1 + runs,
    };
    for seed in seeds {
        let profile = (campaign.profile)(seed);
        let steps = generate(seed, &profile, COMMANDS_PER_RUN);
        let play = |steps: &[Step], played: &mut usize| play(&profile, campaign, steps, played);
        if let Err(failure) = attempt(&steps, &play) {
            report(seed, campaign, failure);
        }
    }
}

/// Shrinks a failing run to as few steps as possible and panics with the result.
fn report(seed: u64, campaign: Campaign, failure: Failure) -> ! {
    let at = format!(
        "SQUORUM_SEED={seed} failed at step {}: {}",
        failure.steps, failure.what
    );
    if std::env::var_os("SQUORUM_NO_SHRINK").is_some() {
        panic!("{at}");
    }
    let profile = (campaign.profile)(seed);
    let mut steps = generate(seed, &profile, COMMANDS_PER_RUN);
    steps.truncate(failure.steps);
    let hook = take_hook();
    set_hook(Box::new(|_| {}));
    let play = |steps: &[Step], played: &mut usize| play(&profile, campaign, steps, played);
    let steps = shrink(steps, &play);
    let shrunk = attempt(&steps, &play);
    set_hook(hook);
    let steps: Vec<String> = steps.iter().map(|step| format!("{step:?}")).collect();
    panic!(
        "{at}\n\nshrunk to {} steps with {profile:?}:\n{}\n\n{}",
        steps.len(),
        steps.join("\n"),
        shrunk.err().map_or_else(
            || "(the failure no longer reproduces)".to_owned(),
            |failure| failure.what
        ),
    );
}

#[test]
fn shards_match_the_reference_model() {
    play_all(UNBOUNDED, size(50, 600) as u64);
}

#[test]
fn nothing_is_lost_with_a_small_step_budget() {
    play_all(TIGHT, size(5, 100) as u64);
}

#[test]
fn actions_on_selected_messages_match_the_reference_model() {
    let profile = Profile::with_actions;
    play_all(
        Campaign {
            profile,
            ..UNBOUNDED
        },
        size(30, 600) as u64,
    );
}

#[test]
fn actions_on_selected_messages_lose_nothing_with_a_small_step_budget() {
    let profile = Profile::with_actions;
    play_all(Campaign { profile, ..TIGHT }, size(5, 100) as u64);
}

#[test]
fn overtaking_matches_the_reference_model() {
    let profile = Profile::with_overtaking;
    play_all(
        Campaign {
            profile,
            ..UNBOUNDED
        },
        size(10, 600) as u64,
    );
}
