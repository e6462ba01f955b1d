use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use openraft::{Config, SnapshotPolicy};
use squorum_types::{GroupId, NodeId, TimeLimits};
use tokio::runtime::{Handle, RuntimeFlavor};

use crate::error::StartError;
use crate::sleep_watch::SleepWatch;
use crate::snapshot_repair::SnapshotRepair;

/// Configuration of a Raft group on one node. All members of a group must use the same timings.
#[derive(Debug, Clone)]
pub struct GroupOptions {
    pub group: GroupId,
    pub node: NodeId,
    /// Directory for the temporary files of incoming snapshots. It must be on the same file system
    /// as the state store, and does not have to exist yet.
    pub scratch: PathBuf,
    pub timings: Timings,
    /// Maximum number of pending proposals on this node. Further proposals are rejected.
    pub proposals_max: usize,
    /// Maximum size of a proposed entry, in bytes. This must be less than the log's own size limit.
    pub entry_bytes_max: usize,
    pub apply_on: ApplyOn,
    /// Number of bytes of log to keep after a checkpoint, so that a slightly lagging follower can
    /// catch up without a snapshot. A [`CheckpointMark`](crate::CheckpointMark) can override this
    /// setting.
    pub log_bytes_kept: u64,
    /// Invalidates the leader lease after the machine has been suspended. If `None`, the machine is
    /// assumed never to suspend.
    pub sleep: Option<SleepWatch>,
    pub repair: Option<Arc<dyn SnapshotRepair>>,
}

/// Selects the thread on which a group applies committed entries.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ApplyOn {
    /// Applies entries on a dedicated thread for each group, because the state store may block.
    OwnThread,
    /// Applies entries inline on the async task that delivers them. Simulations use this mode
    /// because they must not depend on thread scheduling.
    Caller,
}

impl ApplyOn {
    /// Runs the blocking function `work` on Tokio's blocking pool, or inline in [`ApplyOn::Caller`]
    /// mode.
    pub async fn run<T: Send + 'static>(self, work: impl FnOnce() -> T + Send + 'static) -> T {
        match self {
            ApplyOn::OwnThread => match tokio::task::spawn_blocking(work).await {
                Ok(result) => result,
                Err(error) => match error.try_into_panic() {
                    Ok(panic) => std::panic::resume_unwind(panic),
                    // The runtime is shutting down and will drop this task as well.
                    Err(_) => std::future::pending().await,
                },
            },
            ApplyOn::Caller => work(),
        }
    }

    /// Runs the blocking function `work` on the current thread. On a multi-threaded runtime, the
    /// worker's other tasks are moved to another thread first.
    pub(crate) fn run_in_place<T>(self, work: impl FnOnce() -> T) -> T {
        let flavor = Handle::try_current().map(|runtime| runtime.runtime_flavor());
        match (self, flavor) {
            (ApplyOn::OwnThread, Ok(RuntimeFlavor::MultiThread)) => {
                tokio::task::block_in_place(work)
            }
            _ => work(),
        }
    }
}

/// Timeouts that determine how quickly a group detects the failure of its leader.
///
/// After a leader fails, the group is unavailable for one lease period (`election_timeout_max_ms`)
/// plus one election timeout, plus the round trips and disk syncs of the election itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Timings {
    pub heartbeat_interval_ms: u64,
    pub election_timeout_min_ms: u64,
    /// Upper bound of the randomized election timeout. This is also the duration of the leader
    /// lease.
    pub election_timeout_max_ms: u64,
}

impl From<TimeLimits> for Timings {
    fn from(limits: TimeLimits) -> Timings {
        Timings {
            // A follower has one heartbeat in flight, so a long round trip spaces them out anyway.
            // A longer interval would only leave gaps in the lease.
            heartbeat_interval_ms: 50,
            election_timeout_min_ms: limits.election_timeout_min().as_millis() as u64,
            election_timeout_max_ms: limits.lease().as_millis() as u64,
        }
    }
}

impl Timings {
    /// Returns the time that a new leader's first message may need to reach the other members.
    pub(crate) fn grace(self) -> Duration {
        Duration::from_millis(self.election_timeout_max_ms / 2)
    }
}

impl Default for Timings {
    fn default() -> Timings {
        TimeLimits::DEFAULT.into()
    }
}

impl GroupOptions {
    pub fn new(group: GroupId, node: NodeId, scratch: PathBuf) -> GroupOptions {
        GroupOptions {
            group,
            node,
            scratch,
            timings: Timings::default(),
            proposals_max: 1024,
            entry_bytes_max: 8 << 20,
            apply_on: ApplyOn::OwnThread,
            log_bytes_kept: 0,
            sleep: None,
            repair: None,
        }
    }

    pub(crate) fn config(&self) -> Result<Config, StartError> {
        if self.timings.heartbeat_interval_ms >= self.timings.election_timeout_min_ms {
            let reason = "the heartbeat interval must be shorter than the election timeout";
            return Err(StartError::Options(reason.into()));
        }
        if self.group.0 == u32::MAX {
            return Err(StartError::Options(
                "the group ID must be less than u32::MAX".into(),
            ));
        }
        if !(1..=API_CHANNEL_SIZE as usize / 2).contains(&self.proposals_max) {
            let reason = format!(
                "proposals_max must be between 1 and {}",
                API_CHANNEL_SIZE / 2
            );
            return Err(StartError::Options(reason));
        }
        let timings = self.timings;
        let config = Config {
            cluster_name: format!("group {}", self.group.0),
            // Heartbeats are driven by `transport::ticker`, so that all groups on a node send them
            // together.
            enable_heartbeat: false,
            enable_tick: false,
            // Elections are driven by `group::elections` instead of openraft's timer.
            enable_elect: false,
            heartbeat_interval: timings.election_timeout_min_ms * 2 / 3,
            election_timeout_min: timings.election_timeout_min_ms,
            election_timeout_max: timings.election_timeout_max_ms,
            // Pre-vote prevents a partitioned node from deposing a leader that the other members
            // can still reach.
            enable_pre_vote: Some(true),
            // Don't let a former leader campaign as soon as it restarts, because that would bypass
            // the pre-vote and the checks in `group::elections`.
            enable_leader_restore: Some(false),
            // A shard's replica can be deleted and created again without this leader noticing, for
            // example while the leader is partitioned. Its log then starts from the beginning.
            allow_log_reversion: Some(self.group != GroupId::META),
            // A leader that has lost its quorum must pause its heartbeats, or it could prevent the
            // other members from ever holding an election. openraft can do this for us, but it
            // treats slow responses as a lost quorum, so it would trigger an election whenever a
            // disk stalls. We disable openraft's check and pause the heartbeats in our own ticker
            // instead.
            quorum_loss_probe_interval: None,
            // Let the checkpointer trigger snapshots, because it is the only component that knows
            // how much of the state has been flushed.
            snapshot_policy: SnapshotPolicy::Never,
            // Disable automatic purging too, because our log retention is measured in bytes rather
            // than entries.
            max_in_snapshot_log_to_keep: u64::MAX,
            // The default backoff is too slow, since it waits between 200 ms and 1 s after a single
            // failure.
            backoff: Some("10ms 20ms ...250ms".to_string()),
            // Don't wait for more proposals before processing a batch. Even a 1 ms delay reduces
            // throughput by two thirds.
            api_batch_linger_ms: Some(0),
            api_channel_size: Some(API_CHANNEL_SIZE),
            install_snapshot_timeout: SNAPSHOT_TIMEOUT_MS,
            ..Config::default()
        };
        config
            .validate()
            .map_err(|error| StartError::Options(error.to_string()))
    }
}

/// Capacity of the channel to the Raft core. Proposals may use at most half of it, so that other
/// messages can always be delivered.
const API_CHANNEL_SIZE: u64 = 4096;

/// Maximum time for transferring a complete snapshot to a peer, in milliseconds.
const SNAPSHOT_TIMEOUT_MS: u64 = 600_000;

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn inconsistent_timings_are_rejected() {
        let mut options = GroupOptions::new(GroupId(1), NodeId(1), PathBuf::new());
        assert!(options.config().is_ok());
        options.timings.heartbeat_interval_ms = 300;
        assert!(matches!(options.config(), Err(StartError::Options(_))));
    }
}
