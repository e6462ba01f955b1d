//! The ticker that triggers heartbeats for all groups on a node at the same time.
//!
//! openraft would run a separate timer for each group, waking the node and its peers once per group
//! and interval. Those wakeups would account for more than half of the CPU time of an idle cluster.
//! With a shared ticker, the heartbeats to each peer can be batched into one message (see
//! [`heartbeat`](super::heartbeat)).

use std::sync::Weak;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::FutureExt;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::{Instant as _, ServerState};
use squorum_types::{GroupId, NodeId};
use tokio::time::{Instant, MissedTickBehavior, interval};

use super::contacts::Contacts;
use super::registry::{Registry, RunningGroup};
use super::tenure::{Sample, gives_up, may_send_heartbeats, usable_lease};

/// A leader sends a heartbeat at every second tick, and in between only to keep its lease, because
/// heartbeats account for most of the CPU time of an idle node.
pub(super) const TICKS_PER_HEARTBEAT: u32 = 2;

/// Returns the additional time for which a leader waits for its followers, so that a single late
/// response does not count as the loss of the quorum.
pub(super) fn heartbeat_grace(period: Duration) -> Duration {
    period * TICKS_PER_HEARTBEAT
}

/// Ticks every `period` until no groups are registered.
pub(super) async fn run(registry: Weak<Registry>, period: Duration) {
    let mut ticks = interval(period);
    // After a stall, a single heartbeat is enough. There is no need to catch up on missed ticks.
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    for tick in 0_u64.. {
        ticks.tick().await;
        let Some(registry) = registry.upgrade() else {
            return;
        };
        let Some(groups) = registry.ticker_groups() else {
            return;
        };
        let is_regular = tick.is_multiple_of(TICKS_PER_HEARTBEAT.into());
        for group in groups {
            if observe(&group, &registry, heartbeat_grace(period), is_regular) {
                trigger_heartbeat(&group);
            }
        }
    }
}

fn trigger_heartbeat(group: &RunningGroup) {
    let trigger = group.raft.trigger();
    let heartbeat = tokio::task::unconstrained(trigger.heartbeat());
    // It is safe to ignore a failure here. If the Raft core's queue is full, the core is busy
    // replicating entries, and those messages serve as heartbeats. If the core has stopped, the
    // group is about to be unregistered anyway.
    let _ = heartbeat.now_or_never();
}

/// Updates the tenure of `group`, and returns `true` if the group should send a heartbeat now.
fn observe(group: &RunningGroup, registry: &Registry, grace: Duration, is_regular: bool) -> bool {
    let metrics = group.raft.metrics();
    let metrics = metrics.borrow_watched();
    let term = (metrics.state == ServerState::Leader).then_some(metrics.current_term);
    if group.tenure.end_unless_in(term) {
        registry.lost_leaderships.fetch_add(1, Ordering::Relaxed);
    }
    let Some(term) = term else {
        return false;
    };
    if group.id == GroupId::META && is_regular {
        let learners = metrics.membership_config.membership().non_write_voter_ids();
        group.learners.set(learners.map(NodeId));
    }
    let voters = metrics.membership_config.voter_ids();
    let others = Vec::from_iter(voters.filter(|voter| *voter != metrics.id).map(NodeId));
    let lease_age = match others.is_empty() {
        true => Duration::ZERO,
        false => (metrics.last_quorum_acked).map_or(Duration::MAX, |since| since.elapsed()),
    };
    let sample = Sample {
        term,
        has_lease: lease_age < usable_lease(group.lease),
        applied_index: metrics.last_applied.map(|id| id.index()),
        last_log_index: metrics.last_log_index,
    };
    let now = Instant::now();
    let progress = group.tenure.record(sample, now);
    let last_contact = |contacts: &Contacts| {
        let contact = contacts.last_quorum_contact(others.iter().copied(), progress.since);
        contact.unwrap_or(now)
    };
    // A quorum that responds promptly can still withhold the lease because its disks are slow.
    // Another leader would have to wait for the same disks.
    let effective_at = last_contact(&registry.prompt_contacts).max(progress.leased_at);
    let is_paused = gives_up(now - effective_at, group.limits);
    group.tenure.set_paused(is_paused);
    let silent_for = now.saturating_duration_since(last_contact(&registry.contacts) + grace);
    (is_regular || lease_age > group.lease / 2)
        && !is_paused
        && may_send_heartbeats(silent_for, group.lease)
}
