//! Who claims to be a member by a start that is not known here.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_peer::Incarnation;
use squorum_proto::cluster as proto;
use squorum_types::NodeId;
use tokio::sync::Notify;
use tokio::time::Instant;

use super::{Admission, IdentityConflict, Told};

/// A claimant that has not called for this long has given up.
const PATIENCE: Duration = Duration::from_secs(5);
/// At most this many claimants are remembered.
const COUNT_MAX: usize = 16;

/// Somebody who is not taken for a member.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RejectedPeer {
    pub node: NodeId,
    /// Where it says that it is reached.
    pub address: String,
    pub reason: String,
}

#[derive(Debug)]
struct IdentityClaim {
    address: String,
    /// The claimant's boot counter.
    count: u64,
    since: Instant,
    heard_at: Instant,
    /// When a later start of the member was first seen.
    superseded_at: Option<Instant>,
    /// Absent until somebody has looked.
    verdict: Option<Result<(), IdentityConflict>>,
}

/// Those that have called lately. A cheap handle.
#[derive(Clone, Debug, Default)]
pub struct Claims {
    claims: Arc<Mutex<BTreeMap<(NodeId, u64), IdentityClaim>>>,
    woken: Arc<Notify>,
}

impl Claims {
    /// Somebody calls as `node`. Answers what is known of the caller; if that is nothing, has the
    /// members asked at once.
    pub(super) fn hear(&self, node: NodeId, told: Told, address: String) -> Admission {
        let now = Instant::now();
        let mut claims = self.claims.lock();
        claims.retain(|_, claim| now.saturating_duration_since(claim.heard_at) < PATIENCE);
        let key = (node, told.start.number);
        if claims.len() >= COUNT_MAX && !claims.contains_key(&key) {
            return Admission::Undecided;
        }
        let claim = claims.entry(key).or_insert_with(|| IdentityClaim {
            address: String::new(),
            count: told.start.count,
            since: now,
            heard_at: now,
            superseded_at: None,
            verdict: None,
        });
        claim.address = address;
        claim.heard_at = now;
        match &claim.verdict {
            None => {
                self.wake();
                Admission::Undecided
            }
            Some(Ok(())) => {
                if told.takes_part {
                    self.wake();
                }
                Admission::Fine
            }
            Some(Err(reason)) => Admission::Rejected(reason.to_string()),
        }
    }

    /// Has the members asked at once.
    pub(super) fn wake(&self) {
        self.woken.notify_waiters();
    }

    /// Returns when somebody waits to be recognised.
    pub async fn woken(&self) {
        self.woken.notified().await;
    }

    /// Addresses of those who claim to be the member.
    pub fn addresses(&self, node: NodeId) -> Vec<String> {
        let claims = self.claims.lock();
        let claims = claims.iter().filter(|((of, _), _)| *of == node);
        claims.map(|(_, claim)| claim.address.clone()).collect()
    }

    /// Somebody has looked.
    pub(super) fn decide(
        &self,
        node: NodeId,
        start: Incarnation,
        verdict: &Result<(), IdentityConflict>,
    ) {
        if let Some(claim) = self.claims.lock().get_mut(&(node, start.number)) {
            claim.decide(node, verdict.clone());
        }
    }

    /// The member has answered at `address`, by this start, what it was asked at `asked_at`. Who claimed to
    /// be it before that is a copy: two processes never run on one data directory.
    ///
    /// A claimant with a lower boot counter may be the member's previous process. It is a copy only if it
    /// calls again after its successor has responded.
    pub fn runs(&self, node: NodeId, start: Incarnation, address: &str, asked_at: Instant) {
        let mut claims = self.claims.lock();
        for ((of, number), claim) in claims.iter_mut() {
            if *of == node && *number != start.number && claim.since < asked_at {
                if claim.count < start.count && !claim.outlives_successor() {
                    continue;
                }
                let address = address.to_owned();
                claim.decide(node, Err(IdentityConflict::Runs { address }));
            }
        }
    }

    /// In the order of their ids.
    pub fn rejected(&self) -> Vec<RejectedPeer> {
        let (claims, now) = (self.claims.lock(), Instant::now());
        let recent = claims
            .iter()
            .filter(|(_, claim)| now.saturating_duration_since(claim.heard_at) < PATIENCE);
        let rejected = recent.filter_map(|((node, _), claim)| {
            let reason = claim.verdict.as_ref()?.as_ref().err()?;
            Some(RejectedPeer {
                node: *node,
                address: claim.address.clone(),
                reason: reason.to_string(),
            })
        });
        rejected.collect()
    }
}

impl From<RejectedPeer> for proto::RejectedNode {
    fn from(rejected: RejectedPeer) -> Self {
        proto::RejectedNode {
            node: rejected.node.0,
            address: rejected.address,
            reason: rejected.reason,
        }
    }
}

impl From<proto::RejectedNode> for RejectedPeer {
    fn from(rejected: proto::RejectedNode) -> Self {
        RejectedPeer {
            node: NodeId(rejected.node),
            address: rejected.address,
            reason: rejected.reason,
        }
    }
}

impl IdentityClaim {
    /// Records that a later start of the member is running. Returns whether the claimant has called since
    /// that was first seen.
    fn outlives_successor(&mut self) -> bool {
        if self.superseded_at.is_none() {
            // It must be verified again if it is still alive.
            self.verdict.take_if(|verdict| verdict.is_ok());
        }
        self.heard_at > *self.superseded_at.get_or_insert_with(Instant::now)
    }

    /// Whoever was there beside the member stays a copy, whatever else is found out of it.
    fn decide(&mut self, node: NodeId, verdict: Result<(), IdentityConflict>) {
        if matches!(self.verdict, Some(Err(IdentityConflict::Runs { .. }))) {
            return;
        }
        let address = &self.address;
        match &verdict {
            Err(reason) if self.verdict.as_ref() != Some(&verdict) => {
                tracing::warn!(%node, address, %reason, "somebody who claims to be a member is refused");
            }
            _ => {}
        }
        self.verdict = Some(verdict);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_previous_process_is_a_copy_only_if_it_is_still_running() {
        let (claims, node) = (Claims::default(), NodeId(3));
        let start = |count| Incarnation {
            count,
            number: count,
        };
        let previous = Told {
            start: start(5),
            takes_part: true,
        };
        let successor_responds = async || {
            tokio::time::advance(Duration::from_millis(200)).await;
            claims.runs(node, start(6), "node3:9326", Instant::now());
        };
        claims.hear(node, previous, "node3:9326".to_owned());
        claims.decide(node, previous.start, &Ok(()));
        successor_responds().await;
        successor_responds().await;
        assert_eq!(claims.rejected(), []);
        let admission = claims.hear(node, previous, "copy:9326".to_owned());
        assert_eq!(admission, Admission::Undecided);
        successor_responds().await;
        assert_eq!(claims.rejected()[0].address, "copy:9326");
    }
}
