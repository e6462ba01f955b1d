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
//! Each *layer* tests one concern:
//!
//! - `groups`: consensus on its own ([`ledger`])
//! - `queues`: complete nodes ([`queues`])
//! - `backups`: a backup of one cluster and its restore into another ([`backups`])
//! - `scale`: clusters that have more nodes than replicas ([`queues::scale`])
//! - `backlog`: no partition starves ([`queues::scale::backlog`])
//! - `partial`: slow nodes and cut links ([`queues::partial`])
//! - `damage`: damaged bodies, logs and tables ([`queues::damage`])
//! - `distance`: the round trips that a request takes ([`queues::distance`])
//! - `controls`: the limits, pauses and retry delays of a queue ([`queues::controls`])
//! - `schedules`: every run of a schedule is enqueued exactly once ([`schedules`])
//! - `conversion`: a cluster of an earlier release gets its level and its factor ([`queues::conversion`])
//!
//! `scripts/simulate` runs a campaign for each layer and prints statistics.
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
mod client;
mod endpoint;
pub mod environment;
pub mod history;
pub mod ledger;
pub mod machine;
mod members;
mod names;
mod node;
pub mod oracle;
pub mod queues;
mod replicas;
mod report;
mod rule;
mod runner;
pub mod schedules;
pub mod threads;
mod trace;
pub mod world;

pub use self::report::Report;
pub use self::trace::Trace;
