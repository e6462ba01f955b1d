//! Tracks which of the messages that a shard has sent to other shards have arrived.

use std::collections::BTreeMap;

use squorum_proto::queue::TransferReference;
use squorum_types::ShardId;
use tokio::sync::watch;

/// Records how far a shard's transfers to each of the other shards have progressed. Cheap to clone.
///
/// On the leader, the outbox relay updates the progress directly. A follower updates it later, when
/// it applies the entry that removes the delivered transfers from the outbox.
#[derive(Clone, Debug, Default)]
pub(crate) struct Arrivals {
    below: watch::Sender<BTreeMap<u32, u64>>,
}

impl Arrivals {
    /// Records that the target shard has acknowledged every transfer with a number lower than
    /// `number`.
    pub(crate) fn record(&self, target: ShardId, number: u64) {
        self.below.send_if_modified(|below| {
            let known = below.entry(target.0.into()).or_default();
            std::mem::replace(known, number.max(*known)) < number
        });
    }

    /// Waits until all of the given transfers have arrived. This may never happen, so callers need
    /// a timeout.
    pub(crate) async fn wait_for(&self, transfers: &[TransferReference]) {
        let have_arrived = |below: &BTreeMap<u32, u64>| {
            transfers
                .iter()
                .all(|it| below.get(&it.target_shard) > Some(&it.number))
        };
        // This cannot fail, because `self` owns the sender.
        let _ = self.below.subscribe().wait_for(have_arrived).await;
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[test]
    fn waits_for_every_target_and_ignores_stale_updates() {
        let arrivals = Arrivals::default();
        let transfers = [1, 2].map(|target_shard| TransferReference {
            target_shard,
            number: 7,
        });
        let have_arrived = || arrivals.wait_for(&transfers).now_or_never().is_some();
        arrivals.record(ShardId(1), 8);
        assert!(!have_arrived());
        arrivals.record(ShardId(2), 7);
        assert!(!have_arrived());
        arrivals.record(ShardId(2), 8);
        arrivals.record(ShardId(1), 3);
        assert!(have_arrived());
    }
}
