//! Tracks processes that claim to be a cluster member and that this node has not admitted.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_meta::MEMBERS_MAX;
use squorum_peer::Incarnation;
use squorum_types::NodeId;
use tokio::sync::Notify;
use tokio::time::Instant;

use super::{Admission, Announcement, IdentityConflict};
use crate::report::RejectedPeer;

/// Time after which a claim expires if the claimant sends no further requests.
const CLAIM_EXPIRY: Duration = Duration::from_secs(5);
/// Maximum number of rejected processes to report.
const REJECTED_MAX: usize = 16;
/// Maximum number of claims to track. All members may restart at the same time.
const COUNT_MAX: usize = MEMBERS_MAX + REJECTED_MAX;

#[derive(Debug)]
struct IdentityClaim {
    address: String,
    /// The claimant's boot counter.
    count: u64,
    since: Instant,
    last_seen_at: Instant,
    /// The time at which we first saw a newer process running as the same member.
    superseded_at: Option<Instant>,
    /// The result of the identity check, or `None` while the check is pending.
    result: Option<Result<(), IdentityConflict>>,
}

/// The processes that have recently claimed to be a member but have not been admitted. Cheap to
/// clone.
#[derive(Clone, Debug, Default)]
pub struct Claims {
    claims: Arc<Mutex<BTreeMap<(NodeId, u64), IdentityClaim>>>,
    /// Wakes the gossip task.
    pub(super) notified: Arc<Notify>,
}

impl Claims {
    /// Records a request from a process that claims to be `node`, and returns our current decision
    /// about that process. If we have not verified it yet, this wakes the gossip task to do so.
    pub(super) fn record(
        &self,
        node: NodeId,
        announcement: Announcement,
        address: String,
    ) -> Admission {
        let now = Instant::now();
        let mut claims = self.claims.lock();
        claims.retain(|_, claim| now.saturating_duration_since(claim.last_seen_at) < CLAIM_EXPIRY);
        let key = (node, announcement.incarnation.nonce);
        if claims.len() >= COUNT_MAX && !claims.contains_key(&key) {
            return Admission::Pending;
        }
        let claim = claims.entry(key).or_insert_with(|| IdentityClaim {
            address: String::new(),
            count: announcement.incarnation.boot_count,
            since: now,
            last_seen_at: now,
            superseded_at: None,
            result: None,
        });
        claim.address = address;
        claim.last_seen_at = now;
        match &claim.result {
            None => {
                self.wake();
                Admission::Pending
            }
            Some(Ok(())) => {
                if announcement.is_participating {
                    self.wake();
                }
                Admission::Admitted
            }
            Some(Err(reason)) => Admission::Rejected(reason.to_string()),
        }
    }

    /// Wakes the gossip task so that it polls the members immediately.
    pub(super) fn wake(&self) {
        self.notified.notify_waiters();
    }

    /// Waits for a notification that the gossip task should poll the members now in order to
    /// complete an identity check.
    pub async fn notified(&self) {
        self.notified.notified().await;
    }

    /// Returns `true` if a process other than the `admitted` one has recently claimed to be `node`.
    pub(super) fn has_claim(&self, node: NodeId, admitted: Option<Incarnation>) -> bool {
        let claims = self.claims.lock();
        let mut claims = claims.range((node, 0)..=(node, u64::MAX));
        claims.any(|((_, nonce), claim)| {
            admitted.is_none_or(|admitted| admitted.nonce != *nonce)
                && claim.last_seen_at.elapsed() < CLAIM_EXPIRY
        })
    }

    /// Returns the addresses of all processes that claim to be `node`.
    pub fn addresses(&self, node: NodeId) -> Vec<String> {
        let claims = self.claims.lock();
        let claims = claims
            .iter()
            .filter(|((claimed_node, _), _)| *claimed_node == node);
        claims.map(|(_, claim)| claim.address.clone()).collect()
    }

    /// Records the result of an identity check.
    pub(super) fn decide(
        &self,
        node: NodeId,
        incarnation: Incarnation,
        result: &Result<(), IdentityConflict>,
    ) {
        if let Some(claim) = self.claims.lock().get_mut(&(node, incarnation.nonce)) {
            claim.decide(node, result.clone());
        }
    }

    /// Records that the member `node` is running at `address`, and rejects other processes that
    /// claim to be that member.
    ///
    /// `requested_at` is the time at which we sent the request that the member responded to. If
    /// another process claimed to be the member before that time, it must have been started from a
    /// copy of the data directory, because two processes never run on the same directory.
    ///
    /// There is one exception. A claimant with a lower boot counter may simply be the process that
    /// the member was running before it restarted. We only treat such a claimant as a copy if it
    /// sends another request after the newer process has responded.
    pub fn record_running(
        &self,
        node: NodeId,
        incarnation: Incarnation,
        address: &str,
        requested_at: Instant,
    ) {
        let mut claims = self.claims.lock();
        for ((claimed_node, number), claim) in claims.iter_mut() {
            if *claimed_node == node && *number != incarnation.nonce && claim.since < requested_at {
                if claim.count < incarnation.boot_count && !claim.outlives_successor() {
                    continue;
                }
                let address = address.to_owned();
                claim.decide(node, Err(IdentityConflict::OriginalRunning { address }));
            }
        }
    }

    /// Returns the rejected processes that have contacted this node recently, ordered by node ID.
    pub fn rejected(&self) -> Vec<RejectedPeer> {
        let (claims, now) = (self.claims.lock(), Instant::now());
        let recent = claims
            .iter()
            .filter(|(_, claim)| now.saturating_duration_since(claim.last_seen_at) < CLAIM_EXPIRY);
        let rejected = recent.filter_map(|((node, _), claim)| {
            let reason = claim.result.as_ref()?.as_ref().err()?;
            Some(RejectedPeer {
                node: *node,
                address: claim.address.clone(),
                reason: reason.to_string(),
                has_history_conflict: matches!(reason, IdentityConflict::Forked { .. }),
            })
        });
        rejected.take(REJECTED_MAX).collect()
    }
}

impl IdentityClaim {
    /// Records that a newer process is running under the same node ID as this claimant. Returns
    /// `true` if the claimant has sent a request since we first saw the newer process, which means
    /// that both processes were running at the same time.
    fn outlives_successor(&mut self) -> bool {
        if self.superseded_at.is_none() {
            // Discard an earlier approval so that the claimant is verified again if it is still
            // running.
            self.result.take_if(|result| result.is_ok());
        }
        self.last_seen_at > *self.superseded_at.get_or_insert_with(Instant::now)
    }

    /// Stores the result of an identity check. If the claimant was ever seen running at the same
    /// time as the real member, it stays rejected and the new result is ignored.
    fn decide(&mut self, node: NodeId, result: Result<(), IdentityConflict>) {
        if matches!(
            self.result,
            Some(Err(IdentityConflict::OriginalRunning { .. }))
        ) {
            return;
        }
        let address = &self.address;
        match &result {
            Err(reason) if self.result.as_ref() != Some(&result) => {
                tracing::warn!(%node, address, %reason, "rejected a node that claims to be a member");
            }
            _ => {}
        }
        self.result = Some(result);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_previous_process_is_a_copy_only_if_it_is_still_running() {
        let (claims, node) = (Claims::default(), NodeId(3));
        let incarnation = |count| Incarnation {
            boot_count: count,
            nonce: count,
        };
        let previous = Announcement {
            incarnation: incarnation(5),
            is_participating: true,
        };
        let successor_responds = async || {
            tokio::time::advance(Duration::from_millis(200)).await;
            claims.record_running(node, incarnation(6), "node3:9326", Instant::now());
        };
        claims.record(node, previous, "node3:9326".to_owned());
        claims.decide(node, previous.incarnation, &Ok(()));
        successor_responds().await;
        successor_responds().await;
        assert_eq!(claims.rejected(), []);
        let admission = claims.record(node, previous, "copy:9326".to_owned());
        assert_eq!(admission, Admission::Pending);
        successor_responds().await;
        assert_eq!(claims.rejected()[0].address, "copy:9326");
    }
}
