//! The queues of the source cluster. Each has a fixed number and its own purpose.

use squorum_types::QueueAttributes;

use super::keys::{Encryption, KMS_KEY};
use super::plan::Plan;
use crate::history::{QueueNumber, QueuePlan};

/// This queue is empty in every backup, and has the same ID and shards as one of the target's own.
/// A long poll on that one keeps waiting throughout the restore, and is then woken.
pub(super) const UNUSED: QueueNumber = 0;
pub(super) const PASSED: QueueNumber = 1;
/// A move task returns the messages in this dead-letter queue to [`FAILING`].
pub(super) const DEAD: QueueNumber = 2;
pub(super) const FAILING: QueueNumber = 3;
pub(super) const DEAD_FIFO: QueueNumber = 4;
pub(super) const FAILING_FIFO: QueueNumber = 5;
pub(super) const STANDARD: QueueNumber = 6;
/// The delay of this queue leaves messages in the backup that are not visible yet.
pub(super) const DELAYED_FIFO: QueueNumber = 7;
/// A client holds the messages in these two queues for an hour.
pub(super) const HELD: QueueNumber = 8;
pub(super) const HELD_FIFO: QueueNumber = 9;
/// This queue never has a consumer, so only its retention period can empty it.
pub(super) const EXPIRING: QueueNumber = 10;
/// A client passes the jobs in this queue on to [`PASSED`], which has no consumer in the source.
pub(super) const JOBS: QueueNumber = 11;
/// The queues from this number on are created just before a backup.
pub(super) const FIRST_LATE: QueueNumber = 12;

/// Returns a queue with a short visibility timeout, whose type follows from its name.
pub(crate) fn queue(name: &str) -> QueuePlan {
    let mut attributes = if name.ends_with(".fifo") {
        QueueAttributes::fifo()
    } else {
        QueueAttributes::standard()
    };
    attributes.visibility_timeout_seconds = 1;
    QueuePlan::new(name, attributes)
}

pub(super) fn of_source(plan: &Plan) -> Vec<QueuePlan> {
    let names: [&str; FIRST_LATE] = [
        "unused",
        "passed",
        "dead",
        "failing",
        "dead.fifo",
        "failing.fifo",
        "standard",
        "delayed.fifo",
        "held",
        "held.fifo",
        "expiring",
        "jobs",
    ];
    let mut queues = Vec::from(names.map(queue));
    for (source, dead) in [(FAILING, DEAD), (FAILING_FIFO, DEAD_FIFO)] {
        let (before, rest) = queues.split_at_mut(source);
        rest[0].redrive_to(source, &mut before[dead], 1);
    }
    queues[UNUSED].has_computed_shards = true;
    queues[DELAYED_FIFO].attributes.delay_seconds = 2;
    queues[EXPIRING].attributes.message_retention_seconds = 3;
    if plan.encryption == Encryption::Kms {
        let attributes = &mut queues[STANDARD].attributes;
        attributes.kms_master_key_id = Some(KMS_KEY.to_owned());
        attributes.sqs_managed_sse_enabled = false;
    }
    queues
}
