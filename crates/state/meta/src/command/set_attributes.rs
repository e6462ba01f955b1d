use squorum_proto::{MalformedError, meta as proto};
use squorum_store::{StoreError, View};
use squorum_types::{AttributeChanges, AttributeConflict, QueueId, RedriveError};

use super::attributes::first_fifo_only;
use super::context::Context;
use super::redrive;
use crate::request_id::RequestId;
use crate::{Cluster, MetaRejection, Outcome, QueueKey};

/// Changes a queue's attributes. This increments the queue's version and schedules an update of the
/// shards that hold the queue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetAttributes {
    pub queue: QueueId,
    pub changes: AttributeChanges,
    pub request_id: RequestId,
    /// Whether to reject the command if the resulting attributes are incompatible with each other.
    /// The check must run when the command is applied, because the proposer cannot see concurrent
    /// changes.
    pub rejects_conflicts: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SetAttributesOutcome {
    /// The attributes were set, either by this command or by an earlier proposal of the same
    /// command.
    Set,
    Conflict(AttributeConflict),
    /// The new redrive policy specifies a dead-letter queue that this queue cannot use.
    RedriveRejected(RedriveError),
    /// The queue does not exist or has been deleted.
    NoSuchQueue,
}

impl From<&SetAttributes> for proto::SetAttributes {
    fn from(set: &SetAttributes) -> Self {
        proto::SetAttributes {
            queue: set.queue.0,
            changes: Some((&set.changes).into()),
            request_id: set.request_id.encode(),
            rejects_conflicts: set.rejects_conflicts,
        }
    }
}

impl SetAttributes {
    pub(super) fn decode(set: &proto::SetAttributes) -> Result<SetAttributes, MalformedError> {
        let changes = set.changes.as_ref().ok_or(MalformedError("changes"))?;
        Ok(SetAttributes {
            queue: QueueId(set.queue),
            changes: changes.try_into()?,
            request_id: RequestId::decode(&set.request_id)?,
            rejects_conflicts: set.rejects_conflicts,
        })
    }

    pub(super) fn apply<V: View>(
        self,
        context: &mut Context<'_, V>,
        cluster: &Cluster,
    ) -> Result<Outcome, StoreError> {
        let Some(mut record) = context.live_queue(self.queue)? else {
            return Ok(Outcome::SetAttributes(SetAttributesOutcome::NoSuchQueue));
        };
        if !record.info.attributes.is_fifo()
            && let Some(attribute) = first_fifo_only(&self.changes)
        {
            return Ok(Outcome::Rejected(MetaRejection::FifoOnly { attribute }));
        }
        if record.set_by != Some(self.request_id) {
            if self.rejects_conflicts
                && let Some(conflict) = self.changes.conflict_with(&record.info.attributes)
            {
                let conflict = SetAttributesOutcome::Conflict(conflict);
                return Ok(Outcome::SetAttributes(conflict));
            }
            let before = record.info.attributes.clone();
            // Update only the attributes. Anything that was derived from them when the queue was
            // created, such as the partition count, stays the same.
            self.changes.apply_to(&mut record.info.attributes);
            let (key, attributes) = (QueueKey::from_info(&record.info), &record.info.attributes);
            if matches!(self.changes.redrive_policy, Some(Some(_)))
                && let Some(rejection) = redrive::rejection(context, &key, attributes)?
            {
                let rejected = SetAttributesOutcome::RedriveRejected(rejection);
                return Ok(Outcome::SetAttributes(rejected));
            }
            let after = attributes.redrive_policy.as_ref();
            let source = (&key, record.info.id);
            redrive::retarget(context, source, before.redrive_policy.as_ref(), after);
            context.put_changed_attributes(cluster, &mut record, self.request_id);
            redrive::apply_allow_policy(context, cluster, &before, &record)?;
        }
        Ok(Outcome::SetAttributes(SetAttributesOutcome::Set))
    }
}
