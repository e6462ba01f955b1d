//! The gateway's part in delivery controls. The shards enforce them (see ADR 35).

use std::sync::Arc;
use std::time::Duration;

use squorum_meta::WorkKind;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{Credit, GrantCredit, ReportCredit};
use squorum_queue::CreditNotice;
use squorum_types::controls::{Controls, PREFIX};
use squorum_types::service::{QueueInfo, ServiceError};
use squorum_types::{PartitionId, QueueId, QueueTags};
use tokio::time::{Instant, sleep};

use crate::error::{internal, unavailable};
use crate::operations::Gateway;

/// Interval between checks whether all partitions have reported to a ledger.
const REPORT_PAUSE: Duration = Duration::from_millis(10);

impl Gateway {
    /// Parses the controls among tags that the front end has validated. Returns `None` if there are none.
    pub(super) fn controls_in(&self, tags: &QueueTags) -> Result<Option<Controls>, ServiceError> {
        if !tags.keys().any(|key| key.starts_with(PREFIX)) {
            return Ok(None);
        }
        let controls = Controls::from_tags(tags).map(Some);
        controls.map_err(|(key, error)| internal(&format!("the tag {key} {error}")))
    }

    /// Waits until a change to the controls holds on every shard, and the ledger can lend again.
    pub(super) async fn await_controls(&self, old: &QueueInfo) -> Result<(), ServiceError> {
        self.node.work.drive(old.id, WorkKind::Configure).await?;
        let has_new_epoch = |it: &Arc<QueueInfo>| it.limits_epoch > old.limits_epoch;
        let Some(queue) = self.node.meta.queue(old.id)?.filter(has_new_epoch) else {
            return Ok(());
        };
        // The ledger ignores a report without a sequence number, but still returns its state.
        let probe = CreditNotice::Report(Credit {
            epoch: queue.limits_epoch,
            ..Credit::default()
        });
        let (first, deadline) = (first_partition(queue.id), self.request_deadline());
        while Instant::now() < deadline {
            match self.send_credit_notice(&queue, first, probe).await? {
                Kind::Ledger(ledger) if !ledger.is_open => sleep(REPORT_PAUSE).await,
                _ => return Ok(()),
            }
        }
        Err(unavailable(
            "some partitions of the queue have not started to use the new limits",
        ))
    }

    /// Proposes a notice of the partition `from` to the shard of its recipient.
    pub(crate) async fn send_credit_notice(
        &self,
        queue: &Arc<QueueInfo>,
        from: PartitionId,
        notice: CreditNotice,
    ) -> Result<Kind, ServiceError> {
        let (to, operation) = match notice {
            CreditNotice::Report(credit) => {
                let (from, credit) = (Some(from.into()), Some(credit));
                let report = Operation::ReportCredit(ReportCredit { from, credit });
                (first_partition(queue.id), report)
            }
            CreditNotice::Grant { index, epoch, loan } => {
                let to = PartitionId { index, ..from };
                let grant = GrantCredit {
                    partition: Some(to.into()),
                    epoch,
                    loan: Some(loan),
                };
                (to, Operation::GrantCredit(grant))
            }
        };
        if to.index >= queue.partition_count {
            return Err(unavailable(
                "this node has not learned of the partition yet",
            ));
        }
        let executed = self.execute(queue, to, |_| operation.clone());
        Ok(executed.await?.0.kind)
    }
}

pub(super) fn first_partition(queue: QueueId) -> PartitionId {
    PartitionId { queue, index: 0 }
}
