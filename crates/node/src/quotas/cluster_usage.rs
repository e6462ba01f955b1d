//! Estimates the bytes that each account stores, on a node that lacks some shards.
//!
//! The estimate is the last reading of every shard plus what this node has sent since. It therefore
//! lags behind only by the other nodes' recent sends and by recent deletions.

use std::collections::BTreeMap;
use std::time::Duration;

use squorum_types::{AccountId, ShardId};
use tokio::time::Instant;

use super::ledger::add;

pub(super) type Readings = BTreeMap<ShardId, Vec<(AccountId, u64)>>;

#[derive(Debug, Default)]
pub struct ClusterUsage {
    readings: Readings,
    /// The sums of `readings`.
    pub(super) totals: BTreeMap<AccountId, u64>,
    refreshed_at: Option<Instant>,
    /// The sends that completed before the refresh in progress began, and which it will include.
    sent_earlier: BTreeMap<AccountId, i64>,
    sent: BTreeMap<AccountId, i64>,
}

impl ClusterUsage {
    pub fn age(&self) -> Duration {
        self.refreshed_at.map_or(Duration::MAX, |at| at.elapsed())
    }

    pub(super) fn bytes_of(&self, account: &AccountId) -> u64 {
        let sent = [&self.sent_earlier, &self.sent].map(|sent| sent.get(account));
        let sent = sent.into_iter().flatten().map(|bytes| bytes.unsigned_abs());
        sent.fold(
            self.totals.get(account).copied().unwrap_or(0),
            u64::saturating_add,
        )
    }

    pub(super) fn record_send(&mut self, account: &AccountId, bytes: i64) {
        add(&mut self.sent, account, bytes);
    }

    pub fn begin_refresh(&mut self) {
        for (account, bytes) in std::mem::take(&mut self.sent) {
            add(&mut self.sent_earlier, &account, bytes);
        }
    }

    /// Stores new readings. A shard that did not respond keeps its previous reading.
    pub fn finish_refresh(&mut self, readings: Readings) {
        self.readings.extend(readings);
        self.totals.clear();
        for (account, bytes) in self.readings.values().flatten() {
            let total = self.totals.entry(account.clone()).or_default();
            *total = total.saturating_add(*bytes);
        }
        self.sent_earlier.clear();
        self.refreshed_at = Some(Instant::now());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn readings(shards: &[(u16, u64)]) -> Readings {
        let reading = |&(shard, bytes)| (ShardId(shard), vec![(AccountId::default(), bytes)]);
        shards.iter().map(reading).collect()
    }

    #[test]
    fn a_send_counts_until_a_refresh_that_began_after_it_has_finished() {
        let (mut usage, account) = (ClusterUsage::default(), &AccountId::default());
        usage.record_send(account, 10);
        usage.begin_refresh();
        usage.record_send(account, 3);
        assert_eq!(usage.bytes_of(account), 13);
        usage.finish_refresh(readings(&[(0, 10), (1, 100)]));
        assert_eq!(usage.bytes_of(account), 113);
    }

    #[test]
    fn a_silent_shard_keeps_its_last_reading() {
        let mut usage = ClusterUsage::default();
        usage.finish_refresh(readings(&[(0, 10), (1, 100)]));
        usage.finish_refresh(readings(&[(0, 1)]));
        assert_eq!(usage.bytes_of(&AccountId::default()), 101);
    }
}
