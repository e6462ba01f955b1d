//! Assigns sequence numbers to requests and groups them into batches.

use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use prost::Message;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::{Command, OpenSession, Tick};
use squorum_types::Entropy;
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::request_queues::RequestClass;
use super::{GatewaySession, SessionState};
use crate::error::unavailable;
use crate::proposals::entry::{ENTRY_BYTES_MAX, ENTRY_COMMANDS_MAX};
use crate::requests::numbers::{OpenNumber, SequenceNumbers};
use crate::requests::request::{Reply, Request, RequestOptions};
use crate::requests::settlement::PendingRelease;

/// Maximum number of releases in a batch. The rest is left to requests, which would otherwise wait
/// without a deadline while the releases are retried.
const BATCH_RELEASES_MAX: usize = ENTRY_COMMANDS_MAX / 2;

/// A command that has been assigned a sequence number.
pub(super) struct NumberedCommand {
    pub(super) number: OpenNumber,
    /// The encoded command. This is the gateway's only copy of the message bodies.
    pub(super) command: Bytes,
    pub(super) is_receive: bool,
    /// Whether the command came with another request instead of being queued itself.
    pub(super) is_companion: bool,
    pub(super) reply: Option<oneshot::Sender<Reply>>,
    pub(super) options: RequestOptions,
    /// If this command undoes a receive, this field keeps the receive's sequence number open until
    /// the command completes.
    pub(super) released: Option<PendingRelease>,
}

impl NumberedCommand {
    /// Tells the caller that the command may or may not take effect.
    pub(super) fn fail(&mut self, reason: &'static str) {
        if let Some(reply) = self.reply.take() {
            let _ = reply.send(Err(unavailable(reason).into()));
        }
    }
}

/// Commands that are submitted as one batch.
pub(super) struct NumberedBatch {
    pub(super) class: RequestClass,
    pub(super) commands: Vec<NumberedCommand>,
    pub(super) numbers: Arc<Mutex<SequenceNumbers>>,
    pub(super) deadline: Instant,
    /// Whether the commands may be retried in a new session, with new sequence numbers, if the
    /// current session has expired. This is only allowed if none of the commands has already been
    /// executed or renumbered.
    pub(super) may_be_renumbered: bool,
}

impl NumberedBatch {
    pub(super) fn bytes(&self) -> usize {
        encoded_bytes(&self.commands)
    }
}

/// Commands that the shard has rejected because their session had expired.
pub(super) struct ExpiredBatch {
    pub(super) class: RequestClass,
    pub(super) commands: Vec<NumberedCommand>,
    pub(super) deadline: Instant,
}

impl GatewaySession {
    /// Returns the commands that must come at the start of the next batch. Until the shard has opened
    /// the session, each batch starts with a command that opens it.
    ///
    /// Call this before numbering any other command, because the shard rejects commands from a
    /// session that has not been opened.
    fn opening_commands(&mut self) -> Vec<NumberedCommand> {
        if self.state != SessionState::New {
            return Vec::new();
        }
        self.state = SessionState::Opening;
        vec![self.open_session()]
    }

    /// Builds a batch from the waiting releases, `first`, and as many queued requests of the given
    /// class as will fit. Returns `None` if there is nothing to submit.
    ///
    /// Without `first`, the batch is always written to the log, so that it can carry a confirmation.
    pub(super) fn build_batch(
        &mut self,
        class: RequestClass,
        mut first: Option<Request>,
    ) -> Option<NumberedBatch> {
        let mut commands = self.opening_commands();
        if class == RequestClass::Ordinary {
            let releases = self.settlements.take_releases(BATCH_RELEASES_MAX);
            commands.extend(
                releases
                    .into_iter()
                    .filter_map(|it| self.number_release(it)),
            );
        }
        if first.is_none() && commands.is_empty() {
            commands.push(self.own_command(Operation::Tick(Tick::default())));
        }
        let mut bytes = encoded_bytes(&commands);
        while commands.len() < ENTRY_COMMANDS_MAX && bytes < ENTRY_BYTES_MAX {
            let queue = self.requests.get_mut(class);
            let Some(request) = first.take().or_else(|| queue.try_recv().ok()) else {
                break;
            };
            let count = commands.len();
            self.add_request(request, &mut commands);
            bytes += encoded_bytes(&commands[count..]);
        }
        (!commands.is_empty()).then(|| NumberedBatch {
            class,
            commands,
            numbers: Arc::clone(&self.numbers),
            deadline: self.route.deadline(),
            may_be_renumbered: true,
        })
    }

    fn own_command(&self, operation: Operation) -> NumberedCommand {
        self.numbered(operation, self.fence.last_finished().number)
    }

    fn open_session(&self) -> NumberedCommand {
        self.numbered(Operation::OpenSession(OpenSession {}), 0)
    }

    fn numbered(&self, operation: Operation, restore_number: u32) -> NumberedCommand {
        let is_receive = matches!(operation, Operation::Receive(_));
        let number = OpenNumber {
            number: self.numbers.lock().open(),
            numbers: Arc::clone(&self.numbers),
            unsettled: is_receive.then(|| self.settlements.track()),
        };
        let command = Command {
            number: number.number,
            restore_number,
            operation: Some(operation),
        };
        NumberedCommand {
            number,
            command: command.encode_to_vec().into(),
            is_receive,
            is_companion: false,
            reply: None,
            options: RequestOptions::default(),
            released: None,
        }
    }

    fn add_request(&self, mut request: Request, commands: &mut Vec<NumberedCommand>) {
        let companions = std::mem::take(&mut request.companions);
        commands.extend(self.number(request));
        let companions = companions.into_iter().filter_map(|it| self.number(it));
        commands.extend(companions.map(|companion| NumberedCommand {
            is_companion: true,
            ..companion
        }));
    }

    /// Returns `None` for a receive that is not worth submitting.
    fn number(&self, mut request: Request) -> Option<NumberedCommand> {
        if let Operation::Receive(receive) = &mut request.operation {
            if request.reply.is_closed() || self.settlements.is_full() {
                let error = unavailable("the shard has yet to undo earlier receives");
                let _ = request.reply.send(Err(error.into()));
                return None;
            }
            receive.node = self.route.link.node().0;
        }
        Some(NumberedCommand {
            reply: Some(request.reply),
            options: request.options,
            ..self.numbered(request.operation, request.restore_number)
        })
    }

    /// Assigns a sequence number to a command that undoes a receive. Returns `None` if the
    /// receive's session has expired, in which case it can no longer be undone.
    fn number_release(&self, release: PendingRelease) -> Option<NumberedCommand> {
        if !release.is_of(&self.numbers) {
            return None;
        }
        let numbered = self.own_command(release.operation());
        Some(NumberedCommand {
            released: Some(release),
            ..numbered
        })
    }

    pub(super) fn renumber(&mut self, expired: ExpiredBatch) -> NumberedBatch {
        let ExpiredBatch {
            class,
            commands,
            deadline,
        } = expired;
        let mut renumbered = self.opening_commands();
        renumbered.extend(commands.into_iter().map(|command| {
            let (operation, restore_number) = decode(&command.command);
            NumberedCommand {
                reply: command.reply,
                options: command.options,
                ..self.numbered(operation, restore_number)
            }
        }));
        NumberedBatch {
            class,
            commands: renumbered,
            numbers: Arc::clone(&self.numbers),
            deadline,
            may_be_renumbered: false,
        }
    }
}

fn encoded_bytes(commands: &[NumberedCommand]) -> usize {
    commands.iter().map(|command| command.command.len()).sum()
}

/// Returns the operation and the restore number of an encoded command.
fn decode(command: &Bytes) -> (Operation, u32) {
    let command = Command::decode(command.clone()).ok();
    let parts = command.and_then(|command| Some((command.operation?, command.restore_number)));
    parts.expect("a command encoded by this node should decode")
}

/// Generates a random session ID. The ID is never 0, which means "no session".
pub(super) fn session_id(entropy: &dyn Entropy) -> u64 {
    entropy.next_u64().max(1)
}
