//! What a run needs of the system that it measures. Pace, backlog, retries and the account of
//! messages are the run's own, so they are the same for every system.
#![allow(async_fn_in_trait, reason = "a run has one thread")]

use crate::error::Error;
use crate::tag::Tag;
use crate::workload::Workload;

/// A queue of some system, for the time of one run.
pub trait Backend: Sized {
    type Sender: Sender + 'static;
    type Receiver: Receiver + 'static;

    /// Finds the queue or makes it.
    async fn open(workload: &Workload, queue: &str) -> Result<Self, Error>;

    /// The connection of a producer. Their numbers spread connections over the servers.
    async fn sender(&self, workload: &Workload, number: u64) -> Result<Self::Sender, Error>;

    /// The connection of a consumer.
    async fn receiver(&self, workload: &Workload, number: u64) -> Result<Self::Receiver, Error>;

    /// Deletes a queue that was made for the run.
    async fn delete_queue(self) -> Result<(), Error>;
}

pub trait Sender {
    /// Sends a message for each tag, and waits until the server has answered for all.
    async fn send(&mut self, tags: &[Tag]) -> Outcome;
}

pub trait Receiver {
    /// Names a received message to the server.
    type Handle;

    /// Gives `each` the handle and the body of up to a batch of messages. Waits a second for the
    /// first one. An error is the reason, for the report.
    async fn receive(&mut self, each: impl FnMut(Self::Handle, &[u8])) -> Result<(), String>;

    async fn delete<'a>(
        &mut self,
        handles: impl ExactSizeIterator<Item = &'a Self::Handle>,
    ) -> Outcome
    where
        Self::Handle: 'a;
}

/// What became of a send or delete of one message or a batch.
#[derive(Debug, PartialEq, Eq)]
pub enum Outcome {
    Done,
    /// Positions in the batch of the entries that failed; the others are done.
    Partial {
        failed: Vec<Failure>,
        reason: String,
    },
    /// Nothing was done.
    Rejected {
        is_final: bool,
        reason: String,
    },
    /// There was no answer, or one that says nothing about what was done.
    Unknown {
        reason: String,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Failure {
    pub position: usize,
    /// Trying again is of no use.
    pub is_final: bool,
}
