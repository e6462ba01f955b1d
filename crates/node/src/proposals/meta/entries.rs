//! Combines the commands that reach the leader of the metadata group into log entries. One shared
//! entry is in flight at a time, and the commands that arrive meanwhile form the next one.

use bytes::Bytes;
use prost::Message;
use squorum_proto::meta::{Command, Entry};
use squorum_types::Feature;
use tokio::sync::{Mutex, oneshot};

use super::MetaHandle;
use crate::proposals::{SubmitError, proposer::submit_error};

/// An entry also deletes this many expired calls, so deleting them keeps up with any load.
const COMMANDS_MAX: usize = 64;
/// A larger command gets its own entry.
const SHARED_BYTES_MAX: usize = 8 * 1024;

type Proposed = Result<u64, SubmitError>;

#[derive(Default)]
pub(super) struct Waiting {
    commands: parking_lot::Mutex<Vec<(Command, oneshot::Sender<Proposed>)>>,
    /// Held by the caller that proposes for all. If it is canceled, their outcomes are unknown.
    turn: Mutex<()>,
}

impl MetaHandle {
    /// Proposes a command and returns the index of its entry. Fails if this node is not the leader.
    pub(crate) async fn propose_locally(&self, command: Command) -> Proposed {
        if !self.has_feature(Feature::MetadataBatches) || command.encoded_len() > SHARED_BYTES_MAX {
            return self.propose_entry(vec![command]).await;
        }
        let (waiting, (reply, mut replied)) = (&self.waiting.commands, oneshot::channel());
        waiting.lock().retain(|(_, reply)| !reply.is_closed());
        waiting.lock().push((command, reply));
        loop {
            let _turn = tokio::select! {
                biased;
                index = &mut replied => return index.unwrap_or(Err(SubmitError::OutcomeUnknown)),
                turn = self.waiting.turn.lock() => turn,
            };
            let taken = Vec::from_iter(waiting.lock().extract_if(.., |_| true).take(COMMANDS_MAX));
            let (commands, replies): (Vec<_>, Vec<_>) = taken.into_iter().unzip();
            if !commands.is_empty() {
                let index = self.propose_entry(commands).await;
                replies.into_iter().for_each(|it| _ = it.send(index));
            }
        }
    }

    async fn propose_entry(&self, commands: Vec<Command>) -> Proposed {
        self.log_clock.wait_until_known().await;
        let _in_flight = self.gate.enter().await;
        let stamp = self.log_clock.stamp();
        let entry = Entry {
            now_ms: stamp.now.0,
            // Always allow the entry to advance the group's log clock by any amount. This is safe
            // for two reasons: the leader's own timestamps never jump, and no message depends on
            // this clock. It times short periods, such as the one-minute waits before a queue
            // name can be reused or a queue can be purged again, and the retention of call outcomes.
            first_stamp: true,
            wall_ahead_ms: stamp.wall_ahead_ms,
            commands,
        };
        let applied = self.group.propose(Bytes::from(entry.encode_to_vec())).await;
        applied.map_err(|error| submit_error(&error))
    }
}
