use std::time::Duration;

use prost::Message;
use squorum_cluster::stopped;
use squorum_identities::LastUse;
use squorum_meta::command::{ChangeRecords, RECORDS_PER_CHANGE_MAX};
use squorum_meta::{Command, read};
use squorum_node::proposals::MetaHandle;
use squorum_proto::identity::KeyUse;
use squorum_records::RecordKey;
use squorum_store::{StateStore, StoreError};
use tokio::sync::watch;
use tokio::time::{MissedTickBehavior, interval};

const INTERVAL: Duration = Duration::from_secs(60);
/// We allow a key's recorded last-used time to be out of date by up to this much. Updates are kept
/// infrequent because each one invalidates the credential cache on every node.
const AGE_MAX_MS: u64 = 10 * 60 * 1000;

/// Records when access keys were last used on this node, so that operators can find keys that are
/// safe to delete.
pub(crate) struct KeyUseRecorder {
    pub(crate) meta: MetaHandle,
    pub(crate) store: StateStore,
}

impl KeyUseRecorder {
    pub(crate) async fn run(self, mut shutdown: watch::Receiver<bool>) {
        let write = async {
            let mut ticks = interval(INTERVAL);
            ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
            loop {
                ticks.tick().await;
                if let Err(error) = self.write().await {
                    tracing::debug!(%error, "could not record when the access keys were last used");
                }
            }
        };
        tokio::select! {
            () = write => {}
            () = stopped(&mut shutdown) => {}
        }
    }

    async fn write(&self) -> Result<(), StoreError> {
        let mut puts = Vec::new();
        for (id, used) in self.meta.identities.take_uses() {
            if self.needs_update(&id, &used)? {
                let key = RecordKey::key_use(&id);
                let row = KeyUse {
                    at_ms: used.at.0,
                    service: used.service,
                    region: used.region,
                };
                puts.push((key.as_bytes().clone(), row.encode_to_vec().into()));
            }
        }
        for puts in puts.chunks(RECORDS_PER_CHANGE_MAX) {
            let change = ChangeRecords {
                puts: puts.to_vec(),
                ..ChangeRecords::default()
            };
            // Ignore failures, because the next use of the key triggers another update.
            let _ = self
                .meta
                .propose(&Command::ChangeRecords(Box::new(change)))
                .await;
        }
        Ok(())
    }

    fn needs_update(&self, id: &str, used: &LastUse) -> Result<bool, StoreError> {
        let owner = RecordKey::access_key_owner(id);
        if read::record(&self.store, owner.as_bytes())?.is_none() {
            // The key has been deleted, and so has the record of its last use. Do not recreate that
            // record.
            return Ok(false);
        }
        let row = read::record(&self.store, RecordKey::key_use(id).as_bytes())?;
        let stored = row.and_then(|(_, value)| KeyUse::decode(value).ok());
        Ok(stored.is_none_or(|stored| {
            stored.at_ms + AGE_MAX_MS < used.at.0
                || (stored.service, stored.region) != (used.service.clone(), used.region.clone())
                    && stored.at_ms < used.at.0
        }))
    }
}
