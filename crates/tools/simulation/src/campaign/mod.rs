//! Runs a campaign, which repeats one kind of simulation with many different seeds.

pub(crate) mod idle_traffic;
mod run;
mod seeds;

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;

use anyhow::{bail, ensure};

use self::run::{SeedResult, run};
pub(crate) use self::seeds::{Seeds, regressions};

/// Campaigns with at least this many seeds fail if any event counter stays at zero.
///
/// This catches gaps in coverage. If a type of fault is never injected, a passing campaign tells us
/// nothing about it.
const FULL_COVERAGE_SEEDS: usize = 100;

#[derive(Debug)]
pub(crate) struct Campaign {
    pub(crate) seeds: Vec<u64>,
    pub(crate) layer: &'static str,
    /// The number of nodes, if it is not left to the seed.
    pub(crate) nodes: Option<usize>,
    pub(crate) parallel: usize,
}

type Results = BTreeMap<u64, SeedResult>;

impl Campaign {
    /// Runs every seed, and then runs some of them a second time to check that the simulation is
    /// deterministic. `replays` limits how many are repeated.
    pub(crate) fn run(self, replays: usize) -> anyhow::Result<()> {
        let results = self.run_all(&self.seeds, |_| false)?;
        let failed: Vec<_> = results
            .iter()
            .filter(|(_, run_result)| !run_result.passed)
            .collect();
        for (seed, run_result) in &failed {
            println!("FAILED seed {seed}: {}", run_result.text.trim_end());
        }
        let totals = totals(&results);
        let simulated_ms = totals.get("simulated_ms").copied().unwrap_or(0);
        println!(
            "{} seeds of {}, {:.2} simulated hours, {} failed",
            results.len(),
            self.layer,
            simulated_ms as f64 / 3_600_000.0,
            failed.len()
        );
        println!("{}", describe(&totals));
        let differing = match replays {
            0 => 0,
            _ => self.replay(&results, replays)?,
        };
        ensure!(failed.is_empty(), "{} seeds failed", failed.len());
        ensure!(
            differing == 0,
            "{differing} seeds produced a different trace when replayed"
        );
        if results.len() >= FULL_COVERAGE_SEEDS {
            let mut never = totals.iter().filter(|(_, total)| **total == 0);
            if let Some((name, _)) = never.next() {
                bail!("{name} was 0 for every seed, so the campaign did not test it");
            }
        }
        Ok(())
    }

    /// Runs seeds until one of them violates `rule`. Fails if none does.
    pub(crate) fn expect(self, rule: &str) -> anyhow::Result<()> {
        let breaks = |run_result: &SeedResult| run_result.violation(rule).is_some();
        let results = self.run_all(&self.seeds, breaks)?;
        let mut found = results
            .iter()
            .filter_map(|(seed, run_result)| Some((seed, run_result.violation(rule)?)));
        if let Some((seed, violation)) = found.next() {
            println!("seed {seed} of {}: {violation}", results.len());
            return Ok(());
        }
        for (seed, run_result) in results.iter().filter(|(_, run_result)| !run_result.passed) {
            println!(
                "seed {seed} failed for a different reason: {}",
                run_result.text.trim_end()
            );
        }
        bail!(
            "none of the {} seeds violated the rule {rule}",
            results.len()
        )
    }

    /// Runs an evenly spaced selection of the seeds again, and returns how many of them produced a
    /// different trace the second time.
    fn replay(&self, results: &Results, replays: usize) -> anyhow::Result<usize> {
        let stride = results.len().div_ceil(replays);
        let seeds: Vec<u64> = results.keys().copied().step_by(stride).collect();
        let again = self.run_all(&seeds, |_| false)?;
        let mut differing = 0;
        for (seed, run_result) in &again {
            let hash = run_result.field("hash");
            if hash.is_none() || hash != results[seed].field("hash") {
                println!(
                    "seed {seed} produced a different trace when replayed: {}",
                    run_result.text.trim_end()
                );
                differing += 1;
            }
        }
        println!(
            "{} of {} seeds replayed identically",
            again.len() - differing,
            again.len()
        );
        Ok(differing)
    }

    /// Runs seeds in parallel. Stops early once `is_last` returns `true` for a result.
    fn run_all(
        &self,
        seeds: &[u64],
        is_last: impl Fn(&SeedResult) -> bool + Sync,
    ) -> anyhow::Result<Results> {
        let next = AtomicUsize::new(0);
        let is_over = AtomicBool::new(false);
        let results = Mutex::new(BTreeMap::new());
        let work = || -> anyhow::Result<()> {
            while !is_over.load(Ordering::Relaxed) {
                let position = next.fetch_add(1, Ordering::Relaxed);
                let Some(seed) = seeds.get(position) else {
                    return Ok(());
                };
                let run_result = run(self.layer, *seed, self.nodes)?;
                is_over.fetch_or(is_last(&run_result), Ordering::Relaxed);
                let mut results = results.lock().map_err(|_| anyhow::anyhow!("poisoned"))?;
                results.insert(*seed, run_result);
            }
            Ok(())
        };
        thread::scope(|scope| {
            let workers: Vec<_> = (0..self.parallel.max(1))
                .map(|_| scope.spawn(work))
                .collect();
            for worker in workers {
                match worker.join() {
                    Ok(result) => result?,
                    Err(_) => bail!("a campaign worker thread panicked"),
                }
            }
            anyhow::Ok(())
        })?;
        results
            .into_inner()
            .map_err(|_| anyhow::anyhow!("poisoned"))
    }
}

/// Sums each statistic over all seeds.
fn totals(results: &Results) -> BTreeMap<&str, u64> {
    let mut totals = BTreeMap::new();
    for (name, number) in results.values().flat_map(SeedResult::stats) {
        *totals.entry(name).or_default() += number;
    }
    totals
}

fn describe(totals: &BTreeMap<&str, u64>) -> String {
    let stats = totals.iter().filter(|(name, _)| **name != "simulated_ms");
    let stats = stats.map(|(name, total)| format!("{} {total}", name.replace('_', " ")));
    stats.collect::<Vec<_>>().join(", ")
}
