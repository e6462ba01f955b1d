//! Restores a shard from a backup.
//!
//! A restore moves the shard through the stages closed, clearing, loading and restored. The shard
//! rejects ordinary commands until it is restored, and afterwards accepts only commands whose
//! gateway knows about the restore. Sessions and the feature level are kept, and every other row
//! comes from the backup.

mod finish;
mod load;
mod usage;

use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::restore::Step;
use squorum_proto::queue::{CloseShard, Outcome, Restore, RestoreProgress, RestoreStage};
use squorum_store::{Key, StoreError, Txn};

pub(crate) use self::finish::floors_after;
use crate::garbage::keys_of;
use crate::keys::{Table, shard_range};
use crate::restore_state::RestoreState;
use crate::shard::Shard;

/// A `Clear` step deletes this many times the step budget of rows.
const CLEAR_BUDGETS: usize = 16;

/// Runs one step and returns the shard's progress, or `None` if the step is malformed. A step that
/// does not match the current stage has no effect, so the caller must check the progress.
pub(crate) fn run<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    restore: &Restore,
) -> Result<Option<Outcome>, StoreError> {
    let (number, before) = (restore.number, shard.row.progress());
    let stage = (before.number == number).then(|| before.stage());
    let is_newer = number > before.number;
    let is_valid = match (&restore.step, stage) {
        (Some(Step::Close(close)), _) if is_newer => {
            if may_close(shard, txn, close)? {
                enter(shard, number, RestoreStage::Closed);
            }
            true
        }
        (Some(Step::Cancel(_)), _) if is_newer || stage == Some(RestoreStage::Closed) => {
            enter(shard, number, RestoreStage::Cancelled);
            true
        }
        (Some(Step::Clear(_)), Some(RestoreStage::Closed | RestoreStage::Clearing)) => {
            clear(shard, txn, number)?;
            true
        }
        (Some(Step::Load(load)), Some(RestoreStage::Loading)) if load.chunk == before.chunks => {
            load::run(shard, txn, load)
        }
        (Some(Step::Finish(finish)), Some(RestoreStage::Loading))
            if finish.chunks == before.chunks =>
        {
            finish::run(shard, txn, finish)?;
            true
        }
        (step, _) => step.is_some(),
    };
    let kind = Some(Kind::Restore(shard.row.progress()));
    Ok(is_valid.then_some(Outcome { kind }))
}

fn enter(shard: &mut Shard, number: u32, stage: RestoreStage) {
    shard.row.restore.get_or_insert_default().progress = Some(RestoreProgress {
        number,
        stage: stage.into(),
        chunks: 0,
    });
}

fn may_close<T: Txn>(shard: &Shard, txn: &T, close: &CloseShard) -> Result<bool, StoreError> {
    let progress = shard.row.progress();
    let is_unfinished =
        progress.number > close.last_finished && progress.stage() != RestoreStage::Cancelled;
    Ok(is_unfinished || !shard.has_held_messages(txn)?)
}

/// Deletes some of the shard's rows, and moves on to loading once none are left.
fn clear<T: Txn>(shard: &mut Shard, txn: &mut T, number: u32) -> Result<(), StoreError> {
    let first = shard.keys.table(Table::Queue).start;
    if shard.row.progress().stage() == RestoreStage::Closed {
        enter(shard, number, RestoreStage::Clearing);
        shard.forget_rows();
        shard.row.restore.get_or_insert_default().clear_position = first.into();
    }
    let budget = shard.limits.step_budget * CLEAR_BUDGETS;
    let row = shard.row.restore.get_or_insert_default();
    let position = std::mem::take(&mut row.clear_position);
    let keys = keys_of(txn, &position, &shard_range(shard.id).end, budget)?;
    match keys.last().filter(|_| keys.len() == budget) {
        Some(last) => row.clear_position = Key::clone(last).into(),
        None => {
            row.source.clear();
            enter(shard, number, RestoreStage::Loading);
        }
    }
    keys.into_iter().for_each(|key| txn.delete(key));
    Ok(())
}
