//! The interface between the benchmark and the system under test.
//!
//! Pacing, backlog limits, retries and message accounting are implemented outside the backend, so
//! they work the same way for every system.
#![allow(async_fn_in_trait, reason = "the benchmark is single-threaded")]

use crate::error::Error;
use crate::tag::Tag;
use crate::workload::Workload;

/// A queue in the system under test, open for the duration of one run.
pub trait Backend: Sized {
    type Sender: Sender + 'static;
    type Receiver: Receiver + 'static;

    /// Opens the queue, creating it if necessary.
    async fn open(workload: &Workload, queue: &str) -> Result<Self, Error>;

    /// Opens a connection for a producer. `number` is used to distribute connections across
    /// servers.
    async fn sender(&self, workload: &Workload, number: u64) -> Result<Self::Sender, Error>;

    /// Opens a connection for a consumer.
    async fn receiver(&self, workload: &Workload, number: u64) -> Result<Self::Receiver, Error>;

    /// Deletes the queue. This is called only for a temporary queue.
    async fn delete_queue(self) -> Result<(), Error>;
}

/// Reads messages without receiving them, which the SQS API cannot do.
pub trait Peek: std::fmt::Debug + Send + Sync {
    /// Returns the first bodies in a queue, or `None` if they cannot be read. This blocks.
    fn bodies(&self, queue_url: &str) -> Option<Vec<String>>;
}

pub trait Sender {
    /// Returns the index of the endpoint that the connection currently uses.
    fn endpoint(&self) -> usize;

    /// Sends one message per tag and waits for the server to respond to all of them.
    async fn send(&mut self, tags: &[Tag]) -> Outcome;
}

pub trait Receiver {
    /// The handle used to delete a received message.
    type Handle;

    /// Returns the index of the endpoint that the connection currently uses.
    fn endpoint(&self) -> usize;

    /// Receives up to one batch of messages and calls `each` with the handle and body of every
    /// message.
    ///
    /// Waits up to one second for the first message. On failure, returns a description of the error
    /// for the report.
    async fn receive(&mut self, each: impl FnMut(Self::Handle, &[u8])) -> Result<(), String>;

    async fn delete<'a>(
        &mut self,
        handles: impl ExactSizeIterator<Item = &'a Self::Handle>,
    ) -> Outcome
    where
        Self::Handle: 'a;

    /// Tries to make a message visible again before its visibility timeout ends.
    async fn release(&mut self, _handle: Self::Handle) {}
}

/// The outcome of a send or delete request.
#[derive(Debug, PartialEq, Eq)]
pub enum Outcome {
    Done,
    /// Some entries of the batch failed. The entries not listed in `failed` succeeded.
    Partial {
        failed: Vec<Failure>,
        reason: String,
    },
    /// The request had no effect.
    Rejected {
        is_permanent: bool,
        reason: String,
    },
    /// The request may or may not have taken effect, because the response was missing or
    /// inconclusive.
    Unknown {
        reason: String,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Failure {
    pub position: usize,
    /// Whether the failure is permanent, so that a retry would fail too.
    pub is_permanent: bool,
}
