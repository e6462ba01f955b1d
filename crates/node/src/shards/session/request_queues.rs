//! Separates requests into two queues, one for large payloads and one for everything else.
//!
//! Receives and deletes are small. If they shared a queue with large sends, they would wait for all
//! of that data to be written, and consumers would fall behind producers. Each queue therefore
//! forms its own batches.

use prost::Message;
use squorum_proto::queue::command::Operation;
use tokio::sync::mpsc::{self, Receiver, Sender};

use crate::requests::request::Request;

/// Maximum number of requests in each queue. Senders wait when the queue is full.
const REQUESTS_MAX: usize = 4096;
/// Requests with a payload of at least this size go to the bulk queue.
const BULK_BYTES: usize = 32 * 1024;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RequestClass {
    Ordinary,
    Bulk,
}

impl RequestClass {
    fn for_operation(operation: &Operation) -> RequestClass {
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
            Operation::ReplaceNamed(replace) => replace.encoded_len(),
            Operation::Restore(restore) => restore.encoded_len(),
            _ => 0,
        };
        match bytes {
            ..BULK_BYTES => RequestClass::Ordinary,
            _ => RequestClass::Bulk,
        }
    }
}

/// Holds a separate value for ordinary requests and for bulk requests.
#[derive(Clone, Debug, Default)]
pub(super) struct PerClass<T> {
    pub(super) ordinary: T,
    pub(super) bulk: T,
}

impl<T> PerClass<T> {
    pub(super) fn get_mut(&mut self, class: RequestClass) -> &mut T {
        match class {
            RequestClass::Ordinary => &mut self.ordinary,
            RequestClass::Bulk => &mut self.bulk,
        }
    }
}

/// Creates the two request queues and returns their senders and receivers.
pub(super) fn request_queues() -> (PerClass<Sender<Request>>, PerClass<Receiver<Request>>) {
    let (ordinary, ordinary_requests) = mpsc::channel(REQUESTS_MAX);
    let (bulk, bulk_requests) = mpsc::channel(REQUESTS_MAX);
    let requests = PerClass {
        ordinary: ordinary_requests,
        bulk: bulk_requests,
    };
    (PerClass { ordinary, bulk }, requests)
}

impl PerClass<Sender<Request>> {
    /// Returns the sender of the queue that `operation` belongs in.
    pub(super) fn for_operation(&self, operation: &Operation) -> &Sender<Request> {
        match RequestClass::for_operation(operation) {
            RequestClass::Ordinary => &self.ordinary,
            RequestClass::Bulk => &self.bulk,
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
            RequestClass::for_operation(&Operation::Send(Send {
                messages,
                ..Send::default()
            }))
        };
        assert_eq!(send(BULK_BYTES / 2 - 1), RequestClass::Ordinary);
        assert_eq!(send(BULK_BYTES / 2), RequestClass::Bulk);
        let delete = Operation::Delete(Delete::default());
        assert_eq!(RequestClass::for_operation(&delete), RequestClass::Ordinary);
    }
}
