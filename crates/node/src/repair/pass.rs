//! One pass of the scrubber over the write-ahead log and the state store.

use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use squorum_consensus::group_key_range;
use squorum_log::{Health, LogError, ScrubPosition};
use squorum_queue::StubRow;
use squorum_shares::PacedJob;
use squorum_store::{Scrubber, Store, StoreError};
use squorum_types::GroupId;
use tokio::time::{Instant, sleep};

use crate::operations::Gateway;

/// The rate is raised if a pass would otherwise take longer than this.
const PASS_SECONDS_MAX: u64 = 24 * 60 * 60;
/// Steps are short so that they delay neither requests nor the syncs of the log.
const STEPS_PER_SECOND: u64 = 128;
const STEP_BYTES_MAX: u64 = 2 << 20;
const POSITION_INTERVAL: Duration = Duration::from_secs(60);
/// Maximum time that a pass waits for damaged log segments to be discarded.
const DISCARD_TIMEOUT: Duration = Duration::from_secs(10);
const DISCARD_POLL_INTERVAL: Duration = Duration::from_millis(100);
/// A key that follows all rows.
const END: &[u8] = &[u8::MAX; 5];

#[derive(Debug, thiserror::Error)]
pub(super) enum PassError {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Log(#[from] LogError),
}

pub(super) struct Pass<'a> {
    gateway: &'a Gateway,
    /// The estimated size of everything that the pass reads.
    total_bytes: u64,
    read_bytes: u64,
    job: PacedJob,
    position_set_at: Instant,
    store_damage: Option<String>,
}

impl<'a> Pass<'a> {
    /// Reads everything once, starting at the key `position`, and repairs what it can. Returns the
    /// first damage that only a rebuild can repair.
    pub(super) async fn run(
        gateway: &'a Gateway,
        position: &Bytes,
    ) -> Result<Option<String>, PassError> {
        let (store, log) = (&gateway.node.store, &gateway.node.log);
        let total_bytes = store.stored_bytes() + log.health().retained_bytes;
        let mut pass = Pass {
            gateway,
            total_bytes,
            read_bytes: 0,
            job: (gateway.node.pacer).job(total_bytes / PASS_SECONDS_MAX..=u64::MAX),
            position_set_at: Instant::now(),
            store_damage: None,
        };
        let discarded = log.health().discarded_segments;
        let is_log_damaged = pass.scrub_log().await?;
        pass.flush().await?;
        let mut scrubber = store.scrubber();
        for range in ranges(gateway.node.shards.count(), position) {
            scrubber = pass.scrub_range(scrubber, range).await?;
        }
        gateway.node.apply_on.run(move || drop(scrubber)).await;
        // The pass has not seen the known stubs that have been deleted or moved in the meantime.
        gateway.repair(&gateway.node.damage.stubs()).await?;
        // Another node may give up its copies as soon as this pass counts as complete.
        pass.flush().await?;
        let deadline = Instant::now() + DISCARD_TIMEOUT;
        // The log's writer may not have counted a damaged segment yet.
        let is_pending = |it: Health| {
            it.damaged_segments > 0 || (is_log_damaged && it.discarded_segments == discarded)
        };
        while is_pending(log.health()) && Instant::now() < deadline {
            sleep(DISCARD_POLL_INTERVAL).await;
        }
        Ok(pass.store_damage)
    }

    /// Flushes the store, because its scrubber only reads files. The write buffer keeps a copy of
    /// the rows until the second flush, and that copy would hide their damage from a repair.
    async fn flush(&self) -> Result<(), StoreError> {
        for _ in 0..2 {
            match self.gateway.flush_store().await {
                // The files that exist can be verified anyway.
                Err(error) if error.is_no_space() || error.is_damage() => {}
                flushed => flushed?,
            }
        }
        Ok(())
    }

    /// Returns `true` if a segment is damaged.
    async fn scrub_log(&mut self) -> Result<bool, LogError> {
        let (mut next, mut is_damaged) = (Some(ScrubPosition::default()), false);
        while let Some(position) = next {
            let (log, bytes_max) = (self.gateway.node.log.clone(), self.step_bytes());
            let step = move || log.scrub(position, bytes_max);
            let scrubbed = self.gateway.node.apply_on.run(step).await?;
            next = scrubbed.next;
            is_damaged |= scrubbed.damaged_segment.is_some();
            self.pace(scrubbed.bytes).await;
        }
        Ok(is_damaged)
    }

    async fn scrub_range(
        &mut self,
        mut scrubber: Box<dyn Scrubber>,
        range: Range<Bytes>,
    ) -> Result<Box<dyn Scrubber>, StoreError> {
        let mut next = Some(range.start);
        while let Some(start) = next {
            if self.position_set_at.elapsed() >= POSITION_INTERVAL {
                self.position_set_at = Instant::now();
                self.gateway.node.damage.set_position(start.clone());
            }
            let (end, bytes_max) = (range.end.clone(), self.step_bytes());
            let step = move || {
                let mut stubs = Vec::new();
                let scrubbed = scrubber.step(&start[..]..&end[..], bytes_max, &mut |(key, row)| {
                    stubs.extend(StubRow::decode(key, row).map(|it| it.key().clone()));
                });
                (scrubber, scrubbed, stubs)
            };
            let (returned, scrubbed, mut stubs) = self.gateway.node.apply_on.run(step).await;
            let scrubbed = scrubbed?;
            (scrubber, next) = (returned, scrubbed.next);
            if let Some(damage) = scrubbed.damage.filter(|_| self.store_damage.is_none()) {
                tracing::error!(damage, "a scrub has found damage in the state store");
                self.gateway
                    .node
                    .damage
                    .set_store_damage(Some(damage.clone()));
                self.store_damage = Some(damage);
            }
            self.gateway
                .node
                .damage
                .count_repairs(scrubbed.rewritten_bodies);
            stubs.sort();
            stubs.dedup();
            self.gateway.repair(&stubs).await?;
            self.pace(scrubbed.bytes).await;
        }
        Ok(scrubber)
    }

    fn step_bytes(&self) -> u64 {
        (self.job.bytes_per_second() / STEPS_PER_SECOND).min(STEP_BYTES_MAX)
    }

    /// Reports the progress, and waits until the next step is due.
    async fn pace(&mut self, bytes: u64) {
        self.read_bytes += bytes;
        let percent = (self.read_bytes * 100 / self.total_bytes.max(1)).min(99);
        self.gateway.node.damage.advance_pass(bytes, percent as u32);
        self.job.pace(bytes).await;
    }
}

/// Divides all keys into ranges, of which the first starts at `position`. Damage ends the scrub of a
/// range, so no range spans two groups.
fn ranges(shard_count: u16, position: &Bytes) -> Vec<Range<Bytes>> {
    let groups = (0..=u32::from(shard_count)).map(GroupId);
    let mut bounds = Vec::from_iter(groups.map(|group| group_key_range(group).end));
    bounds.extend([Bytes::new(), position.clone(), Bytes::from_static(END)]);
    bounds.sort();
    bounds.dedup();
    let mut ranges = Vec::from_iter(bounds.windows(2).map(|it| it[0].clone()..it[1].clone()));
    let first = ranges.partition_point(|range| range.start < *position);
    ranges.rotate_left(first);
    ranges
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pass_starts_at_its_position_and_covers_every_key() {
        let position = Bytes::from_static(&[0, 0, 0, 1, 12]);
        let ranges = ranges(1, &position);
        let starts: [&[u8]; 4] = [&position, &[0, 0, 0, 2], &[], &[0, 0, 0, 1]];
        let ends: [&[u8]; 4] = [&[0, 0, 0, 2], END, &[0, 0, 0, 1], &position];
        assert!(ranges.iter().map(|it| &it.start[..]).eq(starts));
        assert!(ranges.iter().map(|it| &it.end[..]).eq(ends));
    }
}
