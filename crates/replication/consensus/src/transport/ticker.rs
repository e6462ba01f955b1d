//! The ticker that triggers heartbeats for all groups on a node at the same time.
//!
//! openraft would run a separate timer for each group, waking the node and its peers once per group
//! and interval. Those wakeups would account for more than half of the CPU time of an idle cluster.
//! With a shared ticker, the heartbeats to each peer can be batched into one message (see
//! [`heartbeat`](super::heartbeat)).

use std::sync::{Arc, Weak};
use std::time::Duration;

use futures::FutureExt;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::{Instant as _, ServerState};
use squorum_types::{GroupId, NodeId};
use tokio::time::{Instant, MissedTickBehavior, interval};

use super::contacts::{Contacts, may_send};
use super::registry::{Registry, RunningGroup};

/// Triggers heartbeats every `period` until no groups are registered.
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
        let is_regular = tick.is_multiple_of(registry.intervals_per_heartbeat().into());
        for group in groups {
            if is_regular || is_lease_at_risk(&group) {
                trigger_heartbeat(&group, &registry.contacts, registry.heartbeat_grace(period));
            }
        }
    }
}

/// Returns `true` unless this node is the only voter or has a lease of which more than half remains.
fn is_lease_at_risk(group: &RunningGroup) -> bool {
    let metrics = group.raft.metrics();
    let metrics = metrics.borrow_watched();
    let mut voters = metrics
        .membership_config
        .get_joint_config()
        .iter()
        .flatten();
    let since = metrics.last_quorum_acked;
    voters.any(|voter| *voter != metrics.id)
        && since.is_none_or(|since| since.elapsed() > group.lease / 2)
}

fn trigger_heartbeat(group: &Arc<RunningGroup>, contacts: &Contacts, grace: Duration) {
    if leads_and_may_send(group, contacts, grace) {
        let trigger = group.raft.trigger();
        let heartbeat = tokio::task::unconstrained(trigger.heartbeat());
        // It is safe to ignore a failure here. If the Raft core's queue is full, the core is busy
        // replicating entries, and those messages serve as heartbeats. If the core has stopped, the
        // group is about to be unregistered anyway.
        let _ = heartbeat.now_or_never();
    }
}

fn leads_and_may_send(group: &RunningGroup, contacts: &Contacts, grace: Duration) -> bool {
    let metrics = group.raft.metrics();
    let metrics = metrics.borrow_watched();
    let leads = metrics.state == ServerState::Leader;
    let now = Instant::now();
    let Some(since) = group.leader_since(leads.then_some(metrics.current_term), now) else {
        return false;
    };
    if group.id == GroupId::META {
        let learners = metrics.membership_config.membership().non_write_voter_ids();
        group.learners.set(learners.map(NodeId));
    }
    let voters = metrics.membership_config.voter_ids();
    let others = voters.filter(|voter| *voter != metrics.id).map(NodeId);
    contacts
        .last_quorum_contact(others, since)
        .is_none_or(|contact| may_send(now.saturating_duration_since(contact + grace), group.lease))
}
