use squorum_proto::{MalformedError, meta as proto};
use squorum_store::{StoreError, View};
use squorum_types::QueueId;
use squorum_types::limits::PURGE_INTERVAL_MS;

use super::context::Context;
use crate::request_id::RequestId;
use crate::{Cluster, WorkKind};

/// Deletes all messages in a queue by scheduling a purge on each of its shards.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Purge {
    pub queue: QueueId,
    pub request_id: RequestId,
    /// Whether to skip the 60 s wait that is normally required between two purges.
    pub allows_recent_purge: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PurgeOutcome {
    /// The purge was started, either by this command or by an earlier proposal of the same command.
    Purging { purge_id: u64 },
    /// The queue was already purged less than 60 s ago.
    InProgress,
    /// The queue does not exist or has been deleted.
    NoSuchQueue,
}

impl From<&Purge> for proto::Purge {
    fn from(purge: &Purge) -> Self {
        proto::Purge {
            queue: purge.queue.0,
            request_id: purge.request_id.encode(),
            allows_recent_purge: purge.allows_recent_purge,
        }
    }
}

impl Purge {
    pub(super) fn decode(purge: &proto::Purge) -> Result<Purge, MalformedError> {
        Ok(Purge {
            queue: QueueId(purge.queue),
            request_id: RequestId::decode(&purge.request_id)?,
            allows_recent_purge: purge.allows_recent_purge,
        })
    }

    pub(super) fn apply<V: View>(
        self,
        context: &mut Context<'_, V>,
        cluster: &Cluster,
    ) -> Result<PurgeOutcome, StoreError> {
        let Some(mut record) = context.live_queue(self.queue)? else {
            return Ok(PurgeOutcome::NoSuchQueue);
        };
        if record.purged_by != Some(self.request_id) {
            let clock = context.state.clock;
            let is_recent = clock.ms_since(record.purged_at) < PURGE_INTERVAL_MS;
            if record.purged_by.is_some() && is_recent && !self.allows_recent_purge {
                return Ok(PurgeOutcome::InProgress);
            }
            record.purge_id += 1;
            record.purged_at = clock;
            record.purged_by = Some(self.request_id);
            context.put_queue(&record);
            context.add_work(cluster, &record, WorkKind::Purge, record.purge_id);
        }
        let purge_id = record.purge_id;
        Ok(PurgeOutcome::Purging { purge_id })
    }
}
