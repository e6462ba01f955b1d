//! Formats the text output of `squorum keys`.

use squorum_admin_api::keys::{ClusterKey, ClusterKeyKind, KeyExposure, KeyReport, Plaintext};
use squorum_client::table;
use squorum_types::Timestamp;

pub(super) fn format(keys: &KeyReport) -> String {
    let mut nodes = table::plain(&["NODE", "ID", "MASTER KEYS", "CAN DECRYPT"]);
    let mut by_name = Vec::from_iter(&keys.nodes);
    by_name.sort_by_key(|node| (&node.name, &node.node));
    for node in by_name {
        let master_keys = match node.master_keys.is_empty() {
            true => "none".to_owned(),
            false => node.master_keys.join(" "),
        };
        let can_decrypt = if node.can_decrypt { "yes" } else { "NO" };
        nodes.add_row([&node.name, &node.node, &master_keys, can_decrypt]);
    }
    let heading = match &keys.master_key {
        Some(key) => format!("Encryption at rest is enabled. The active master key is {key}."),
        None => "Encryption at rest is disabled. Messages and secrets are stored in plaintext."
            .to_owned(),
    };
    let pending = pending_master_key(keys).map_or_else(String::new, |it| format!("{it}\n"));
    let mut text = format!("{heading}\n{pending}\n{}", table::text(&nodes));
    if !keys.account_keys.is_empty() {
        let names = keys.account_keys.iter().map(|key| key.name.as_str());
        text += &format!("\nAccount keys: {}\n", names.collect::<Vec<_>>().join(", "));
    }
    for secrets in &keys.secrets {
        let storage = match &secrets.master_key {
            Some(key) => format!("encrypted with {key}"),
            None => "stored in plaintext".to_owned(),
        };
        text += &format!("Secrets {storage}: {}\n", secrets.records);
    }
    if !keys.cluster_keys.is_empty() {
        text += &format!("\n{}", cluster_keys(&keys.cluster_keys));
    }
    text += &needed_kms_keys(keys);
    match &keys.exposure {
        _ if keys.master_key.is_none() => text,
        Some(exposure) => text + &exposed_secrets(exposure) + &exposed_messages(exposure),
        None => {
            text + "\nThis node cannot check whether any keys were stored in plaintext, because it \
                 does not have the master key."
        }
    }
}

fn pending_master_key(keys: &KeyReport) -> Option<String> {
    let key = keys.pending_master_key.as_ref()?;
    Some(format!(
        "The master key {key} is not in use yet. It will take effect a few seconds after \
         all members are running and have loaded it."
    ))
}

pub(super) fn cluster_keys(keys: &[ClusterKey]) -> String {
    let mut rows = table::plain(&["CLUSTER KEY", "STATE"]);
    for key in keys {
        let state = match key.expires_at_ms {
            _ if key.is_current => "current".to_owned(),
            Some(at_ms) => format!("retired; accepted until {}", utc_minute(at_ms)),
            None if key.kind == ClusterKeyKind::Deduplication => "valid".to_owned(),
            None => "pending; if the rotation was interrupted, run it again".to_owned(),
        };
        rows.add_row([format!("{}/{}", key.kind.name(), key.number), state]);
    }
    table::text(&rows)
}

fn utc_minute(at_ms: u64) -> String {
    let at = Timestamp(at_ms).to_utc().unwrap_or_default();
    at.strftime("%F %H:%M UTC").to_string()
}

fn exposed_secrets(exposure: &KeyExposure) -> String {
    if exposure.secrets.is_empty() {
        return "\nNo valid key was ever stored in plaintext.\n".to_owned();
    }
    let mut rows = table::plain(&["KEY", "OWNER", "STORED IN PLAINTEXT"]);
    for secret in &exposure.secrets {
        let plaintext = match secret.plaintext {
            Plaintext::Yes => "yes",
            Plaintext::Possibly => "possibly",
            Plaintext::No => "no",
        };
        let owner = secret.owner.as_deref().unwrap_or("the cluster");
        rows.add_row([&secret.name, owner, plaintext]);
    }
    let mut text = format!(
        "\nWarning: these keys can be read from old files and backups without the master key:\n{}{}",
        table::text(&rows),
        omitted(exposure.secret_count, exposure.secrets.len())
    );
    let secrets = exposure.secrets.iter();
    let cluster_secrets = secrets.clone().filter(|secret| secret.owner.is_none());
    let mut kinds: Vec<_> = cluster_secrets.map(|secret| secret.kind.as_str()).collect();
    kinds.dedup();
    if !kinds.is_empty() {
        text += &format!(
            "To replace the cluster keys, run `squorum keys rotate {}`. The old keys \
             remain in this list until they expire. To invalidate them immediately, add \
             --revoke.\n",
            kinds.join(" ")
        );
    }
    if secrets.into_iter().any(|secret| secret.owner.is_some()) {
        text += "Create new access keys with `squorum user new-key` or `squorum secure \
             --new-root-key`, and then delete the old ones.\n";
    }
    text
}

fn exposed_messages(exposure: &KeyExposure) -> String {
    let mut text = match exposure.plaintext_messages {
        Plaintext::No => String::new(),
        Plaintext::Yes | Plaintext::Possibly => {
            "\nMessages that were sent before encryption was enabled may still be stored in plaintext.\n"
                .to_owned()
        }
    };
    if !exposure.unkeyed_digests.is_empty() {
        text += "\nThese queues and topics compute their deduplication digests without a secret key. An attacker who can\n\
                 read the disk could use a digest to confirm a guess about a message body or deduplication ID.\n\
                 To fix this, recreate the queues and topics:\n";
        text.extend(
            exposure
                .unkeyed_digests
                .iter()
                .map(|arn| format!(" {arn}\n")),
        );
        text += &omitted(
            exposure.unkeyed_digest_count,
            exposure.unkeyed_digests.len(),
        );
    }
    text
}

fn omitted(count: usize, listed: usize) -> String {
    match count.saturating_sub(listed) {
        0 => String::new(),
        more => format!(" ... and {more} more\n"),
    }
}

fn needed_kms_keys(keys: &KeyReport) -> String {
    if keys.kms_keys.is_empty() {
        return String::new();
    }
    let mut needed = table::plain(&["KMS KEY", "MASTER KEYS", "MESSAGES"]);
    for key in &keys.kms_keys {
        let master_keys = match key.master_keys.is_empty() {
            true => "none".to_owned(),
            false => key.master_keys.join(" "),
        };
        let messages = key.messages.unwrap_or_default().to_string();
        needed.add_row([&key.key, &master_keys, &messages]);
    }
    let mut text = format!(
        "\nStored data depends on these KMS keys:\n{}",
        table::text(&needed)
    );
    if let Some(scan) = keys.message_scan {
        if scan.unidentified > 0 {
            text += &format!(
                "This list may be incomplete, because some messages use a KMS key that is \
                 disabled or inaccessible. Affected messages: {}\n",
                scan.unidentified
            );
        }
        if !scan.is_complete {
            text += "Not all messages were scanned, so other KMS keys may also be needed.\n";
        }
    }
    text
}
