//! Deterministic simulation of a whole cluster. The real code runs in one process with simulated
//! time, network and disks.
//!
//! The seed determines everything: what the clients do, which faults occur and when, and how long
//! messages and syncs take. A seed produces the same run in every process, which the trace hash
//! verifies.
//!
//! ```text
//!  plan (derived from the seed) ──► world: machines, network, clocks
//!                                     │            │
//!                            scheduled faults      └─► nodes: real code on simulated I/O
//!                                                           ▲
//!                                    clients ───────────────┘ the same calls as a front end
//!                                       │
//!                                    history ──► oracle: reports violated guarantees
//! ```
//!
//! There are six layers. The `groups` layer tests consensus on its own ([`ledger`]), the `queues`
//! layer tests complete nodes ([`queues`]), the `backups` layer backs up one cluster and restores it
//! into another ([`backups`]), the `scale` layer tests clusters that have more nodes than replicas
//! ([`queues::scale`]), the `backlog` layer checks that no partition starves
//! ([`queues::scale::backlog`]), and the `partial` layer tests slow nodes and cut links
//! ([`queues::partial`]). `scripts/simulate` runs a campaign for each layer and prints statistics.
//! A campaign of 100 or more seeds fails if any type of fault was never injected.
//!
//! A failed run names the [`oracle::Rule`] that was violated. To investigate a failure:
//!
//! 1. Run `scripts/simulate --layer queues --seed 7 --trace` to print every event. Set `RUST_LOG`
//!    to see the logs of the nodes.
//! 2. Add the seed to `regressions` with a description of the bug.
//!
//! A passing simulation is meaningful only if it can detect bugs. To check this, `scripts/planted_bugs`
//! plants the bugs listed in `mutants.toml`. Each entry gives a fragment of the real code,
//! its faulty replacement, and the rule that must be reported. To add a bug, add an entry to that
//! file. If a bug goes undetected, then the workload, the fault injection or the oracle is too
//! weak. Fix the simulation instead of removing the entry.

pub mod assertions;
pub mod backups;
mod endpoint;
pub mod environment;
pub mod history;
pub mod ledger;
pub mod machine;
pub mod oracle;
pub mod queues;
mod replicas;
mod report;
pub mod threads;
mod trace;
pub mod world;

pub use self::report::Report;
pub use self::trace::Trace;
