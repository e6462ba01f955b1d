//! Status findings about encryption at rest, derived from the members' reports.

use std::collections::BTreeMap;

use squorum_cluster::{Finding, NodeReport, Severity};
use squorum_proto::cluster::UnreadableMessages;

/// The progress of enabling encryption at rest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// The cluster's current feature level does not support encryption.
    AwaitsUpgrade,
    NoMasterKey,
    Encrypting,
}

/// Returns the findings about encryption at rest. `reports` must contain only the reports of live
/// members.
pub(super) fn findings(reports: &[&NodeReport], stage: Stage) -> Vec<Finding> {
    let mut findings: Vec<_> = reports.iter().filter_map(|it| kms_failure(it)).collect();
    findings.extend(pending(reports, stage));
    let mut by_queue = BTreeMap::<&str, &UnreadableMessages>::new();
    for messages in reports.iter().flat_map(|it| &it.encryption.unreadable) {
        // Several nodes may fail on the same messages, so use the highest count instead of the sum.
        let known = by_queue.entry(&messages.queue_arn).or_insert(messages);
        if messages.count > known.count {
            *known = messages;
        }
    }
    findings.extend(by_queue.into_values().map(unreadable));
    findings
}

fn kms_failure(report: &NodeReport) -> Option<Finding> {
    let failure = &report.encryption.kms_failure;
    (!failure.is_empty()).then(|| Finding {
        severity: Severity::Warning,
        what: format!("node {} cannot use its KMS", report.node),
        why: failure.clone(),
        next_step: "check the KMS, the key in --kms-key and the node's AWS credentials; do not \
                    restart nodes meanwhile, because a node needs the KMS to start serving"
            .to_owned(),
    })
}

fn pending(reports: &[&NodeReport], stage: Stage) -> Option<Finding> {
    let has_keys = |it: &&NodeReport| it.encryption.is_configured || !it.master_keys.is_empty();
    let (configured, others): (Vec<&NodeReport>, Vec<_>) =
        reports.iter().copied().partition(has_keys);
    if configured.is_empty() || stage == Stage::Encrypting {
        return None;
    }
    let others: Vec<_> = others.iter().map(|it| it.node.to_string()).collect();
    // These cases are mostly informational so that the cluster stays healthy during the rolling
    // restart that enables encryption.
    let (severity, why) = match others.is_empty() {
        true if stage == Stage::AwaitsUpgrade => (
            Severity::Info,
            "encryption begins after `squorum upgrade finish`".to_owned(),
        ),
        true => (
            Severity::Warning,
            "the members do not all have the same master key yet".to_owned(),
        ),
        false => (
            Severity::Info,
            format!("these nodes have no keys: {}", others.join(", ")),
        ),
    };
    Some(Finding {
        severity,
        what: "encryption is pending, and new messages are still stored in plaintext".to_owned(),
        why,
        next_step: "start every member with the same --master-key-file or a working \
                    --kms-endpoint; `squorum keys` shows the keys of each node"
            .to_owned(),
    })
}

fn unreadable(messages: &UnreadableMessages) -> Finding {
    let (count, queue) = (messages.count, &messages.queue_arn);
    let noun = if count == 1 { "message" } else { "messages" };
    let more = match count > messages.message_ids.len() as u64 {
        true => " and others",
        false => "",
    };
    Finding {
        severity: Severity::Warning,
        what: format!(
            "{count} {noun} in {queue} cannot be decrypted: {}{more}",
            messages.message_ids.join(", ")
        ),
        why: messages.reason.clone(),
        next_step: "restore access to the KMS key; the messages are kept until their retention \
                    period ends, and are delivered as soon as the key works"
            .to_owned(),
    }
}
