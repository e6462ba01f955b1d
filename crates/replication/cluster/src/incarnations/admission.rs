//! Tracks whether the other members have admitted this node's current incarnation.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use squorum_peer::Incarnation;
use squorum_types::NodeId;
use tokio::sync::watch;
use tokio::time::Instant;

/// Maximum time to wait for a member to verify this node's identity. A member that cannot connect
/// to this node never completes the check.
const PATIENCE: Duration = Duration::from_secs(15);
/// Maximum time to wait for a member's first response. The wait is short because one member may be
/// hung while the rest of the cluster needs this node.
const SILENCE_MAX: Duration = Duration::from_secs(2);
const PAUSE: Duration = Duration::from_millis(100);

/// A member's decision about the identity of a node that contacts it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Admission {
    Fine,
    /// The member has not verified the caller's identity yet.
    Undecided,
    /// The member has determined that the caller is a copy or an old backup, for the given reason.
    Rejected(String),
    /// The member accepted the connection but did not respond in time.
    Silent,
    /// The member could not be reached at its address.
    Absent,
}

/// The latest decision of each member, and the incarnation of the member that made the decision.
type Said = BTreeMap<NodeId, (Option<Incarnation>, Admission)>;

/// The decisions of the other members about this node's identity. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct Admissions {
    said: Arc<watch::Sender<Said>>,
    takes_part: Arc<AtomicBool>,
}

impl Admissions {
    pub fn hear(&self, member: NodeId, start: Option<Incarnation>, admission: Admission) {
        self.said.send_if_modified(|said| {
            // Only the process that rejected this node can withdraw the rejection. The rejection
            // remains in effect if that process becomes unreachable or a copy of it responds.
            let holds = |(by, former): &(Option<Incarnation>, Admission)| {
                matches!(former, Admission::Rejected(_)) && *by != start || *former == admission
            };
            if said.get(&member).is_some_and(holds) {
                return false;
            }
            if let Admission::Rejected(reason) = &admission {
                tracing::warn!(%member, reason, "a member rejected this node");
            }
            said.insert(member, (start, admission));
            true
        });
    }

    /// Returns `true` if `member` is still verifying this node's identity.
    pub fn is_undecided(&self, member: NodeId) -> bool {
        let said = self.said.borrow();
        matches!(said.get(&member), Some((_, Admission::Undecided)))
    }

    /// Returns a message with the rejecting member and its reason, if any member has rejected this
    /// node.
    pub fn rejection(&self) -> Option<String> {
        let said = self.said.borrow();
        said.iter().find_map(rejection)
    }

    /// Returns `true` if this node has passed the identity check and may vote, lead and serve
    /// requests.
    pub fn takes_part(&self) -> bool {
        self.takes_part.load(Ordering::Relaxed)
    }

    /// Waits until the reachable members have checked this node's identity and none of them rejects
    /// it. The reason for waiting is published to `progress`.
    ///
    /// Without this wait, copies of several members could find each other and form a second
    /// cluster.
    pub async fn settle(
        &self,
        others: &BTreeSet<NodeId>,
        progress: &watch::Sender<Option<String>>,
    ) {
        let (began, mut said) = (Instant::now(), self.said.subscribe());
        loop {
            let reason = waits_for(others, &said.borrow_and_update(), began.elapsed());
            progress
                .send_if_modified(|current| std::mem::replace(current, reason.clone()) != reason);
            if reason.is_none() {
                break;
            }
            let _ = tokio::time::timeout(PAUSE, said.changed()).await;
        }
        self.takes_part.store(true, Ordering::Relaxed);
    }
}

/// Returns the reason that a node must keep waiting after `waited` has elapsed, or `None` if the
/// node may participate.
fn waits_for(others: &BTreeSet<NodeId>, said: &Said, waited: Duration) -> Option<String> {
    let is_open = |member: &&NodeId| match said.get(member).map(|(_, admission)| admission) {
        Some(Admission::Undecided) => waited < PATIENCE,
        None | Some(Admission::Silent) => waited < SILENCE_MAX,
        Some(_) => false,
    };
    said.iter().find_map(rejection).or_else(|| {
        let member = others.iter().find(is_open)?;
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
    fn a_node_takes_part_once_nobody_refuses_it() {
        let others = BTreeSet::from([NodeId(2), NodeId(3)]);
        let waits = |second, third, waited| {
            let said = [(NodeId(2), second), (NodeId(3), third)];
            let said = said.into_iter();
            let said = said.filter_map(|(node, said)| Some((node, (None, said?))));
            waits_for(&others, &said.collect(), Duration::from_secs(waited)).unwrap_or_default()
        };
        let (fine, absent) = (Some(Admission::Fine), Some(Admission::Absent));
        assert_eq!(waits(fine.clone(), absent.clone(), 0), "");
        assert_eq!(waits(absent.clone(), absent, 0), "");
        let (silent, undecided) = (Some(Admission::Silent), Some(Admission::Undecided));
        for (open, seconds) in [(None, 2), (silent, 2), (undecided, 15)] {
            let looks = waits(fine.clone(), open.clone(), seconds - 1);
            assert!(looks.contains("3 to verify"), "{looks}");
            assert_eq!(waits(fine.clone(), open, seconds), "");
        }
        let rejected = Some(Admission::Rejected("a copy".to_owned()));
        assert!(waits(rejected, fine, 3_600).contains("2 rejected this node: a copy"));
    }

    #[test]
    fn who_has_refused_and_is_away_refuses_still() {
        let admissions = Admissions::default();
        let start = |number| Some(Incarnation { count: 1, number });
        let hear = |start, admission| {
            admissions.hear(NodeId(2), start, admission);
            admissions.said.borrow()[&NodeId(2)].1.clone()
        };
        let rejected = Admission::Rejected("a copy".to_owned());
        assert_eq!(hear(start(1), rejected.clone()), rejected);
        assert_eq!(hear(None, Admission::Absent), rejected);
        assert_eq!(hear(start(2), Admission::Fine), rejected);
        assert_eq!(hear(start(1), Admission::Fine), Admission::Fine);
    }
}
