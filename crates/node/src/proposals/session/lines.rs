//! Separates requests into two queues, one for large payloads and one for everything else.
//!
//! Receives and deletes are small. If they shared a queue with large sends, they would wait for all
//! of that data to be written, and consumers would fall behind producers. Each queue therefore
//! forms its own batches.

use squorum_proto::queue::command::Operation;
use tokio::sync::mpsc::{self, Receiver, Sender};

use crate::proposals::request::Request;

/// Maximum number of requests in each queue. Senders wait when the queue is full.
const REQUESTS_MAX: usize = 4096;
/// Payload size at which a request goes to the bulk queue.
const BULK_BYTES: usize = 32 * 1024;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Line {
    Ordinary,
    Bulk,
}

impl Line {
    fn of(operation: &Operation) -> Line {
        let bytes: usize = match operation {
            Operation::Send(send) => send.messages.iter().map(|it| it.envelope.len()).sum(),
            Operation::Publish(publish) => {
                let fan_out_batches = publish
                    .publications
                    .iter()
                    .flat_map(|it| &it.fan_out_batches);
                fan_out_batches
                    .map(|fan_out_batch| fan_out_batch.envelope.len())
                    .sum()
            }
            _ => 0,
        };
        match bytes {
            ..BULK_BYTES => Line::Ordinary,
            _ => Line::Bulk,
        }
    }
}

/// One value for each request class.
#[derive(Clone, Debug, Default)]
pub(super) struct Lines<T> {
    pub(super) ordinary: T,
    pub(super) bulk: T,
}

impl<T> Lines<T> {
    pub(super) fn of(&mut self, line: Line) -> &mut T {
        match line {
            Line::Ordinary => &mut self.ordinary,
            Line::Bulk => &mut self.bulk,
        }
    }
}

/// Creates the two request queues and returns their senders and receivers.
pub(super) fn lines() -> (Lines<Sender<Request>>, Lines<Receiver<Request>>) {
    let (ordinary, ordinary_requests) = mpsc::channel(REQUESTS_MAX);
    let (bulk, bulk_requests) = mpsc::channel(REQUESTS_MAX);
    let requests = Lines {
        ordinary: ordinary_requests,
        bulk: bulk_requests,
    };
    (Lines { ordinary, bulk }, requests)
}

impl Lines<Sender<Request>> {
    /// Returns the sender of the queue that `operation` belongs in.
    pub(super) fn for_operation(&self, operation: &Operation) -> &Sender<Request> {
        match Line::of(operation) {
            Line::Ordinary => &self.ordinary,
            Line::Bulk => &self.bulk,
        }
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use squorum_proto::queue::{Delete, NewMessage, Send};

    use super::*;

    #[test]
    fn only_large_sends_are_bulk() {
        let send = |bytes: usize| {
            let message = NewMessage {
                envelope: Bytes::from(vec![0; bytes]),
                ..NewMessage::default()
            };
            let messages = vec![message; 2];
            Line::of(&Operation::Send(Send {
                messages,
                ..Send::default()
            }))
        };
        assert_eq!(send(BULK_BYTES / 2 - 1), Line::Ordinary);
        assert_eq!(send(BULK_BYTES / 2), Line::Bulk);
        let delete = Operation::Delete(Delete::default());
        assert_eq!(Line::of(&delete), Line::Ordinary);
    }
}
