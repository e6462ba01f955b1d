//! The contents of a backup, apart from its messages.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use squorum_meta::{Cluster, ClusterId, Meta, QueueRecord, RestoreState, read};
use squorum_proto::backup::{ChunkReference, DamagedMessage, Group, Manifest, QueueCounts};
use squorum_proto::identity::{EncryptionRecord, ServiceKey, ServiceKeys};
use squorum_queue::backup::{Summary, is_summary_table};
use squorum_queue::{StubRow, shard_of_key};
use squorum_records::{RecordKey, RecordKind, encrypted_by};
use squorum_store::memory::MemoryStore;
use squorum_store::{Store, StoreError, View, WriteBatch, typed};
use squorum_types::{GroupId, QueueId, ShardId, Timestamp};

use crate::{FormatError, chunk};

/// Collects, in memory, the chunks that are needed to build an [`Outline`]. Their size does not
/// depend on the number of messages.
#[derive(Debug, Default)]
pub struct Skeleton(MemoryStore);

impl Skeleton {
    pub fn needs(group: GroupId, chunk: &ChunkReference) -> bool {
        group == GroupId::META || u8::try_from(chunk.table).is_ok_and(is_summary_table)
    }

    pub fn add(&mut self, group: GroupId, contents: Bytes) -> Result<(), FormatError> {
        let mut batch = WriteBatch::new();
        for row in chunk::decode(contents)? {
            batch.put([&group.0.to_be_bytes(), &row.key[..]].concat(), row.value);
        }
        Ok(self.0.commit(batch)?)
    }

    /// Returns `true` if the cluster has been backed up before, or was restored from a backup. This
    /// needs only the metadata group's chunks.
    pub fn has_earlier_backup(&self) -> Result<bool, FormatError> {
        let last_backup = read::record(&self.0, RecordKey::last_backup().as_bytes())?;
        Ok(last_backup.is_some() || !RestoreState::read(&self.0)?.backup.is_empty())
    }

    /// Returns `true` if the collected rows include a secret that no master key encrypts.
    pub fn has_plaintext_secrets(&self) -> Result<bool, FormatError> {
        Ok(keys_of_secrets(&self.0)?.contains(&None))
    }

    /// Opens the collected rows with the state machines.
    pub fn outline(&self) -> Result<Outline, FormatError> {
        Outline::read(&self.0, |shard| Summary::read(&self.0, shard))
    }
}

/// The queues, counters and keys of a backup.
#[derive(Debug)]
pub struct Outline {
    pub cluster: Cluster,
    pub restore: RestoreState,
    pub next_queue_id: u64,
    /// The queues that have not been deleted.
    pub queues: BTreeMap<QueueId, QueueRecord>,
    /// The number of each queue's latest move task.
    pub move_tasks: BTreeMap<QueueId, u64>,
    pub shards: Vec<Summary>,
    pub keys: NeededKeys,
    /// Whether authentication had been set up in the original cluster.
    pub has_authentication: bool,
}

/// The keys that a cluster must have in order to read a backup.
#[derive(Clone, Debug)]
pub struct NeededKeys {
    /// The names of the master keys, in the form `ID/FINGERPRINT`.
    pub names: BTreeSet<String>,
    /// The wrapped form of those master keys that a KMS generated.
    pub wrapped: Vec<ServiceKey>,
    /// The cluster ID that the KMS requires in order to unwrap them.
    pub kms_cluster_id: ClusterId,
}

impl Outline {
    pub fn read<V: View>(
        meta: &V,
        read_shard: impl Fn(ShardId) -> Result<Summary, StoreError>,
    ) -> Result<Outline, FormatError> {
        let machine = Meta::open(meta).map_err(StoreError::from)?;
        let missing = || FormatError::Invalid("the metadata is empty".to_owned());
        let cluster = machine.cluster().ok_or_else(missing)?.clone();
        let restore = RestoreState::read(meta)?;
        let (mut queues, mut move_tasks) = (BTreeMap::new(), BTreeMap::new());
        for record in read::queues(meta, None, usize::MAX)? {
            let id = record.info.id;
            move_tasks.extend(
                read::move_tasks(meta, id)?
                    .first()
                    .map(|it| (id, it.number)),
            );
            queues.insert(id, record);
        }
        let shards = (0..cluster.total_shard_count()).map(ShardId);
        let shards = shards.map(read_shard);
        Ok(Outline {
            keys: needed_keys(meta, restore.kms_cluster_id.unwrap_or(cluster.id))?,
            has_authentication: read::record(meta, RecordKey::access().as_bytes())?.is_some(),
            next_queue_id: machine.next_queue_id(),
            shards: shards.collect::<Result<_, _>>()?,
            cluster,
            restore,
            queues,
            move_tasks,
        })
    }

    /// Returns each shard together with its ID.
    pub fn shards(&self) -> impl Iterator<Item = (ShardId, &Summary)> + Clone {
        (0..).map(ShardId).zip(&self.shards)
    }

    /// Returns `true` if the backup has added shards, or queues that store their shards.
    pub fn needs_placement(&self) -> bool {
        let mut queues = self.queues.values();
        self.cluster.added_shard_count > 0 || queues.any(|queue| !queue.info.shards.is_empty())
    }

    /// Returns the message counts of the queues. The internal queues of schedule groups are omitted.
    pub fn queue_counts(&self) -> Vec<QueueCounts> {
        let counts = |(id, record): (&QueueId, &QueueRecord)| QueueCounts {
            id: id.0,
            arn: record.info.arn().to_string(),
            ..QueueCounts::default()
        };
        let queues = self
            .queues
            .iter()
            .filter(|it| !it.1.info.stores_schedules());
        let queues = queues.map(|queue| (*queue.0, counts(queue)));
        let mut queues = BTreeMap::from_iter(queues);
        for (id, row) in self.shards.iter().flat_map(|shard| &shard.partitions) {
            if let Some(counts) = queues.get_mut(&id.queue) {
                counts.visible += row.visible;
                counts.in_flight += row.in_flight;
                counts.delayed += row.delayed;
            }
        }
        queues.into_values().collect()
    }

    pub fn manifest(&self, taken_at: Timestamp, is_salvaged: bool, groups: Vec<Group>) -> Manifest {
        Manifest {
            taken_at_ms: taken_at.0,
            cluster_id: Bytes::copy_from_slice(&self.cluster.id.0),
            feature_level: self.cluster.feature_level.minimum,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            is_salvaged,
            groups,
            queues: self.queue_counts(),
            master_keys: self.keys.names.iter().cloned().collect(),
            added_shard_count: self.cluster.added_shard_count.into(),
            damaged_messages: Vec::new(),
        }
    }

    /// Identifies a message whose body is missing from the backup.
    pub fn describe(&self, stub: &StubRow) -> DamagedMessage {
        let shard = shard_of_key(stub.key()).and_then(|it| self.shards.get(usize::from(it.0)));
        let message = stub.describe(shard.map_or(0, |it| it.wall_ahead_ms));
        let queue = self.queues.get(&QueueId(message.queue));
        DamagedMessage {
            queue_arn: queue
                .map(|it| it.info.arn().to_string())
                .unwrap_or_default(),
            ..message
        }
    }
}

/// Returns the master keys that encrypt the secret records, with `None` for those in plaintext.
fn keys_of_secrets<V: View>(meta: &V) -> Result<BTreeSet<Option<String>>, StoreError> {
    let mut names = BTreeSet::new();
    for all in RecordKind::SECRET.map(RecordKey::all_of) {
        let rows = read::records(meta, all.as_bytes()..&all.end(), usize::MAX)?;
        names.extend(
            rows.iter()
                .map(|row| encrypted_by(&row.value).map(str::to_owned)),
        );
    }
    Ok(names)
}

/// Finds the current master key, and any older ones that still encrypt a record.
fn needed_keys<V: View>(meta: &V, kms_cluster_id: ClusterId) -> Result<NeededKeys, StoreError> {
    let value = |key: RecordKey| Ok::<_, StoreError>(read::record(meta, key.as_bytes())?.unzip().1);
    let encryption = value(RecordKey::encryption())?.map(typed::decode::<EncryptionRecord>);
    let mut names = BTreeSet::from_iter(encryption.transpose()?.map(|it| it.master_key));
    names.extend(keys_of_secrets(meta)?.into_iter().flatten());
    let stored: ServiceKeys = typed::decode(value(RecordKey::service_keys())?.unwrap_or_default())?;
    let mut wrapped = stored.keys;
    wrapped.retain(|key| {
        names
            .iter()
            .any(|name| name.split('/').next() == Some(&key.id))
    });
    Ok(NeededKeys {
        names,
        wrapped,
        kms_cluster_id,
    })
}
