//! Records when access keys were last used on this node, so that operators can find keys that are
//! safe to delete.

use std::sync::Arc;
use std::time::Duration;

use prost::Message;
use squorum_cluster::tasks::debug_on_error;
use squorum_identities::LastUse;
use squorum_meta::command::{ChangeRecords, RECORDS_PER_CHANGE_MAX};
use squorum_meta::{Command, read};
use squorum_proto::identity::KeyUse;
use squorum_records::RecordKey;
use squorum_store::StoreError;
use tokio::time::sleep;

use crate::node::Node;

const INTERVAL: Duration = Duration::from_secs(60);
/// We allow a key's recorded last-used time to be out of date by up to this much. Updates are kept
/// infrequent because each one invalidates the credential cache on every node.
const AGE_MAX_MS: u64 = 10 * 60 * 1000;

pub(super) async fn run(node: Arc<Node>) {
    loop {
        let what = "could not record when the access keys were last used";
        debug_on_error(what, write(&node).await);
        sleep(INTERVAL).await;
    }
}

async fn write(node: &Node) -> Result<(), StoreError> {
    let mut puts = Vec::new();
    for (id, used) in node.meta.identities.take_uses() {
        if needs_update(node, &id, &used)? {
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
        let _ = node
            .meta
            .propose(&Command::ChangeRecords(Box::new(change)))
            .await;
    }
    Ok(())
}

fn needs_update(node: &Node, id: &str, used: &LastUse) -> Result<bool, StoreError> {
    let owner = RecordKey::access_key_owner(id);
    if read::record(&node.store, owner.as_bytes())?.is_none() {
        // The key has been deleted, and so has the record of its last use. Do not recreate that
        // record.
        return Ok(false);
    }
    let row = read::record(&node.store, RecordKey::key_use(id).as_bytes())?;
    let stored = row.and_then(|(_, value)| KeyUse::decode(value).ok());
    Ok(stored.is_none_or(|stored| {
        stored.at_ms + AGE_MAX_MS < used.at.0
            || (stored.service, stored.region) != (used.service.clone(), used.region.clone())
                && stored.at_ms < used.at.0
    }))
}
