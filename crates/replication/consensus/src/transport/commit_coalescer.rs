//! Reduces replication traffic by sending the commit index along with the next batch of entries.
//!
//! openraft notifies a peer of every commit immediately, using an empty request if there are no new
//! entries. On a busy stream, new entries usually follow soon and can carry the commit index, so
//! the empty request is delayed briefly. Most empty requests are then never sent, which halves the
//! number of requests that a peer has to handle.
//!
//! The delay is proportional to the latency of the commit without the wire time, so it adapts to the
//! speed of the machine and its disk, and does not grow with distance. A stream is considered busy as
//! long as new entries keep arriving within that delay.
//!
//! A delayed request is only dropped when a newer request is sent in its place.

use std::time::Duration;

use openraft::raft::AppendEntriesRequest;
use tokio::time::Instant;

use crate::raft_types::TypeConfig;

/// A commit notification is delayed by this multiple of the commit latency, clamped to the range
/// from `DELAY_MIN` to `DELAY_MAX`.
const DELAY_FACTOR: u32 = 3;
const DELAY_MIN: Duration = Duration::from_millis(1);
const DELAY_MAX: Duration = Duration::from_millis(10);
/// A stream is considered busy once this many batches of entries have been sent in quick
/// succession. The value is high enough that a client does not make the stream busy just by
/// sending, receiving and deleting a single queue message.
const BUSY_STREAK: u32 = 4;

type Request = AppendEntriesRequest<TypeConfig>;

#[derive(Default)]
pub(super) struct CommitCoalescer {
    held: Option<Request>,
    /// The time at which entries were last sent.
    sent_at: Option<Instant>,
    /// The time until which a commit notification may be delayed. It is set by the first
    /// notification after a batch of entries, and later notifications do not extend it.
    until: Option<Instant>,
    /// The number of consecutive batches of entries that arrived before the deadline for sending a
    /// separate commit notification.
    streak: u32,
}

impl CommitCoalescer {
    /// Returns `request` if it should be sent immediately, or `None` if it has been delayed.
    pub(super) fn admit(
        &mut self,
        request: Request,
        wire: Duration,
        now: Instant,
    ) -> Option<Request> {
        // The new request supersedes the delayed one, because its commit index is at least as high.
        self.held = None;
        if !request.entries.is_empty() {
            self.streak = match self.until.take() {
                Some(until) if until < now => 0,
                _ => self.streak.saturating_add(1),
            };
            self.sent_at = Some(now);
            return Some(request);
        }
        let took = (now - self.sent_at.unwrap_or(now)).saturating_sub(wire);
        let delay = (took * DELAY_FACTOR).clamp(DELAY_MIN, DELAY_MAX);
        let until = *self.until.get_or_insert(now + delay);
        if self.streak < BUSY_STREAK || until <= now {
            return Some(request);
        }
        self.held = Some(request);
        None
    }

    /// Waits until the delayed request is due. Never completes if no request is delayed.
    pub(super) async fn wait_until_due(&self) {
        match self.until.filter(|_| self.held.is_some()) {
            Some(until) => tokio::time::sleep_until(until).await,
            None => std::future::pending().await,
        }
    }

    /// Removes and returns the delayed request so that it can be sent.
    pub(super) fn release(&mut self) -> Option<Request> {
        self.held.take()
    }
}

#[cfg(test)]
mod tests {
    use openraft::Entry;
    use openraft::entry::RaftEntry;

    use super::*;
    use crate::raft_types::{RaftVote, log_id};

    const WIRE: Duration = Duration::from_millis(10);

    fn request(commit: u64, entries: bool) -> Request {
        let entry = || Entry::new_blank(log_id(1, commit + 1));
        Request {
            vote: RaftVote::new(1, 1),
            prev_log_id: None,
            leader_commit: Some(log_id(1, commit)),
            entries: if entries { vec![entry()] } else { Vec::new() },
        }
    }

    fn commit(request: Option<Request>) -> Option<u64> {
        request?.leader_commit.map(|id| id.index)
    }

    fn busy(now: Instant) -> CommitCoalescer {
        let mut coalescer = CommitCoalescer::default();
        for _ in 0..BUSY_STREAK {
            assert_eq!(
                commit(coalescer.admit(request(1, false), WIRE, now)),
                Some(1)
            );
            assert_eq!(
                commit(coalescer.admit(request(1, true), WIRE, now)),
                Some(1)
            );
        }
        coalescer
    }

    #[test]
    fn commits_are_sent_immediately_after_a_delay_expires() {
        let now = Instant::now();
        let mut coalescer = busy(now);
        assert_eq!(commit(coalescer.admit(request(2, false), WIRE, now)), None);
        assert_eq!(commit(coalescer.release()), Some(2));
        let later = now + 2 * DELAY_MIN;
        assert_eq!(
            commit(coalescer.admit(request(3, false), WIRE, later)),
            Some(3)
        );
        assert_eq!(
            commit(coalescer.admit(request(3, true), WIRE, later)),
            Some(3)
        );
        assert_eq!(
            commit(coalescer.admit(request(4, false), WIRE, later)),
            Some(4)
        );
    }

    #[tokio::test(start_paused = true)]
    async fn a_later_commit_keeps_the_original_deadline() {
        for (took_ms, waits_ms) in [(0, 1), (10, 1), (12, 6), (500, 10)] {
            let mut coalescer = busy(Instant::now());
            tokio::time::advance(Duration::from_millis(took_ms)).await;
            let began = Instant::now();
            assert!(coalescer.admit(request(2, false), WIRE, began).is_none());
            let later = began + DELAY_MIN / 2;
            assert!(coalescer.admit(request(3, false), WIRE, later).is_none());
            coalescer.wait_until_due().await;
            assert_eq!(began.elapsed(), Duration::from_millis(waits_ms));
            assert_eq!(commit(coalescer.release()), Some(3));
            assert_eq!(commit(coalescer.release()), None);
        }
    }

    #[test]
    fn new_entries_supersede_a_delayed_commit() {
        let now = Instant::now();
        let mut coalescer = busy(now);
        assert!(coalescer.admit(request(2, false), WIRE, now).is_none());
        assert_eq!(
            commit(coalescer.admit(request(2, true), WIRE, now)),
            Some(2)
        );
        assert_eq!(commit(coalescer.release()), None);
    }
}
