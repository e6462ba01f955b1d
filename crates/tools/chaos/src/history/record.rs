//! The lines of a history file. All times are in seconds since the start of the run, and come from
//! one monotonic clock.

use serde::{Deserialize, Serialize};

use super::Call;

pub(crate) const FORMAT: u32 = 1;

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Record {
    /// The first line.
    Run(Run),
    Call(Call),
    Status(Status),
    Fault(Fault),
    Crash(Crash),
    Application(Application),
    /// A reason why the run could not be completed as planned.
    Problem(String),
    /// The counters of every queue stayed at zero for a full visibility timeout.
    Drained {
        at: f64,
    },
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Run {
    pub(crate) format: u32,
    pub(crate) version: String,
    pub(crate) date: String,
    pub(crate) machine: String,
    /// The seed of the built-in faults, or `None` if the run tested an existing cluster.
    pub(crate) seed: Option<u64>,
    pub(crate) endpoints: usize,
    pub(crate) rate: u32,
    pub(crate) visibility_timeout: f64,
    pub(crate) max_stall: Option<f64>,
}

/// The state of the cluster according to its admin ports. It is recorded whenever it changes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Status {
    pub(crate) at: f64,
    /// The name of the node that leads the FIFO queue.
    pub(crate) leader: Option<String>,
    pub(crate) problems: Vec<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Fault {
    pub(crate) name: String,
    /// A description of the affected nodes, if they are known.
    pub(crate) target: Option<String>,
    /// Whether a majority of the nodes stays available, so that the cluster must make progress.
    pub(crate) majority: bool,
    /// The endpoints that must each keep serving. Only a built-in fault knows them.
    #[serde(default)]
    pub(crate) bystanders: Vec<String>,
    pub(crate) started: f64,
    /// The time from which the fault was fully in effect.
    pub(crate) injected: f64,
    /// The time at which healing began.
    pub(crate) ended: f64,
    pub(crate) recovered: Option<f64>,
    /// Whether the fault was cut short or could not be injected.
    pub(crate) aborted: bool,
}

/// A node that exited although no fault told it to, or that failed to shut down cleanly.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Crash {
    pub(crate) at: f64,
    pub(crate) node: String,
    pub(crate) status: String,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Application {
    /// The exit code, or `None` if the run ended first.
    pub(crate) exit_code: Option<i32>,
    pub(crate) connections: usize,
    pub(crate) lost_responses: usize,
}
