use squorum_proto::{MalformedError, decode_shards, encode_shards, meta as proto};
use squorum_store::{StoreError, View};
use squorum_types::controls::{Controls, PREFIX};
use squorum_types::service::QueueInfo;
use squorum_types::{
    AccountId, AttributeChanges, DeduplicationScope, QueueAttributes, QueueId, QueueName,
    QueueTags, RedriveError, Region, ShardId, Timestamp,
};

use super::attributes::{first_difference, first_fifo_only};
use super::context::Context;
use super::deleted_names;
use super::placement::are_open;
use super::redrive;
use super::tags::decode_tags;
use crate::request_id::RequestId;
use crate::{Cluster, MetaRejection, Outcome, QueueKey, QueueRecord, WorkKind, keys, rows};

/// Creates a queue. If a queue with the same name and matching attributes already exists, that
/// queue is returned instead.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreateQueue {
    pub key: QueueKey,
    /// The attributes of the new queue, with defaults filled in for any that the client did not
    /// specify. FIFO attributes are present if and only if the name ends in `.fifo`.
    pub attributes: QueueAttributes,
    /// The attributes that the client specified. If the queue already exists, only these attributes
    /// are compared.
    pub given: AttributeChanges,
    /// Number of partitions, at least 1. Must be exactly 1 for a FIFO queue that deduplicates
    /// across message groups.
    pub partition_count: u16,
    /// See [`QueueInfo::shards`]. Must be empty unless the cluster has a replication factor.
    pub shards: Vec<ShardId>,
    pub request_id: RequestId,
    /// The queue's tags. If the queue already exists, it must have all of these tags.
    pub tags: QueueTags,
    /// The controls that `tags` describe. If this is set, their tags are not compared, so that an
    /// application can still start after an operator has changed a control.
    pub controls: Option<Controls>,
    /// Whether to skip the 60 s wait before the name of a deleted queue can be reused.
    pub allows_recent_deletion: bool,
    /// See [`QueueInfo::deduplication_key`]. Must be 0 below feature level 6.
    pub deduplication_key: u32,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CreateQueueOutcome {
    /// The queue was created, either by this command or by an earlier proposal of the same command.
    /// The record shows the queue's current state. If the command was retried, the queue may have
    /// been modified or deleted in the meantime.
    Created(Box<QueueRecord>),
    /// The queue already exists, and all specified attributes match.
    Exists(Box<QueueRecord>),
    /// The queue already exists with different attributes. Contains the AWS name of the first
    /// attribute that differs.
    NameExists { attribute: &'static str },
    /// The queue already exists, and a specified tag is missing or has a different value.
    TagsDiffer,
    /// The redrive policy specifies a dead-letter queue that this queue cannot use.
    RedriveRejected(RedriveError),
    /// A queue with the same name was deleted less than 60 s ago.
    DeletedRecently,
}

impl From<&CreateQueue> for proto::CreateQueue {
    fn from(create: &CreateQueue) -> Self {
        proto::CreateQueue {
            account: create.key.account.as_str().to_owned(),
            region: create.key.region.as_str().to_owned(),
            name: create.key.name.as_str().to_owned(),
            attributes: Some((&create.attributes).into()),
            given: Some((&create.given).into()),
            partition_count: create.partition_count.into(),
            shards: encode_shards(&create.shards),
            request_id: create.request_id.encode(),
            tags: rows::encode_tags(&create.tags),
            controls: create.controls.as_ref().map(Into::into),
            allows_recent_deletion: create.allows_recent_deletion,
            deduplication_key: create.deduplication_key,
        }
    }
}

impl CreateQueue {
    pub(super) fn decode(create: &proto::CreateQueue) -> Result<CreateQueue, MalformedError> {
        let key = QueueKey {
            account: AccountId::parse(&create.account).ok_or(MalformedError("account"))?,
            region: Region::parse(&create.region).ok_or(MalformedError("region"))?,
            name: QueueName::parse_stored(&create.name)
                .map_err(|_| MalformedError("queue name"))?,
        };
        let attributes = create.attributes.as_ref();
        let attributes = attributes.ok_or(MalformedError("attributes"))?;
        let attributes = QueueAttributes::try_from(attributes)?;
        if attributes.is_fifo() != key.name.is_fifo() {
            return Err(MalformedError("queue name for the kind of queue"));
        }
        let given = create.given.as_ref().map(AttributeChanges::try_from);
        let given = given.transpose()?.unwrap_or_default();
        let partition_count = match u16::try_from(create.partition_count) {
            Ok(1) => 1,
            Ok(count) if count > 1 && can_be_partitioned(&attributes) => count,
            _ => return Err(MalformedError("partition count")),
        };
        let shards = decode_shards(&create.shards)?;
        if !shards.is_empty() && shards.len() != usize::from(partition_count) {
            return Err(MalformedError("list of shards"));
        }
        Ok(CreateQueue {
            key,
            attributes,
            given,
            partition_count,
            shards,
            request_id: RequestId::decode(&create.request_id)?,
            tags: decode_tags(&create.tags)?,
            controls: create
                .controls
                .as_ref()
                .map(TryInto::try_into)
                .transpose()?,
            allows_recent_deletion: create.allows_recent_deletion,
            deduplication_key: create.deduplication_key,
        })
    }

    pub(super) fn apply<V: View>(
        self,
        context: &mut Context<'_, V>,
        cluster: &Cluster,
    ) -> Result<Outcome, StoreError> {
        if !self.attributes.is_fifo()
            && let Some(attribute) = first_fifo_only(&self.given)
        {
            return Ok(Outcome::Rejected(MetaRejection::FifoOnly { attribute }));
        }
        if !self.shards.is_empty() && !are_open(&context.membership()?, &self.shards) {
            return Ok(Outcome::Rejected(MetaRejection::Malformed(
                "list of shards",
            )));
        }
        let outcome = match self.existing(context)? {
            Some(record) => self.compare(context, record)?,
            None => self.create_unless_deleted(context, cluster)?,
        };
        Ok(Outcome::CreateQueue(outcome))
    }

    fn existing<V: View>(
        &self,
        context: &Context<'_, V>,
    ) -> Result<Option<QueueRecord>, StoreError> {
        let Some(queue) = rows::get_name(&context.txn, &keys::name_of(&self.key))? else {
            return Ok(None);
        };
        let record = context.live_queue(queue)?;
        assert!(
            record.is_some(),
            "an entry in the name index must refer to an existing queue"
        );
        Ok(record)
    }

    fn compare<V: View>(
        &self,
        context: &Context<'_, V>,
        record: QueueRecord,
    ) -> Result<CreateQueueOutcome, StoreError> {
        if record.created_by == self.request_id {
            return Ok(CreateQueueOutcome::Created(Box::new(record)));
        }
        if let Some(attribute) = first_difference(&self.given, &record.info.attributes) {
            return Ok(CreateQueueOutcome::NameExists { attribute });
        }
        let current = rows::get_tags(&context.txn, record.info.id)?;
        let is_control = |key: &str| self.controls.is_some() && key.starts_with(PREFIX);
        let mut given = self.tags.iter().filter(|(key, _)| !is_control(key));
        Ok(
            match given.all(|(key, value)| current.get(key) == Some(value)) {
                true => CreateQueueOutcome::Exists(Box::new(record)),
                false => CreateQueueOutcome::TagsDiffer,
            },
        )
    }

    fn create_unless_deleted<V: View>(
        &self,
        context: &mut Context<'_, V>,
        cluster: &Cluster,
    ) -> Result<CreateQueueOutcome, StoreError> {
        // An expired name stays in the table of deleted names until the next cleanup. Finding a row
        // is therefore not enough, and we must check its timestamp too.
        let clock = context.state.clock;
        let deleted = rows::get_deleted_name(&context.txn, &self.key)?;
        if let Some(deleted) = deleted.filter(|name| deleted_names::is_blocked(clock, name.at)) {
            if deleted.record.created_by == self.request_id {
                return Ok(CreateQueueOutcome::Created(Box::new(deleted.record)));
            }
            if !cluster.settings.allows_immediate_name_reuse && !self.allows_recent_deletion {
                return Ok(CreateQueueOutcome::DeletedRecently);
            }
        }
        if let Some(rejection) = redrive::rejection(context, &self.key, &self.attributes)? {
            return Ok(CreateQueueOutcome::RedriveRejected(rejection));
        }
        let key = &self.key;
        let record = self.create(context, cluster);
        let (id, policy) = (
            record.info.id,
            record.info.attributes.redrive_policy.as_ref(),
        );
        redrive::retarget(context, (key, id), None, policy);
        redrive::reconfigure_sources(context, cluster, key)?;
        Ok(CreateQueueOutcome::Created(Box::new(record)))
    }

    /// Looks up the queue that was created when this command was first applied. If the queue no
    /// longer exists, its original record is reconstructed from the command.
    pub(crate) fn created_queue<V: View>(
        &self,
        context: &Context<'_, V>,
        id: QueueId,
        created_at: Timestamp,
    ) -> Result<QueueRecord, StoreError> {
        let record = rows::get_queue(&context.txn, id)?;
        Ok(record.unwrap_or_else(|| self.new_record(id, created_at)))
    }

    fn new_record(&self, id: QueueId, now: Timestamp) -> QueueRecord {
        let QueueKey {
            account,
            region,
            name,
        } = self.key.clone();
        let controls = self.controls.unwrap_or_default();
        QueueRecord {
            info: QueueInfo {
                id,
                account,
                region,
                name,
                version: 1,
                deduplicates_by_group: deduplicates_by_group(&self.attributes),
                deduplication_key: self.deduplication_key,
                attributes: self.attributes.clone(),
                controls,
                limits_epoch: controls.limits.is_any().into(),
                partition_count: self.partition_count,
                shards: self.shards.clone(),
                extra_active_partitions: 0,
                created_at: now,
                modified_at: now,
            },
            dropping: false,
            purge_id: 0,
            purged_at: Timestamp(0),
            created_by: self.request_id,
            set_by: None,
            purged_by: None,
        }
    }

    fn create<V: View>(&self, context: &mut Context<'_, V>, cluster: &Cluster) -> QueueRecord {
        let id = QueueId(context.state.next_queue_id);
        context.state.next_queue_id += 1;
        let record = self.new_record(id, context.state.wall());
        let name = keys::name_of(&self.key);
        rows::put(&mut context.txn, name, &proto::NameRow { queue: id.0 });
        context.put_queue(&record);
        let tags = (&QueueTags::new(), &self.tags);
        rows::change_tags(&mut context.txn, id, tags);
        context.add_work(cluster, &record, WorkKind::Configure, record.info.version);
        record
    }
}

fn deduplicates_by_group(attributes: &QueueAttributes) -> bool {
    let fifo = attributes.fifo.as_ref();
    fifo.is_some_and(|fifo| fifo.deduplication_scope == DeduplicationScope::MessageGroup)
}

/// Returns `true` if the queue can have more than one partition. A FIFO queue that deduplicates
/// across message groups cannot, because all of its message groups must be in the same partition.
fn can_be_partitioned(attributes: &QueueAttributes) -> bool {
    !attributes.is_fifo() || deduplicates_by_group(attributes)
}
