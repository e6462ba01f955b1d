//! Tracks how much message data a gateway has sent to a shard without receiving a response yet.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Once a gateway has this many bytes pending for a shard, its sends are enough to fill whole log
/// entries. At that point, it gains nothing by sending to the same shard as the other gateways.
const FULL_BYTES: usize = 1024 * 1024;
/// A larger send counts as this size. It loads the log writer, which all shards share, so another shard
/// would not be faster. In the same shard, receives and deletes can overtake it.
const SEND_BYTES_MAX: usize = 32 * 1024;
/// Fixed overhead that is counted for each message in addition to its size.
const MESSAGE_BYTES: usize = 1024;

/// The total size of the messages that this gateway has sent to a shard and that are still awaiting
/// a response. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct PendingSends(Arc<AtomicUsize>);

/// A guard that counts one send as pending until it is dropped.
#[derive(Debug)]
pub(crate) struct PendingSend<'a> {
    all: &'a AtomicUsize,
    bytes: usize,
}

impl PendingSends {
    pub(crate) fn has_capacity(&self) -> bool {
        self.0.load(Ordering::Relaxed) < FULL_BYTES
    }

    pub(crate) fn enter(&self, messages: usize, bytes: usize) -> PendingSend<'_> {
        let bytes = (bytes + messages * MESSAGE_BYTES).min(SEND_BYTES_MAX);
        self.0.fetch_add(bytes, Ordering::Relaxed);
        PendingSend {
            all: &self.0,
            bytes,
        }
    }
}

impl Drop for PendingSend<'_> {
    fn drop(&mut self) {
        self.all.fetch_sub(self.bytes, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn capacity_is_freed_when_a_send_completes() {
        let sends = PendingSends::default();
        let small = sends.enter(1, 1000);
        let mut large = vec![sends.enter(1, FULL_BYTES)];
        assert!(sends.has_capacity());
        large.extend((1..FULL_BYTES / SEND_BYTES_MAX).map(|_| sends.enter(1, FULL_BYTES)));
        assert!(!sends.has_capacity());
        drop(large);
        assert!(sends.has_capacity());
        drop(small);
        assert_eq!(sends.0.load(Ordering::Relaxed), 0);
    }
}
