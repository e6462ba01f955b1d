//! Tracks whether the other members have verified this node's identity since it started.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use squorum_peer::Incarnation;
use squorum_types::{NodeId, TimeLimits};
use tokio::sync::watch;
use tokio::time::Instant;

/// Maximum time to wait for a member to verify this node's identity. A member that cannot connect
/// to this node never completes the check.
const VERIFICATION_TIMEOUT: Duration = Duration::from_secs(15);
/// Maximum time to wait for a member's first response. We keep this short so that a hung member
/// cannot delay this node's startup for long. The rest of the cluster may need this node in the
/// meantime.
const FIRST_RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// A member's decision about the identity of a node that contacts it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Admission {
    Admitted,
    /// The member has not verified the caller's identity yet.
    Pending,
    /// The member has determined that the caller is a copy or an old backup, for the given reason.
    Rejected(String),
    /// The member accepted the connection but did not respond in time.
    TimedOut,
    /// The member could not be reached at its address.
    Unreachable,
}

/// Maps each member to its latest decision about this node. The member's incarnation is stored too,
/// to identify the process that made the decision.
type Decisions = BTreeMap<NodeId, (Option<Incarnation>, Admission)>;

/// The decisions of the other members about this node's identity. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct Admissions {
    decisions: Arc<watch::Sender<Decisions>>,
    is_participating: Arc<AtomicBool>,
    stop_message: Arc<OnceLock<String>>,
}

impl Admissions {
    pub fn record(&self, member: NodeId, incarnation: Option<Incarnation>, admission: Admission) {
        self.decisions.send_if_modified(|decisions| {
            // A rejection can only be withdrawn by the process that issued it. It remains in effect
            // if that process becomes unreachable, or if we get a different response from a copy of
            // that member.
            let is_unchanged = |(by, former): &(Option<Incarnation>, Admission)| {
                matches!(former, Admission::Rejected(_)) && *by != incarnation
                    || *former == admission
            };
            if decisions.get(&member).is_some_and(is_unchanged) {
                return false;
            }
            if let Admission::Rejected(reason) = &admission {
                tracing::warn!(%member, reason, "a member rejected this node");
            }
            decisions.insert(member, (incarnation, admission));
            true
        });
    }

    /// Returns `true` if `member` is still verifying this node's identity.
    pub fn is_pending(&self, member: NodeId) -> bool {
        let decisions = self.decisions.borrow();
        matches!(decisions.get(&member), Some((_, Admission::Pending)))
    }

    /// Prevents this node from starting to participate, and sets the message that explains why.
    pub(crate) fn stop(&self, message: String) {
        self.stop_message.get_or_init(|| message);
    }

    /// If this node has stopped or any member has rejected it, returns a message with the reason.
    pub fn rejection(&self) -> Option<String> {
        let stopped = self.stop_message.get().cloned();
        stopped.or_else(|| self.decisions.borrow().iter().find_map(rejection))
    }

    /// Returns `true` if this node has passed the identity check and may vote, lead and serve
    /// requests.
    pub fn is_participating(&self) -> bool {
        self.is_participating.load(Ordering::Relaxed)
    }

    /// Waits until every reachable member has checked this node's identity and none of them rejects
    /// the node. While waiting, this method publishes the reason for the delay to `progress`.
    ///
    /// If nodes skipped this wait, copies of several members could find each other and form a
    /// second cluster.
    pub async fn wait_for_admission(
        &self,
        others: &BTreeSet<NodeId>,
        limits: TimeLimits,
        progress: &watch::Sender<Option<String>>,
    ) {
        let (created_at, mut decisions) = (Instant::now(), self.decisions.subscribe());
        loop {
            // The timeouts suit the default round trip, so let time pass more slowly for a longer one.
            let waited = created_at.elapsed() * TimeLimits::DEFAULT.max_round_trip_ms()
                / limits.max_round_trip_ms();
            let reason = wait_reason(others, &decisions.borrow_and_update(), waited);
            let reason = self.stop_message.get().cloned().or(reason);
            progress
                .send_if_modified(|current| std::mem::replace(current, reason.clone()) != reason);
            if reason.is_none() {
                break;
            }
            let _ = tokio::time::timeout(POLL_INTERVAL, decisions.changed()).await;
        }
        self.is_participating.store(true, Ordering::Relaxed);
    }
}

/// Returns the reason that this node cannot participate in the cluster yet, or `None` if it can.
/// `waited` is the time that the node has spent waiting so far.
fn wait_reason(
    others: &BTreeSet<NodeId>,
    decisions: &Decisions,
    waited: Duration,
) -> Option<String> {
    let is_outstanding =
        |member: &&NodeId| match decisions.get(member).map(|(_, admission)| admission) {
            Some(Admission::Pending) => waited < VERIFICATION_TIMEOUT,
            None | Some(Admission::TimedOut) => waited < FIRST_RESPONSE_TIMEOUT,
            Some(_) => false,
        };
    decisions.iter().find_map(rejection).or_else(|| {
        let member = others.iter().find(is_outstanding)?;
        Some(format!(
            "waiting for node {member} to verify this node's identity"
        ))
    })
}

fn rejection(
    (member, (_, admission)): (&NodeId, &(Option<Incarnation>, Admission)),
) -> Option<String> {
    let Admission::Rejected(reason) = admission else {
        return None;
    };
    Some(format!(
        "node {member} rejected this node: {reason}; stop this node, keep its data \
         directory, and run `squorum status` on node {member} for advice"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_participates_once_no_member_rejects_it() {
        let others = BTreeSet::from([NodeId(2), NodeId(3)]);
        let wait_reason_after = |second, third, waited| {
            let decisions = [(NodeId(2), second), (NodeId(3), third)];
            let decisions = decisions.into_iter();
            let decisions =
                decisions.filter_map(|(node, decisions)| Some((node, (None, decisions?))));
            wait_reason(&others, &decisions.collect(), Duration::from_secs(waited))
                .unwrap_or_default()
        };
        let (admitted, unreachable) = (Some(Admission::Admitted), Some(Admission::Unreachable));
        assert_eq!(
            wait_reason_after(admitted.clone(), unreachable.clone(), 0),
            ""
        );
        assert_eq!(wait_reason_after(unreachable.clone(), unreachable, 0), "");
        let (timed_out, pending) = (Some(Admission::TimedOut), Some(Admission::Pending));
        for (open, seconds) in [(None, 2), (timed_out, 2), (pending, 15)] {
            let reason = wait_reason_after(admitted.clone(), open.clone(), seconds - 1);
            assert!(reason.contains("3 to verify"), "{reason}");
            assert_eq!(wait_reason_after(admitted.clone(), open, seconds), "");
        }
        let rejected = Some(Admission::Rejected("a copy".to_owned()));
        assert!(
            wait_reason_after(rejected, admitted, 3_600).contains("2 rejected this node: a copy")
        );
    }

    #[test]
    fn only_the_rejecting_process_can_withdraw_a_rejection() {
        let admissions = Admissions::default();
        let incarnation = |number| {
            Some(Incarnation {
                boot_count: 1,
                nonce: number,
            })
        };
        let record = |incarnation, admission| {
            admissions.record(NodeId(2), incarnation, admission);
            admissions.decisions.borrow()[&NodeId(2)].1.clone()
        };
        let rejected = Admission::Rejected("a copy".to_owned());
        assert_eq!(record(incarnation(1), rejected.clone()), rejected);
        assert_eq!(record(None, Admission::Unreachable), rejected);
        assert_eq!(record(incarnation(2), Admission::Admitted), rejected);
        assert_eq!(
            record(incarnation(1), Admission::Admitted),
            Admission::Admitted
        );
    }
}
