//! Switches the cluster to the newest master key once every member has it, and then re-encrypts any
//! secrets that are stored in plaintext or under an older key.

use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::tasks::debug_on_error;
use squorum_identities::exposure::with_master_key;
use squorum_meta::command::{ChangeRecords, RECORDS_PER_CHANGE_MAX, RecordsOutcome};
use squorum_meta::{Command, Outcome, read};
use squorum_proto::identity::EncryptionRecord;
use squorum_records::{
    Change, RecordError, RecordKey, RecordKind, Records, TypedRecords, encrypted_by,
};
use squorum_types::NodeId;
use tokio::time::sleep;

use crate::node::Node;

const INTERVAL: Duration = Duration::from_secs(1);
/// Maximum number of rows to read at a time.
const ROWS_MAX: usize = 256;
const CONCURRENT_CHANGE: RecordError = RecordError::Unavailable {
    reason: "a record was modified concurrently",
};
const META_UNAVAILABLE: RecordError = RecordError::Unavailable {
    reason: "the metadata group is unavailable",
};

pub(super) async fn run(node: Arc<Node>) {
    let (mut done, mut needed) = (String::new(), Vec::new());
    let mut restore_number = 0;
    loop {
        sleep(INTERVAL).await;
        let number = node.meta.fence.opened().await;
        if std::mem::replace(&mut restore_number, number) != number {
            // A restore has replaced the records.
            done.clear();
            needed.clear();
        }
        let protected = protect_needed_keys(&node, &mut needed);
        debug_on_error(
            "could not determine which master keys are in use",
            protected,
        );
        let rewrapped = round(&node, &mut done).await;
        debug_on_error("could not re-wrap all secrets; will retry", rewrapped);
    }
}

/// Finds the master keys that stored records still depend on, and protects those keys from
/// being removed. Their names are saved in `needed`, so that later calls can skip scanning the
/// records once the current key is the only one left.
fn protect_needed_keys(node: &Node, needed: &mut Vec<String>) -> Result<(), RecordError> {
    let records = &node.records;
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

/// Switches to the newest master key if possible, and re-encrypts any secrets that do not use
/// the current key.
///
/// `done` is the name of the most recent key with which this node has finished re-encrypting
/// all secrets.
async fn round(node: &Node, done: &mut String) -> Result<(), RecordError> {
    let records = &node.records;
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
    // Only switch to our newest key if this node also has the cluster's current key. If the
    // current key is missing, we cannot tell whether our key is newer or simply wrong.
    let has_current = current.is_empty() || keys.names().any(|name| name == current);
    if has_current && current != newest && all_members_have(node, newest) {
        let changed = with_master_key(encryption.as_ref(), newest, records.now());
        let change = Change::default().put(&RecordKey::encryption(), &changed);
        current = newest;
        let what = "could not switch to the newest master key; will retry";
        if debug_on_error(what, records.commit(change).await).is_none() {
            return Ok(());
        }
        tracing::info!(
            master_key = newest,
            "new messages and secrets are now encrypted with this master key"
        );
    }
    let created = node.cluster_keys.current_deduplication_key().await;
    debug_on_error(
        "could not create the deduplication key; will retry",
        created,
    );
    if current.is_empty() || done == current {
        return Ok(());
    }
    for kind in RecordKind::SECRET {
        rewrap(node, kind, current).await?;
    }
    current.clone_into(done);
    Ok(())
}

fn all_members_have(node: &Node, name: &str) -> bool {
    let has = |member: NodeId| {
        let report = node.view.report(member);
        report.is_some_and(|report| report.master_keys.iter().any(|key| key == name))
    };
    let members = node.membership.get();
    let own = node.view.node();
    members.active().all(|member| member == own || has(member))
}

/// Encrypts all records of the given kind with `master_key`, skipping those that already use
/// it.
async fn rewrap(node: &Node, kind: RecordKind, master_key: &str) -> Result<(), RecordError> {
    let records = &node.records;
    let all = RecordKey::all_of(kind);
    let (mut start, end) = (all.as_bytes().clone(), all.end());
    loop {
        let rows = read::records(&records.store, &start..&end, ROWS_MAX);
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
        for rows in stale.chunks(RECORDS_PER_CHANGE_MAX) {
            let mut change = ChangeRecords::default();
            for row in rows {
                let plaintext = records.decrypt_row(&row.key, row.value.clone())?;
                let encrypted = records.encrypt_row(master_key, &row.key, &plaintext)?;
                change.expected.push((row.key.clone(), row.revision));
                change.puts.push((row.key.clone(), encrypted));
            }
            let command = Command::ChangeRecords(Box::new(change));
            match records.meta.propose(&command).await {
                Ok(Outcome::Records(RecordsOutcome::Changed { .. })) => {}
                // Another request modified one of the records while we were re-encrypting it.
                // Give up for now, and start again from the beginning on the next pass.
                Ok(_) => return Err(CONCURRENT_CHANGE),
                Err(_) => return Err(META_UNAVAILABLE),
            }
        }
    }
}
