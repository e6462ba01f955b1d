//! Restores the metadata from a backup.
//!
//! The backup's rows are first collected in a staging table, and then replace the cluster's
//! definitions in a single entry. Readers therefore never see a mixture of both, and the cluster's
//! own users remain valid until the restore finishes.

mod replace;

use bytes::Bytes;
use squorum_proto::backup::Row;
use squorum_proto::meta::restore::Step;
use squorum_proto::{MalformedError, meta as proto};
use squorum_store::{StoreError, Txn, View};
use squorum_types::Feature;

use crate::cluster::Cluster;
use crate::command::context::Context;
use crate::command::outcome::{MetaRejection, Outcome};
use crate::keys;
use crate::restore_state::RestoreState;

/// Maximum size of a backup's metadata. It bounds the work and memory of the final entry.
pub const RESTORED_BYTES_MAX: u64 = 512 << 20;

/// One step of a restore. The outcome is the resulting state, which the caller must check, because
/// a step that does not match the current state has no effect.
#[derive(Clone, Debug, PartialEq)]
pub enum Restore {
    /// Starts a restore, unless the same backup is already being restored.
    Begin {
        backup: String,
        last_finished: u32,
    },
    Stage {
        number: u32,
        chunk: u64,
        rows: Vec<Row>,
    },
    Finish {
        number: u32,
        chunks: u64,
        /// The records that describe this cluster and must not be replaced.
        kept_records: Vec<Bytes>,
    },
    Cancel {
        number: u32,
    },
}

// The generated `Row` type does not derive `Eq`, although it only contains bytes.
impl Eq for Restore {}

impl From<&Restore> for proto::Restore {
    fn from(restore: &Restore) -> Self {
        let step = match restore.clone() {
            Restore::Begin {
                backup,
                last_finished,
            } => Step::Begin(proto::BeginRestore {
                backup,
                last_finished,
            }),
            Restore::Stage {
                number,
                chunk,
                rows,
            } => Step::Stage(proto::StageRows {
                number,
                chunk,
                rows,
            }),
            Restore::Finish {
                number,
                chunks,
                kept_records,
            } => Step::Finish(proto::FinishRestore {
                number,
                chunks,
                kept_records,
            }),
            Restore::Cancel { number } => Step::Cancel(number),
        };
        proto::Restore { step: Some(step) }
    }
}

impl Restore {
    pub(super) fn decode(restore: &proto::Restore) -> Result<Restore, MalformedError> {
        let is_valid = |row: &Row| row.key.first().is_some_and(|it| keys::is_backed_up(*it));
        match restore.step.clone() {
            Some(Step::Begin(begin)) if !begin.backup.is_empty() => Ok(Restore::Begin {
                backup: begin.backup,
                last_finished: begin.last_finished,
            }),
            Some(Step::Stage(stage)) if stage.rows.iter().all(is_valid) => Ok(Restore::Stage {
                number: stage.number,
                chunk: stage.chunk,
                rows: stage.rows,
            }),
            Some(Step::Finish(finish)) => Ok(Restore::Finish {
                number: finish.number,
                chunks: finish.chunks,
                kept_records: finish.kept_records,
            }),
            Some(Step::Cancel(number)) => Ok(Restore::Cancel { number }),
            _ => Err(MalformedError("restore step")),
        }
    }

    pub(super) fn apply<V: View>(
        self,
        context: &mut Context<'_, V>,
        cluster: &Cluster,
    ) -> Result<Outcome, StoreError> {
        let malformed = |what| Ok(Outcome::Rejected(MetaRejection::Malformed(what)));
        if !cluster.feature_level.has(Feature::Restore) {
            return malformed("command for the feature level");
        }
        let mut state = RestoreState::read(&context.txn)?;
        let active = state.is_in_progress().then_some(state.number);
        match self {
            Restore::Begin {
                backup,
                last_finished,
            } if last_finished == state.last_finished
                && (active.is_none() || backup != state.backup) =>
            {
                replace::delete_range(context, keys::all_staged())?;
                (state.number, state.backup) = (state.number + 1, backup);
                (state.chunks, state.staged_bytes) = (0, 0);
            }
            Restore::Stage {
                number,
                chunk,
                rows,
            } if active == Some(number) && chunk == state.chunks => {
                let sizes = rows.iter().map(|row| row.key.len() + row.value.len());
                state.staged_bytes += sizes.sum::<usize>() as u64;
                if state.staged_bytes > RESTORED_BYTES_MAX {
                    return malformed("size of the metadata");
                }
                for row in rows {
                    context.txn.put_bytes(keys::staged(&row.key), row.value);
                }
                state.chunks += 1;
            }
            Restore::Finish {
                number,
                chunks,
                kept_records,
            } if active == Some(number) && chunks == state.chunks => {
                if !replace::run(context, cluster, &mut state, &kept_records)? {
                    return malformed("metadata in the backup");
                }
                state.last_finished = number;
            }
            Restore::Cancel { number } if active == Some(number) => {
                replace::delete_range(context, keys::all_staged())?;
                (state.last_finished, state.backup) = (number, String::new());
            }
            _ => return Ok(Outcome::Restore(state)),
        }
        state.write(&mut context.txn);
        context.applied.restore_changed = true;
        Ok(Outcome::Restore(state))
    }
}
