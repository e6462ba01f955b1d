//! Leaves out requests that only tell of a commit, where a later request tells of it too.
//!
//! openraft tells a peer of every commit at once, by a request without entries unless there are new
//! ones. On a busy stream there soon will be: such a request waits a moment for them. Most are then
//! left out, and with them half of what a peer reads and answers.
//!
//! The moment is measured by the time that the commit took, so it suits every machine and disk. A stream
//! is busy while entries have followed its commits within that moment.
//!
//! A request is left out only if a later one, which is sent, says all that it says.

use std::time::Duration;

use openraft::raft::AppendEntriesRequest;
use tokio::time::Instant;

use crate::raft_types::TypeConfig;

/// A commit waits so many times as long as it took, within these limits.
const DELAY_FACTOR: u32 = 3;
const DELAY_MIN: Duration = Duration::from_millis(1);
const DELAY_MAX: Duration = Duration::from_millis(10);
/// So many entries in a row make a stream busy: more than one message's send, receive and delete.
const BUSY_STREAK: u32 = 4;

type Request = AppendEntriesRequest<TypeConfig>;

#[derive(Default)]
pub(super) struct CommitHold {
    held: Option<Request>,
    /// When the last entries went.
    sent_at: Option<Instant>,
    /// Until when the first commit after them may wait.
    until: Option<Instant>,
    /// Requests with entries in a row that came in time to carry a commit.
    streak: u32,
}

impl CommitHold {
    /// The request, if it is to be sent now.
    pub(super) fn admit(&mut self, request: Request, now: Instant) -> Option<Request> {
        // It carries the same commit or a later one.
        self.held = None;
        if !request.entries.is_empty() {
            self.streak = match self.until.take() {
                Some(until) if until < now => 0,
                _ => self.streak.saturating_add(1),
            };
            self.sent_at = Some(now);
            return Some(request);
        }
        let took = now - self.sent_at.unwrap_or(now);
        let delay = (took * DELAY_FACTOR).clamp(DELAY_MIN, DELAY_MAX);
        let until = *self.until.get_or_insert(now + delay);
        if self.streak < BUSY_STREAK || until <= now {
            return Some(request);
        }
        self.held = Some(request);
        None
    }

    /// Ends when the request that is held has waited long enough.
    pub(super) async fn waited(&self) {
        match self.until.filter(|_| self.held.is_some()) {
            Some(until) => tokio::time::sleep_until(until).await,
            None => std::future::pending().await,
        }
    }

    /// The request that is held, to be sent now.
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

    fn busy(now: Instant) -> CommitHold {
        let mut hold = CommitHold::default();
        for _ in 0..BUSY_STREAK {
            assert_eq!(commit(hold.admit(request(1, false), now)), Some(1));
            assert_eq!(commit(hold.admit(request(1, true), now)), Some(1));
        }
        hold
    }

    #[test]
    fn commits_go_at_once_after_a_wait_in_vain() {
        let now = Instant::now();
        let mut hold = busy(now);
        assert_eq!(commit(hold.admit(request(2, false), now)), None);
        assert_eq!(commit(hold.release()), Some(2));
        let later = now + 2 * DELAY_MIN;
        assert_eq!(commit(hold.admit(request(3, false), later)), Some(3));
        assert_eq!(commit(hold.admit(request(3, true), later)), Some(3));
        assert_eq!(commit(hold.admit(request(4, false), later)), Some(4));
    }

    #[tokio::test(start_paused = true)]
    async fn the_newest_commit_waits_as_long_as_the_first_would() {
        for (took_ms, waits_ms) in [(0, 1), (2, 6), (500, 10)] {
            let mut hold = busy(Instant::now());
            tokio::time::advance(Duration::from_millis(took_ms)).await;
            let began = Instant::now();
            assert!(hold.admit(request(2, false), began).is_none());
            let later = began + DELAY_MIN / 2;
            assert!(hold.admit(request(3, false), later).is_none());
            hold.waited().await;
            assert_eq!(began.elapsed(), Duration::from_millis(waits_ms));
            assert_eq!(commit(hold.release()), Some(3));
            assert_eq!(commit(hold.release()), None);
        }
    }

    #[test]
    fn entries_carry_what_waited() {
        let now = Instant::now();
        let mut hold = busy(now);
        assert!(hold.admit(request(2, false), now).is_none());
        assert_eq!(commit(hold.admit(request(2, true), now)), Some(2));
        assert_eq!(commit(hold.release()), None);
    }
}
