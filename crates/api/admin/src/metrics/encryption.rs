//! Metrics for encryption at rest and the KMS.

use std::fmt;

use squorum_management::EncryptionObservation;
use squorum_types::QueueArn;

use super::encoder::MetricsEncoder;

pub(super) fn write(
    encoder: &mut MetricsEncoder<'_>,
    encryption: &EncryptionObservation,
) -> fmt::Result {
    encoder.gauge(
        "squorum_encryption_pending",
        "1 if this node is configured for encryption at rest but new messages are still \
         stored in plaintext, otherwise 0",
        u64::from(encryption.is_pending),
    )?;
    encoder.gauge(
        "squorum_kms_failing",
        "1 if this node's KMS requests are failing, otherwise 0",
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
    encoder.gauges(
        "squorum_unreadable_messages",
        "Number of messages that this node recently failed to decrypt. The messages remain \
         in their queue",
        series,
    )
}
