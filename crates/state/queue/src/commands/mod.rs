//! Command handlers. Each submodule applies one type of command to the shard and returns its
//! outcome.

mod accept_transfers;
mod act_on_messages;
mod change_visibility;
mod configure;
mod credit;
mod defer;
mod delete;
mod drop_queue;
mod move_messages;
mod publish;
mod purge;
mod raise_feature_level;
mod receive;
mod release;
mod replace_named;
mod send;
mod tick;
mod truncate_outbox;

use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{
    Command, Done, EntryResult, EntryResults, Outcome, Partition as PartitionName, Rejected,
    RejectionReason,
};
use squorum_store::{StoreError, Txn};
use squorum_types::{Feature, PartitionId};

use crate::partition::{CommandId, Partition};
use crate::queues::LiveQueue;
use crate::restore;
use crate::restore_state::RestoreState;
use crate::shard::{CommandResult, Shard};
use crate::step::Step;

/// Maximum number of transfers in a single command.
const TRANSFERS_MAX: usize = 1024;

/// Executes a command. The caller must have checked that the command is not a retry.
pub(crate) fn run<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    session: u64,
    command: &Command,
    wants_bodies: bool,
) -> Result<CommandResult, StoreError> {
    match &command.operation {
        Some(Operation::OpenSession(_)) => Ok(done().into()),
        Some(Operation::RaiseFeatureLevel(raise)) => {
            raise_feature_level::run(shard, txn, raise).map(CommandResult::from)
        }
        Some(Operation::Restore(step)) if Feature::Restore.is_enabled_at(shard.feature_level()) => {
            let outcome = restore::run(shard, txn, step)?;
            Ok(outcome
                .unwrap_or_else(|| rejected(RejectionReason::Malformed))
                .into())
        }
        Some(Operation::EndEarlierSessions(end))
            if Feature::ConfirmedReceives.is_enabled_at(shard.feature_level()) =>
        {
            shard.sessions.end_earlier(txn, end.node, session);
            Ok(done().into())
        }
        _ if !shard.row.accepts(command.restore_number) => {
            Ok(rejected(RejectionReason::Restoring).into())
        }
        _ => run_on_queues(shard, txn, session, command, wants_bodies)
            .inspect(|result| shard.track_use(command, &result.outcome)),
    }
}

/// Executes a command that reads or changes queues.
pub(crate) fn run_on_queues<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    session: u64,
    command: &Command,
    wants_bodies: bool,
) -> Result<CommandResult, StoreError> {
    let number = command.number;
    let id = CommandId { session, number };
    match &command.operation {
        Some(Operation::Tick(tick)) => tick::run(shard, txn, tick).map(CommandResult::from),
        Some(Operation::Configure(configure)) => {
            configure::run(shard, txn, configure).map(CommandResult::from)
        }
        Some(Operation::Drop(drop)) => drop_queue::run(shard, txn, drop).map(CommandResult::from),
        Some(Operation::Purge(purge)) => purge::run(shard, txn, purge).map(CommandResult::from),
        Some(Operation::Send(send)) => {
            let (name, version) = (&send.partition, send.version);
            with_partition(shard, txn, name, version, false, |partition, step| {
                send::run_within_limit(partition, step, &send.messages)
            })
        }
        Some(Operation::Receive(receive)) => receive::run(shard, txn, id, receive, wants_bodies),
        Some(Operation::Delete(delete)) => {
            let (name, version) = (&delete.partition, delete.version);
            with_partition(shard, txn, name, version, false, |partition, step| {
                delete::run(partition, step, delete)
            })
        }
        Some(Operation::ChangeVisibility(change)) => {
            let (name, version) = (&change.partition, change.version);
            with_partition(shard, txn, name, version, false, |partition, step| {
                change_visibility::run(partition, step, change)
            })
        }
        Some(Operation::Defer(defer))
            if Feature::DeferredMessages.is_enabled_at(shard.feature_level()) =>
        {
            let (name, version) = (&defer.partition, defer.version);
            with_partition(shard, txn, name, version, false, |partition, step| {
                defer::run(partition, step, defer)
            })
        }
        Some(Operation::ActOnMessages(command)) => act_on_messages::run(shard, txn, command),
        Some(Operation::ReplaceNamed(command)) => replace_named::run(shard, txn, command),
        Some(Operation::ReportCredit(report)) => credit::report(shard, txn, report),
        Some(Operation::GrantCredit(grant)) => credit::grant(shard, txn, grant),
        Some(Operation::Release(release)) => {
            release::run(shard, txn, session, number, release).map(CommandResult::from)
        }
        Some(Operation::AcceptTransfers(accept)) => {
            accept_transfers::run(shard, txn, accept).map(CommandResult::from)
        }
        Some(Operation::TruncateOutbox(truncate)) => {
            truncate_outbox::run(shard, txn, truncate).map(CommandResult::from)
        }
        Some(Operation::MoveMessages(command)) => {
            move_messages::run(shard, txn, command, wants_bodies)
        }
        Some(Operation::Publish(publish)) => {
            publish::run(shard, txn, publish).map(CommandResult::from)
        }
        Some(
            Operation::OpenSession(_)
            | Operation::EndEarlierSessions(_)
            | Operation::RaiseFeatureLevel(_)
            | Operation::Restore(_)
            | Operation::Defer(_),
        )
        | None => Ok(rejected(RejectionReason::Malformed).into()),
    }
}

/// Runs `operation` on the partition that a command refers to.
///
/// The command is rejected if the queue is unknown or has been dropped. It is also rejected if the
/// gateway and the shard have different versions of the queue's settings.
fn with_partition<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    name: &Option<PartitionName>,
    version: u64,
    wants_bodies: bool,
    operation: impl FnOnce(&mut Partition, &mut Step<'_, T>) -> Result<Outcome, StoreError>,
) -> Result<CommandResult, StoreError> {
    let Some(Ok(id)) = name.as_ref().map(PartitionId::try_from) else {
        return Ok(rejected(RejectionReason::Malformed).into());
    };
    let queue = shard.queues.get(txn, shard.keys, id.queue)?;
    if queue.as_ref().is_some_and(|queue| queue.dropped) {
        return Ok(rejected(RejectionReason::QueueDropped).into());
    }
    let Some(queue) = queue.and_then(LiveQueue::new) else {
        return Ok(rejected(RejectionReason::VersionUnknown).into());
    };
    if queue.version() != version {
        let old = queue.version() > version;
        let rejection = if old {
            RejectionReason::VersionOld
        } else {
            RejectionReason::VersionUnknown
        };
        return Ok(rejected_with_version(rejection, queue.version()).into());
    }
    shard.in_partition(txn, id, &queue, wants_bodies, operation)
}

pub(crate) fn done() -> Outcome {
    Outcome {
        kind: Some(Kind::Done(Done {})),
    }
}

pub(crate) fn released() -> Outcome {
    Outcome {
        kind: Some(Kind::Released(Done {})),
    }
}

pub(crate) fn rejected(rejection: RejectionReason) -> Outcome {
    rejected_with_version(rejection, 0)
}

fn rejected_with_version(rejection: RejectionReason, version: u64) -> Outcome {
    Outcome {
        kind: Some(Kind::Rejected(Rejected {
            rejection: rejection.into(),
            version,
        })),
    }
}

fn entry_results(results: Vec<EntryResult>) -> Outcome {
    let results = results.into_iter().map(i32::from).collect();
    Outcome {
        kind: Some(Kind::Results(EntryResults { results })),
    }
}
