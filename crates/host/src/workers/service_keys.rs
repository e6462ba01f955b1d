//! Maintains the master keys that are wrapped by the KMS.
//!
//! Every node unwraps the cluster's master keys, and periodically checks that it would still be
//! able to do so after a restart. When `--kms-key` refers to a different KMS key, the leader of the
//! metadata group adds a new master key. The [key rewrapper](super::key_rewrapper) then re-wraps
//! the stored secrets with the new key.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use squorum_aws_client::kms::{GeneratedKey, KmsError};
use squorum_cluster::tasks::record_error;
use squorum_encryption::MasterKeyRing;
use squorum_node::encryption::KmsOptions;
use squorum_proto::identity::{EncryptionRecord, ServiceKey, ServiceKeys as KeyRecords};
use squorum_records::{Change, Record, RecordError, RecordKey, Records, TypedRecords};
use squorum_types::{QueueId, Timestamp};
use tokio::time::{Instant, sleep};

use crate::node::Node;

const INTERVAL: Duration = Duration::from_secs(1);
/// Interval between KMS checks while the KMS is healthy.
const CHECK_INTERVAL: Duration = Duration::from_secs(30);
const RETRY_TIMEOUT: Duration = Duration::from_secs(1);
const KEYS_MAX: usize = 64;

#[derive(Default)]
struct Schedule {
    key_checked_at: Option<Instant>,
    alias_checked_at: Option<Instant>,
    rounds: usize,
}

fn is_due(checked_at: Option<Instant>) -> bool {
    checked_at.is_none_or(|at| at.elapsed() >= CHECK_INTERVAL)
}

pub(super) async fn run(node: Arc<Node>) {
    loop {
        maintain_until_restore(&node).await;
    }
}

async fn maintain_until_restore(node: &Node) {
    let fence = &node.meta.fence;
    let number = fence.opened().await;
    let maintain = async {
        let mut schedule = Schedule::default();
        loop {
            round(node, &mut schedule).await;
            sleep(INTERVAL).await;
        }
    };
    tokio::select! {
        biased;
        () = fence.started_after(number) => {}
        () = maintain => {}
    }
}

async fn round(node: &Node, schedule: &mut Schedule) {
    if let Some((service, ring)) = node.encryptor.kms_and_ring() {
        let _round = node.encryptor.kms_round.lock().await;
        let keys = MasterKeys {
            node,
            service,
            ring,
            cluster: node.encryptor.data_keys.kms_cluster_id(),
        };
        let failure = keys.maintain(schedule).await.err();
        let stored = &mut node.encryptor.kms_state.lock().failure;
        match (&*stored, &failure) {
            (None, Some(reason)) => tracing::warn!(reason, "this node cannot use its KMS"),
            (Some(_), None) => tracing::info!("this node can use its KMS again"),
            _ => {}
        }
        if let Some(reason) = &failure {
            record_error(&"could not use the KMS", reason);
        }
        *stored = failure;
    }
    schedule.rounds = schedule.rounds.wrapping_add(1);
    retry_unreadable(node, schedule.rounds).await;
}

/// Tries again to unwrap one of the data keys that were unavailable.
///
/// This clears the warning in `squorum status` once the key is available again, even if no consumer
/// is receiving through this node.
async fn retry_unreadable(node: &Node, round_number: usize) {
    let data_keys = &node.encryptor.data_keys;
    let queues = data_keys.unreadable.queues().into_iter();
    let checks = queues.map(|queue| async move { (queue, is_empty(node, queue).await) });
    let checked = join_all(checks).await;
    let names = data_keys
        .unreadable
        .prune(|queue| !checked.contains(&(queue, true)));
    if !names.is_empty() {
        let deadline = Instant::now() + RETRY_TIMEOUT;
        let name = &names[round_number % names.len()];
        let _ = data_keys.get(name, Duration::ZERO, deadline).await;
    }
}

/// Returns `true` if the queue is known to have no messages in any shard.
async fn is_empty(node: &Node, queue: QueueId) -> bool {
    let Ok(Some(queue)) = node.meta.live_queue(queue) else {
        return true;
    };
    let (messages, uncounted) = node.gateway.messages_of(&queue).await;
    uncounted.is_empty() && messages.total() == 0
}

/// Builds the record that stores a newly generated master key, wrapped by the KMS.
pub(crate) fn service_key(
    number: usize,
    service: &KmsOptions,
    generated: &GeneratedKey,
    now: Timestamp,
) -> ServiceKey {
    ServiceKey {
        id: format!("kms-{number}"),
        encrypted_by: service.key_id.clone(),
        encrypted: generated.wrapped.clone().into(),
        created_at_ms: now.0,
    }
}

struct MasterKeys<'a> {
    node: &'a Node,
    service: &'a KmsOptions,
    ring: &'a MasterKeyRing,
    cluster: String,
}

impl MasterKeys<'_> {
    async fn maintain(&self, schedule: &mut Schedule) -> Result<(), String> {
        let stored = self
            .node
            .records
            .get::<KeyRecords>(&RecordKey::service_keys());
        let stored = stored.map_err(|error| error.to_string())?;
        let stored = stored.unwrap_or_else(|| Record::new(KeyRecords::default()));
        let keys = &stored.value.keys;
        let mut checked = Ok(());
        if let Some(newest) = keys.last() {
            let is_failing = self.node.encryptor.kms_failure().is_some();
            if !self.ring.has(&newest.id) {
                let loaded = self.load_missing(keys).await;
                loaded.map_err(|error| error.to_string())?;
                schedule.key_checked_at = Some(Instant::now());
            } else if is_failing || is_due(schedule.key_checked_at) {
                checked = self.load(newest).await.map_err(|error| error.to_string());
                schedule.key_checked_at = Some(Instant::now());
            }
        }
        // Rotate the master key even if the check failed. If the old KMS key was disabled too
        // early, rotating to a new key is how the cluster recovers.
        if self.node.meta.group.can_serve_locally() {
            self.rotate(stored, schedule).await?;
        }
        checked
    }

    /// Unwraps the keys that are missing from the key ring.
    ///
    /// The keys are loaded in order, because the last key in the ring is the one used for
    /// encryption. We ignore errors for older keys that are no longer in use, since the KMS may
    /// have retired them.
    async fn load_missing(&self, keys: &[ServiceKey]) -> Result<(), KmsError> {
        let last_loaded = keys.iter().rposition(|key| self.ring.has(&key.id));
        let missing = &keys[last_loaded.map_or(0, |index| index + 1)..];
        for key in missing {
            match self.load(key).await {
                Err(_) if missing.last() != Some(key) && self.is_in_use(key) == Ok(false) => {}
                loaded => loaded?,
            }
        }
        Ok(())
    }

    async fn load(&self, key: &ServiceKey) -> Result<(), KmsError> {
        let decrypted = self
            .service
            .kms
            .decrypt(&key.encrypted, &self.cluster)
            .await?;
        if let Some(arn) = decrypted.kms_key_arn {
            let arns = &mut self.node.encryptor.kms_state.lock().arns;
            arns.insert(key.id.clone(), arn);
        }
        self.ring.add(&key.id, &decrypted.key);
        Ok(())
    }

    /// Returns `true` if `key` is used for new records or if any existing record is encrypted with
    /// it.
    fn is_in_use(&self, key: &ServiceKey) -> Result<bool, RecordError> {
        let encryption = self
            .node
            .records
            .get::<EncryptionRecord>(&RecordKey::encryption())?;
        let current = encryption.map(|encryption| encryption.value.master_key);
        let secrets = self.node.records.secrets_by_key()?;
        let mut names = secrets.into_iter().map(|(name, _)| name).chain(current);
        Ok(names.any(|name| name.split_once('/').is_some_and(|(id, _)| id == key.id)))
    }

    /// Creates a new master key if `--kms-key` now refers to a different KMS key than the one that
    /// wraps the newest master key.
    async fn rotate(
        &self,
        stored: Record<KeyRecords>,
        schedule: &mut Schedule,
    ) -> Result<(), String> {
        let (keys, key_id) = (&stored.value.keys, &self.service.key_id);
        let Some(newest) = keys.last().filter(|key| key.encrypted_by == *key_id) else {
            // When `--kms-key` is changed with a rolling restart, some nodes still have the old
            // value for a while. Those nodes must not switch the cluster back to the old KMS key.
            let was_used = keys.iter().any(|key| key.encrypted_by == *key_id);
            if was_used && !self.all_members_use(key_id) {
                return Ok(());
            }
            return self.add(stored, &self.generate().await?).await;
        };
        if !key_id.contains("alias/") || !is_due(schedule.alias_checked_at) {
            return Ok(());
        }
        // To find out which KMS key the alias points to, generate a data key and check the ARN in
        // the response. We could call `DescribeKey` instead, but that would require an additional
        // permission.
        let generated = self.generate().await?;
        let arns = self.node.encryptor.kms_state.lock().arns.clone();
        if let (Some(old), Some(new)) = (arns.get(&newest.id), &generated.plaintext.kms_key_arn)
            && old != new
        {
            tracing::info!(
                alias = key_id,
                old,
                new,
                "the KMS alias refers to a new key"
            );
            self.add(stored, &generated).await?;
        }
        schedule.alias_checked_at = Some(Instant::now());
        Ok(())
    }

    fn all_members_use(&self, key_id: &str) -> bool {
        let (view, members) = (&self.node.view, self.node.membership.get());
        let mut others = members.active().filter(|member| *member != view.node());
        others.all(|member| {
            let report = view.report(member);
            report.is_some_and(|report| report.encryption.kms_key == key_id)
        })
    }

    async fn generate(&self) -> Result<GeneratedKey, String> {
        let KmsOptions { kms, key_id } = self.service;
        let generated = kms.generate(key_id, &self.cluster).await;
        generated.map_err(|error| error.to_string())
    }

    async fn add(
        &self,
        mut stored: Record<KeyRecords>,
        generated: &GeneratedKey,
    ) -> Result<(), String> {
        let keys = &mut stored.value.keys;
        if keys.len() >= KEYS_MAX {
            return Err(format!(
                "the master key cannot be replaced more than {KEYS_MAX} times"
            ));
        }
        let now = self.node.meta.wall();
        keys.push(service_key(keys.len() + 1, self.service, generated, now));
        let change = Change::default().put(&RecordKey::service_keys(), &stored);
        let changed = self.node.records.commit(change).await;
        changed.map_err(|error| format!("could not store the new master key: {error}"))
    }
}
