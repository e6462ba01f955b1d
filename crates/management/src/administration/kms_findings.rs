//! Status findings about encryption at rest, derived from the members' reports.

use std::collections::BTreeMap;

use squorum_cluster::{Finding, FindingKind, NodeNames, NodeReport};
use squorum_proto::cluster::UnreadableMessages;

/// How far the cluster has progressed in enabling encryption at rest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    NoMasterKey,
    Encrypting,
}

/// Returns the findings about encryption at rest. `reports` must contain only the reports of live
/// members.
pub(super) fn findings(reports: &[&NodeReport], names: &NodeNames, stage: Stage) -> Vec<Finding> {
    let failures = reports.iter().filter_map(|it| kms_failure(it, names));
    let mut findings: Vec<_> = failures.collect();
    findings.extend(pending(reports, names, stage));
    let mut by_queue = BTreeMap::<&str, &UnreadableMessages>::new();
    for messages in reports.iter().flat_map(|it| &it.encryption.unreadable) {
        // Several nodes may be unable to decrypt the same messages. Use the highest count instead
        // of the sum, so that those messages are not counted twice.
        let known = by_queue.entry(&messages.queue_arn).or_insert(messages);
        if messages.count > known.count {
            *known = messages;
        }
    }
    findings.extend(by_queue.into_values().map(unreadable));
    findings
}

fn kms_failure(report: &NodeReport, names: &NodeNames) -> Option<Finding> {
    let failure = &report.encryption.kms_failure;
    (!failure.is_empty()).then(|| {
        Finding::new(
            FindingKind::KmsUnavailable,
            format!("node {} cannot use its KMS", names.label(report.node)),
            format!(
                "The last attempt failed: {}.",
                failure.trim_end_matches('.')
            ),
            "Check that the KMS is reachable, that --kms-key names a usable key, and that \
             the node's AWS credentials are valid. Do not restart any node until the \
             problem is fixed, because a restarted node cannot serve requests without the \
             KMS.",
        )
    })
}

fn pending(reports: &[&NodeReport], names: &NodeNames, stage: Stage) -> Option<Finding> {
    let has_keys = |it: &&NodeReport| it.encryption.is_configured || !it.master_keys.is_empty();
    let (configured, others): (Vec<&NodeReport>, Vec<_>) =
        reports.iter().copied().partition(has_keys);
    if configured.is_empty() || stage == Stage::Encrypting {
        return None;
    }
    let others: Vec<_> = others.iter().map(|it| names.label(it.node)).collect();
    let why = match others.is_empty() {
        true => "The members do not all have the same master key yet.".to_owned(),
        false => format!("These nodes have no master key: {}.", others.join(", ")),
    };
    let finding = Finding::new(
        FindingKind::EncryptionPending,
        "encryption is pending, and new messages are still stored in plaintext",
        why,
        "Start every member with the same --master-key-file or with a working \
         --kms-endpoint. To see which keys each node has, run `squorum keys`.",
    );
    // Raise the severity to a warning only if every member has a master key but the keys differ. It
    // is normal for some members to have no key during the rolling restart that enables encryption,
    // and a warning would make the cluster appear unhealthy for that whole time.
    Some(finding.escalate_if(others.is_empty()))
}

fn unreadable(messages: &UnreadableMessages) -> Finding {
    let (count, queue) = (messages.count, &messages.queue_arn);
    let noun = if count == 1 { "message" } else { "messages" };
    let more = match count > messages.message_ids.len() as u64 {
        true => " and others",
        false => "",
    };
    let reason = messages.reason.trim_end_matches('.');
    Finding::new(
        FindingKind::MessagesUndecryptable,
        format!(
            "{count} {noun} in {queue} cannot be decrypted: {}{more}",
            messages.message_ids.join(", ")
        ),
        format!("Decryption failed: {reason}."),
        "Restore access to the KMS key. The affected messages stay in the queue until \
         their retention period expires, and they will be delivered as soon as they can be \
         decrypted.",
    )
}
