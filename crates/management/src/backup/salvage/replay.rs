//! Applies a survivor's log to a copy of the state.

use prost::Message;
use squorum_consensus::{EntryLog, proposal_of};
use squorum_log::LogId;
use squorum_meta::Meta;
use squorum_proto::{meta, queue};
use squorum_queue::{Limits, Shard};
use squorum_store::{Overlay, StateStore};
use squorum_types::GroupId;

/// Amount of log that is read and applied at a time.
const REPLAY_BYTES: usize = 8 << 20;

/// Applies the rest of the log. This includes entries that the survivor did not know to be
/// committed, because the lost leader may already have acknowledged them.
pub(super) fn replay<L: EntryLog>(
    log: &L,
    store: &StateStore,
    group: GroupId,
    applied: Option<LogId>,
    last: LogId,
) -> Result<(), Box<dyn std::error::Error>> {
    let mut machine = match group.shard() {
        Some(id) => Machine::Shard(Box::new(Shard::open(store, id, Limits::default())?)),
        None => Machine::Meta(Box::new(Meta::open(store)?)),
    };
    let mut next = applied.map_or(0, |applied| applied.index + 1);
    while next <= last.index {
        let entries = log.read(group, next..last.index + 1, REPLAY_BYTES)?;
        if entries.first().is_none_or(|entry| entry.id.index != next) {
            return Err(format!("log entry {next} is missing").into());
        }
        next += entries.len() as u64;
        let mut txn = Overlay::new(store);
        for entry in entries {
            match (proposal_of(entry)?, &mut machine) {
                (Some(entry), Machine::Shard(shard)) => {
                    shard.apply(&mut txn, &queue::Entry::decode(entry)?, false)?;
                }
                (Some(entry), Machine::Meta(meta)) => {
                    meta.apply(&mut txn, &meta::Entry::decode(entry)?)?;
                }
                (None, _) => {}
            }
        }
        txn.commit()?;
    }
    Ok(())
}

enum Machine {
    Meta(Box<Meta>),
    Shard(Box<Shard>),
}
