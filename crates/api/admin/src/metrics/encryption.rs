//! Encryption at rest and the KMS.

use std::fmt;

use squorum_node::EncryptionObservation;
use squorum_types::QueueArn;

use super::sheet::MetricsEncoder;

pub(super) fn write(
    sheet: &mut MetricsEncoder<'_>,
    encryption: &EncryptionObservation,
) -> fmt::Result {
    sheet.gauge(
        "squorum_encryption_pending",
        "1 if this node is configured to encrypt, but new messages are still stored in plaintext",
        u64::from(encryption.is_pending),
    )?;
    sheet.gauge(
        "squorum_kms_failing",
        "1 if this node cannot use its KMS",
        u64::from(encryption.is_kms_failing),
    )?;
    let queues = encryption.unreadable.iter();
    let queues = queues.filter_map(|(arn, count)| Some((QueueArn::parse(arn)?, *count)));
    let queues: Vec<_> = queues.collect();
    let series = queues.iter().map(|(arn, count)| {
        let labels = [
            ("account", arn.account.as_str()),
            ("region", arn.region.as_str()),
            ("queue", arn.name.as_str()),
        ];
        (labels, *count)
    });
    sheet.gauges(
        "squorum_unreadable_messages",
        "Messages that this node has recently failed to decrypt and that are kept in their queue",
        series,
    )
}
