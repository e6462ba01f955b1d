//! Admits a publish for the space that all of its copies will take.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_proto::queue::Publish;
use squorum_queue::copy_bytes;
use squorum_types::service::ServiceError;
use squorum_types::{QueueId, ShardId};

use super::DiskAdmission;

/// The size of the copies that this gateway has admitted for each shard, while their requests last.
pub(super) type Unreported = Arc<Mutex<BTreeMap<ShardId, u64>>>;

/// Counts the copies of a publish against their disks until it is dropped. By then they are stored,
/// or the leader of the topic's shard reports them.
#[derive(Debug)]
pub(crate) struct DiskReservation {
    unreported: Unreported,
    bytes: BTreeMap<ShardId, u64>,
}

impl Drop for DiskReservation {
    fn drop(&mut self) {
        let mut unreported = self.unreported.lock();
        for (shard, bytes) in &self.bytes {
            *unreported.entry(*shard).or_default() -= bytes;
        }
    }
}

impl DiskAdmission {
    /// Admits a command for `topic_shard`, or returns [`ServiceError::DiskFull`].
    pub(crate) fn admit_copies(
        &self,
        publish: &Publish,
        topic_shard: ShardId,
    ) -> Result<DiskReservation, ServiceError> {
        let allowances = self.allowances();
        let batches = publish
            .publications
            .iter()
            .flat_map(|it| &it.fan_out_batches);
        for recipient in batches.flat_map(|batch| &batch.recipients) {
            let queue = QueueId(recipient.partition.unwrap_or_default().queue);
            let mut disks = allowances.of(ShardId(recipient.shard as u16)).iter();
            disks.try_for_each(|disk| disk.check_headroom(queue, "a subscribed queue"))?;
        }
        let bytes = bytes_by_shard(publish, topic_shard);
        let mut by_disk = BTreeMap::new();
        for (shard, bytes) in &bytes {
            for disk in allowances.of(*shard) {
                // Start with the fullest disk, so that a rejection rarely takes from the others.
                let key = (disk.share_bytes(), disk.node());
                by_disk.entry(key).or_insert((disk, 0)).1 += bytes;
            }
        }
        (by_disk.into_values()).try_for_each(|(disk, bytes)| disk.admit_copies(bytes))?;
        let mut unreported = self.unreported.lock();
        for (shard, bytes) in &bytes {
            *unreported.entry(*shard).or_default() += bytes;
        }
        Ok(DiskReservation {
            unreported: Arc::clone(&self.unreported),
            bytes,
        })
    }
}

/// Returns the space that a publish takes on each shard: a copy for each recipient, and a row in
/// the outbox of `topic_shard` for each other shard that has recipients.
fn bytes_by_shard(publish: &Publish, topic_shard: ShardId) -> BTreeMap<ShardId, u64> {
    let mut bytes = BTreeMap::new();
    for batch in publish
        .publications
        .iter()
        .flat_map(|it| &it.fan_out_batches)
    {
        let targets = batch.recipients.iter().map(|it| ShardId(it.shard as u16));
        let others = BTreeSet::from_iter(targets.clone().filter(|it| *it != topic_shard));
        for shard in targets.chain(others.iter().map(|_| topic_shard)) {
            *bytes.entry(shard).or_default() += copy_bytes(batch);
        }
    }
    bytes
}

#[cfg(test)]
mod tests {
    use squorum_proto::queue::{FanOutBatch, Publication, Recipient};

    use super::*;

    #[test]
    fn a_publish_takes_space_for_its_copies_and_its_outbox_rows() {
        let recipients = [0, 1, 1, 1, 2].map(|shard| Recipient {
            shard,
            ..Recipient::default()
        });
        let batch = FanOutBatch {
            envelope: vec![0; 1_000].into(),
            recipients: recipients.into(),
            ..FanOutBatch::default()
        };
        let copy = copy_bytes(&batch);
        let publication = Publication {
            fan_out_batches: vec![batch],
            ..Publication::default()
        };
        let publish = Publish {
            publications: vec![publication; 2],
            ..Publish::default()
        };
        let expected = [(0, 6 * copy), (1, 6 * copy), (2, 2 * copy)];
        let expected = expected.map(|(shard, bytes)| (ShardId(shard), bytes));
        assert_eq!(bytes_by_shard(&publish, ShardId(0)), expected.into());
    }
}
