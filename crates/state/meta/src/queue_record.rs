use squorum_proto::{MalformedError, meta as proto};
use squorum_types::service::QueueInfo;
use squorum_types::{AccountId, QueueArn, QueueName, Region, Timestamp};

use crate::RequestId;

/// The account, region and name that together identify a queue.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct QueueKey {
    pub account: AccountId,
    pub region: Region,
    pub name: QueueName,
}

impl From<&QueueArn> for QueueKey {
    fn from(arn: &QueueArn) -> QueueKey {
        QueueKey {
            account: arn.account.clone(),
            region: arn.region.clone(),
            name: arn.name.clone(),
        }
    }
}

impl From<&QueueKey> for QueueArn {
    fn from(key: &QueueKey) -> QueueArn {
        QueueArn {
            region: key.region.clone(),
            account: key.account.clone(),
            name: key.name.clone(),
        }
    }
}

impl QueueKey {
    pub fn from_info(info: &QueueInfo) -> QueueKey {
        QueueKey {
            account: info.account.clone(),
            region: info.region.clone(),
            name: info.name.clone(),
        }
    }
}

/// A stored queue, together with the IDs of the requests that last changed it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QueueRecord {
    pub info: QueueInfo,
    /// Whether the queue has been deleted but not yet dropped by every shard. Such a queue can no
    /// longer be found by name.
    pub dropping: bool,
    /// Number of times the queue has been purged, which also identifies the latest purge.
    pub purge_id: u64,
    pub purged_at: Timestamp,
    pub(crate) created_by: RequestId,
    /// The ID of the last request that changed the queue's attributes.
    pub(crate) set_by: Option<RequestId>,
    /// The ID of the last request that purged the queue.
    pub(crate) purged_by: Option<RequestId>,
}

impl From<&QueueRecord> for proto::QueueRow {
    fn from(record: &QueueRecord) -> Self {
        let request = |id: Option<RequestId>| id.map(RequestId::encode).unwrap_or_default();
        proto::QueueRow {
            info: Some((&record.info).into()),
            dropping: record.dropping,
            create_request_id: record.created_by.encode(),
            set_request_id: request(record.set_by),
            purge_request_id: request(record.purged_by),
            purge_id: record.purge_id,
            purged_at_ms: record.purged_at.0,
        }
    }
}

impl TryFrom<&proto::QueueRow> for QueueRecord {
    type Error = MalformedError;

    fn try_from(row: &proto::QueueRow) -> Result<Self, MalformedError> {
        let info = row.info.as_ref().ok_or(MalformedError("queue info"))?;
        Ok(QueueRecord {
            info: info.try_into()?,
            dropping: row.dropping,
            purge_id: row.purge_id,
            purged_at: Timestamp(row.purged_at_ms),
            created_by: RequestId::decode(&row.create_request_id)?,
            set_by: RequestId::decode_optional(&row.set_request_id)?,
            purged_by: RequestId::decode_optional(&row.purge_request_id)?,
        })
    }
}
