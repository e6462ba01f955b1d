//! Validates redrive policies, and maintains the index that is used to find the source queues of a
//! dead-letter queue.

use std::ops::Range;

use squorum_proto::meta as proto;
use squorum_store::{Cursor, StoreError, Txn, View};
use squorum_types::{Feature, QueueArn, QueueAttributes, QueueId, RedriveError, RedrivePolicy};

use super::context::Context;
use crate::{Cluster, QueueKey, QueueRecord, WorkKind, keys, read, rows};

/// Validates the redrive policy in `attributes`. Returns `None` if the policy is valid or absent.
pub(super) fn rejection<V: View>(
    context: &Context<'_, V>,
    key: &QueueKey,
    attributes: &QueueAttributes,
) -> Result<Option<RedriveError>, StoreError> {
    let Some(policy) = &attributes.redrive_policy else {
        return Ok(None);
    };
    let target = QueueKey::from(&policy.target);
    if target.region != key.region {
        return Ok(Some(RedriveError::OtherRegion));
    }
    if target.account != key.account {
        return Ok(Some(RedriveError::OtherAccount));
    }
    let missing = Ok(Some(RedriveError::TargetMissing));
    let Some(target) = rows::get_name(&context.txn, &keys::name_of(&target))? else {
        return missing;
    };
    let Some(target) = context.live_queue(target)? else {
        return missing;
    };
    let target_attributes = &target.info.attributes;
    if target_attributes.is_fifo() != attributes.is_fifo() {
        return Ok(Some(RedriveError::OtherKind));
    }
    let allowed = target_attributes.allows_redrive_from(&QueueArn::from(key));
    Ok((!allowed).then_some(RedriveError::NotAllowed))
}

/// Updates the dead-letter index after a queue's redrive policy has changed, so that the queue is
/// listed under its new dead-letter queue.
pub(super) fn retarget<V: View>(
    context: &mut Context<'_, V>,
    (key, queue): (&QueueKey, QueueId),
    before: Option<&RedrivePolicy>,
    after: Option<&RedrivePolicy>,
) {
    let target = |policy: &RedrivePolicy| QueueKey::from(&policy.target);
    let (before, after) = (before.map(target), after.map(target));
    if before == after {
        return;
    }
    if let Some(before) = before {
        let row = keys::dead_letter_source(&before, key);
        context.txn.delete(&row);
    }
    if let Some(after) = after {
        let row = keys::dead_letter_source(&after, key);
        rows::put(&mut context.txn, row, &proto::NameRow { queue: queue.0 });
    }
}

/// Reconfigures every queue that uses `target` as its dead-letter queue. This is needed when a
/// dead-letter queue is deleted and created again, because the new queue has a different ID.
pub(super) fn reconfigure_sources<V: View>(
    context: &mut Context<'_, V>,
    cluster: &Cluster,
    target: &QueueKey,
) -> Result<(), StoreError> {
    for source in sources(context, keys::dead_letter_sources(target, None))? {
        reconfigure(context, cluster, source);
    }
    Ok(())
}

/// Handles a change to the redrive allow policy of `target`. Any source queue that has gained or
/// lost permission to use `target` is reconfigured.
pub(super) fn apply_allow_policy<V: View>(
    context: &mut Context<'_, V>,
    cluster: &Cluster,
    before: &QueueAttributes,
    target: &QueueRecord,
) -> Result<(), StoreError> {
    let after = &target.info.attributes;
    if !cluster.feature_level.has(Feature::RedriveAllowPolicy)
        || before.redrive_allow_policy == after.redrive_allow_policy
    {
        return Ok(());
    }
    let range = keys::dead_letter_sources(&QueueKey::from_info(&target.info), None);
    for source in sources(context, range)? {
        let arn = source.info.arn();
        if before.allows_redrive_from(&arn) != after.allows_redrive_from(&arn) {
            reconfigure(context, cluster, source);
        }
    }
    Ok(())
}

/// Reconfigures every source queue that is not allowed to use its dead-letter queue. Runs once,
/// when the cluster enables [`Feature::RedriveAllowPolicy`].
pub(super) fn apply_all_allow_policies<V: View>(
    context: &mut Context<'_, V>,
    cluster: &Cluster,
) -> Result<(), StoreError> {
    for source in sources(context, keys::all_dead_letter_sources())? {
        let target = read::redrive_target(&context.txn, &source.info)?;
        if target.is_some_and(|it| !it.attributes.allows_redrive_from(&source.info.arn())) {
            reconfigure(context, cluster, source);
        }
    }
    Ok(())
}

/// Returns the live source queues in the given range of the dead-letter index.
fn sources<V: View>(
    context: &Context<'_, V>,
    range: Range<Vec<u8>>,
) -> Result<Vec<QueueRecord>, StoreError> {
    let mut sources = Vec::new();
    let mut cursor = context.txn.scan(&range.start..&range.end)?;
    while cursor.advance()? {
        let row: proto::NameRow = rows::decode(cursor.value_bytes().unwrap_or_default())?;
        sources.extend(context.live_queue(QueueId(row.queue))?);
    }
    Ok(sources)
}

fn reconfigure<V: View>(context: &mut Context<'_, V>, cluster: &Cluster, mut source: QueueRecord) {
    source.info.version += 1;
    context.put_queue(&source);
    context.add_work(cluster, &source, WorkKind::Configure, source.info.version);
}
