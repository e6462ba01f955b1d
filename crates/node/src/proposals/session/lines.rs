//! Requests wait in two lines: those that carry many bytes, and all others.
//!
//! A receive or a delete is small. In one line with sends of large messages it would wait for all their
//! bytes, and consumers would fall behind their producers. So each line has batches of its own.

use squorum_proto::queue::command::Operation;
use tokio::sync::mpsc::{self, Receiver, Sender};

use crate::proposals::request::Request;

/// Requests that wait in a line, at most; who comes then waits for room.
const REQUESTS_MAX: usize = 4096;
/// From so many bytes of messages on a request goes with the bulk.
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

/// One of a kind for each line.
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

/// The ends where requests get in line, and where they are served.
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
    /// Where the operation's request gets in line.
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
