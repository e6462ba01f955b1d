//! Assigns sequence numbers to requests and groups them into batches.

use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use prost::Message;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::{Command, OpenSession};
use squorum_types::Entropy;
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::GatewaySession;
use super::request_queues::RequestClass;
use crate::error::unavailable;
use crate::proposals::entry::{ENTRY_BYTES_MAX, ENTRY_COMMANDS_MAX};
use crate::requests::numbers::{OpenNumber, SequenceNumbers};
use crate::requests::request::{PendingRelease, Reply, Request, RequestOptions};

/// A command that has been assigned a sequence number.
pub(super) struct NumberedCommand {
    pub(super) number: OpenNumber,
    /// The encoded command. This is the gateway's only copy of the message bodies.
    pub(super) command: Bytes,
    pub(super) is_receive: bool,
    /// Whether the command came with another request instead of being queued itself.
    pub(super) is_companion: bool,
    pub(super) reply: Option<oneshot::Sender<Reply>>,
    pub(super) terms: RequestOptions,
    /// If this command undoes a receive, this field keeps the receive's sequence number open until
    /// the command completes.
    pub(super) _released: Option<PendingRelease>,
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
    /// Returns the commands that must come at the start of the next batch. The first batch starts
    /// with a command that opens the session, and later batches need nothing.
    ///
    /// Call this before numbering any other command, because the shard rejects commands from a
    /// session that has not been opened.
    pub(super) fn opening_commands(&self) -> Vec<NumberedCommand> {
        let opens = self.numbers.lock().is_new();
        opens.then(|| self.open_session()).into_iter().collect()
    }

    /// Builds a batch from `request` and as many queued requests of the same class as will fit.
    pub(super) fn build_batch_from(
        &mut self,
        class: RequestClass,
        request: Request,
    ) -> NumberedBatch {
        let mut commands = self.opening_commands();
        self.add_request(request, &mut commands);
        self.build_batch(class, commands)
    }

    /// Builds a batch from `commands` and as many queued requests of the given class as will fit.
    pub(super) fn build_batch(
        &mut self,
        class: RequestClass,
        mut commands: Vec<NumberedCommand>,
    ) -> NumberedBatch {
        let mut bytes = encoded_bytes(&commands);
        while commands.len() < ENTRY_COMMANDS_MAX && bytes < ENTRY_BYTES_MAX {
            let count = commands.len();
            if class == RequestClass::Ordinary
                && let Ok(release) = self.releases.try_recv()
            {
                commands.extend(self.number_release(release));
            } else if let Ok(request) = self.requests.get_mut(class).try_recv() {
                self.add_request(request, &mut commands);
            } else {
                break;
            }
            bytes += encoded_bytes(&commands[count..]);
        }
        NumberedBatch {
            class,
            commands,
            numbers: Arc::clone(&self.numbers),
            deadline: self.route.deadline(),
            may_be_renumbered: true,
        }
    }

    fn open_session(&self) -> NumberedCommand {
        self.numbered(Operation::OpenSession(OpenSession {}), 0)
    }

    fn numbered(&self, operation: Operation, restore_number: u32) -> NumberedCommand {
        let number = OpenNumber {
            number: self.numbers.lock().open(),
            numbers: Arc::clone(&self.numbers),
        };
        let is_receive = matches!(operation, Operation::Receive(_));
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
            terms: RequestOptions::default(),
            _released: None,
        }
    }

    fn add_request(&self, mut request: Request, commands: &mut Vec<NumberedCommand>) {
        let mut companions = std::mem::take(&mut request.companions);
        // A poll may have ended since it was claimed, and its receive would have to be undone.
        companions
            .retain(|it| !(matches!(it.operation, Operation::Receive(_)) && it.reply.is_closed()));
        commands.push(self.number(request));
        commands.extend(companions.into_iter().map(|companion| NumberedCommand {
            is_companion: true,
            ..self.number(companion)
        }));
    }

    fn number(&self, request: Request) -> NumberedCommand {
        NumberedCommand {
            reply: Some(request.reply),
            terms: request.terms,
            ..self.numbered(request.operation, request.restore_number)
        }
    }

    /// Assigns a sequence number to a command that undoes a receive. Returns `None` if the
    /// receive's session has expired, in which case it can no longer be undone.
    pub(super) fn number_release(&self, release: PendingRelease) -> Option<NumberedCommand> {
        if !release.is_of(&self.numbers) {
            return None;
        }
        self.route.metrics().releases.increment();
        let numbered = self.numbered(release.operation(), self.fence.last_finished().number);
        Some(NumberedCommand {
            _released: Some(release),
            ..numbered
        })
    }

    pub(super) fn renumber(&self, expired: ExpiredBatch) -> NumberedBatch {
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
                terms: command.terms,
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
