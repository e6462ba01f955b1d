use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::{ClusterView, MembershipWatch, stopped};
use squorum_identities::exposure::with_master_key;
use squorum_meta::command::{ChangeIdentities, IDENTITY_ROWS_MAX, IdentitiesOutcome};
use squorum_meta::{Command, Outcome, read};
use squorum_proto::identity::EncryptionRecord;
use squorum_records::{Change, RecordError, RecordKey, RecordKind, Records};
use squorum_store::Store;
use squorum_types::NodeId;
use tokio::sync::watch;
use tokio::time::sleep;

use crate::cluster_keys::ClusterKeys;
use crate::records::{RecordStore, encrypted_by};

const INTERVAL: Duration = Duration::from_secs(1);
/// Rows that are read at a time.
const ROWS_MAX: usize = 256;
const CHANGED: RecordError = RecordError::Unavailable {
    reason: "a record was changed meanwhile",
};
const UNDECIDED: RecordError = RecordError::Unavailable {
    reason: "the group meta does not decide",
};

/// Has the cluster seal by the newest master key once all members have it, and seals by it what was readable or
/// sealed by an older one.
pub(crate) struct KeyRewrapper<S> {
    pub(crate) records: Arc<RecordStore<S>>,
    pub(crate) cluster_keys: Arc<ClusterKeys<S>>,
    pub(crate) membership: MembershipWatch,
    pub(crate) view: ClusterView,
}

impl<S: Store> KeyRewrapper<S> {
    pub(crate) async fn run(self, mut shutdown: watch::Receiver<bool>) {
        let (mut done, mut needed) = (String::new(), Vec::new());
        loop {
            let round = async {
                sleep(INTERVAL).await;
                if let Err(error) = self.protect_needed_keys(&mut needed) {
                    tracing::debug!(%error, "cannot determine the master keys in use");
                }
                if let Err(error) = self.round(&mut done).await {
                    tracing::debug!(%error, "secrets are not all sealed yet");
                }
            };
            tokio::select! {
                () = round => {}
                () = stopped(&mut shutdown) => return,
            }
        }
    }

    /// Updates `needed`, the master keys that records are encrypted with. Records are scanned only until
    /// all of them use the current key.
    fn protect_needed_keys(&self, needed: &mut Vec<String>) -> Result<(), RecordError> {
        let records = &self.records;
        let Some(encryption) = records.get::<EncryptionRecord>(&RecordKey::encryption())? else {
            return Ok(());
        };
        let current = encryption.value.master_key;
        if *needed != [current.as_str()] {
            let names = records.secrets_by_key()?.into_iter().map(|(name, _)| name);
            let older = names.filter(|name| !name.is_empty() && *name != current);
            *needed = older.chain([current.clone()]).collect();
            records.protect_master_keys(needed);
        }
        Ok(())
    }

    /// `done` is the master key by which everything is sealed, as far as this node has seen.
    async fn round(&self, done: &mut String) -> Result<(), RecordError> {
        let records = &self.records;
        let Some(keys) = records.master_keys() else {
            return Ok(());
        };
        if !records.meta.group.can_serve_locally() {
            done.clear();
            return Ok(());
        }
        let encryption = records.get::<EncryptionRecord>(&RecordKey::encryption())?;
        let newest = keys.newest();
        let mut current = encryption.as_ref().map_or("", |it| &it.value.master_key);
        // A node without the current key cannot tell whether its own is newer, or just wrong.
        let has_current = current.is_empty() || keys.names().any(|name| name == current);
        if has_current && current != newest && self.all_have(newest) {
            let (now, level) = (records.now(), records.feature_level());
            let changed = with_master_key(encryption.as_ref(), newest, now, level);
            let change = Change::default().put(&RecordKey::encryption(), &changed);
            current = newest;
            match records.commit(change).await {
                Ok(()) => tracing::info!(
                    master_key = newest,
                    "messages and secrets are sealed from now on"
                ),
                Err(error) => {
                    tracing::debug!(%error, "nothing is sealed by the newest master key yet");
                    return Ok(());
                }
            }
        }
        if let Err(error) = self.cluster_keys.current_deduplication_key().await {
            tracing::debug!(%error, "cannot create the deduplication key yet");
        }
        if current.is_empty() || done == current {
            return Ok(());
        }
        for kind in RecordKind::SECRET {
            self.rewrap(kind, current).await?;
        }
        current.clone_into(done);
        Ok(())
    }

    fn all_have(&self, name: &str) -> bool {
        let has = |node: NodeId| {
            let report = self.view.report(node);
            report.is_some_and(|report| report.master_keys.iter().any(|key| key == name))
        };
        let members = self.membership.get();
        let own = self.view.node();
        members.active().all(|node| node == own || has(node))
    }

    /// Seals all records of a kind that something else has sealed, or nothing.
    async fn rewrap(&self, kind: RecordKind, master_key: &str) -> Result<(), RecordError> {
        let records = &self.records;
        let all = RecordKey::all_of(kind);
        let (mut start, end) = (all.as_bytes().clone(), all.end());
        loop {
            let rows = read::identities(&records.store, &start..&end, ROWS_MAX);
            let rows = rows.map_err(|error| RecordError::Internal {
                reason: error.to_string(),
            })?;
            let Some(last) = rows.last() else {
                return Ok(());
            };
            start = [&last.key[..], &[0]].concat().into();
            let stale = rows.iter();
            let stale: Vec<_> = stale
                .filter(|row| encrypted_by(&row.value) != Some(master_key))
                .collect();
            for rows in stale.chunks(IDENTITY_ROWS_MAX) {
                let mut change = ChangeIdentities::default();
                for row in rows {
                    let readable = records.decrypt_row(&row.key, row.value.clone())?;
                    let encrypted = records.encrypt_row(master_key, &row.key, &readable)?;
                    change.expected.push((row.key.clone(), row.revision));
                    change.puts.push((row.key.clone(), encrypted));
                }
                let command = Command::ChangeIdentities(Box::new(change));
                match records.meta.propose(&command).await {
                    Ok(Outcome::Identities(IdentitiesOutcome::Changed { .. })) => {}
                    // The next round begins anew.
                    Ok(_) => return Err(CHANGED),
                    Err(_) => return Err(UNDECIDED),
                }
            }
        }
    }
}
