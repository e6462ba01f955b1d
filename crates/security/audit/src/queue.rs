use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};
use squorum_shares::{Pool, Share};
use squorum_types::Claimant;

use crate::write_buffer::WriteBuffer;

/// Maximum total size of the lines queued for the writer thread, in bytes. Every line is at least a
/// few hundred bytes long, so this also limits the number of lines.
const WAITING_BYTES_MAX: usize = 4 * 1024 * 1024;

/// A bounded queue that passes lines from request handlers to the writer thread.
#[derive(Debug)]
pub(crate) struct Queue {
    space: Pool,
    state: Mutex<State>,
    /// Signaled when the writer thread has new work.
    changed: Condvar,
    /// Signaled when the writer thread has finished writing a batch.
    written: Condvar,
}

#[derive(Debug, Default)]
struct State {
    waiting: Vec<u8>,
    /// The space that each waiting line occupies.
    shares: Vec<Share>,
    /// Number of lines in the batch that the writer thread is currently writing.
    batch_lines: u64,
    written_lines: u64,
    lost_lines: u64,
    must_reopen: bool,
    /// Whether all handles to the log have been dropped.
    is_closed: bool,
}

/// The next action for the writer thread.
pub(crate) enum Next {
    Write,
    Reopen,
    Exit,
}

impl Default for Queue {
    fn default() -> Queue {
        Queue {
            space: Pool::new(WAITING_BYTES_MAX),
            state: Mutex::default(),
            changed: Condvar::new(),
            written: Condvar::new(),
        }
    }
}

impl Queue {
    /// Appends a line, or drops it if the claimant's share of the queue is full. Never waits for the
    /// writer thread.
    pub(crate) fn push(&self, claimant: Claimant, line: &[u8]) {
        let mut state = self.state.lock();
        let Some(share) = self.space.try_acquire(claimant, line.len()) else {
            state.lost_lines += 1;
            return;
        };
        if state.waiting.is_empty() {
            self.changed.notify_one();
        }
        state.waiting.extend_from_slice(line);
        state.shares.push(share);
    }

    pub(crate) fn reopen(&self) {
        self.state.lock().must_reopen = true;
        self.changed.notify_one();
    }

    pub(crate) fn close(&self) {
        self.state.lock().is_closed = true;
        self.changed.notify_one();
    }

    pub(crate) fn lost_lines(&self) -> u64 {
        self.state.lock().lost_lines
    }

    pub(crate) fn written_lines(&self) -> u64 {
        self.state.lock().written_lines
    }

    /// Waits up to `timeout` for all lines queued so far to be written. Returns the number of lines
    /// that remain unwritten.
    pub(crate) fn flush(&self, timeout: Duration) -> u64 {
        let deadline = Instant::now() + timeout;
        let mut state = self.state.lock();
        let awaited_lines = state.written_lines + state.batch_lines + state.shares.len() as u64;
        while state.written_lines < awaited_lines {
            if self.written.wait_until(&mut state, deadline).timed_out() {
                break;
            }
        }
        awaited_lines.saturating_sub(state.written_lines)
    }

    /// Blocks until the writer thread has work to do.
    ///
    /// If the last write did not finish, this method waits for `pause` and then tells the writer
    /// thread to retry the write, unless the log has been closed.
    pub(crate) fn next(&self, write_buffer: &mut WriteBuffer, pause: Duration) -> Next {
        let retry_at = Instant::now() + pause;
        let mut state = self.state.lock();
        if write_buffer.is_empty() {
            state.written_lines += std::mem::take(&mut state.batch_lines);
            self.written.notify_all();
        }
        loop {
            if std::mem::take(&mut state.must_reopen) {
                return Next::Reopen;
            }
            if !write_buffer.is_empty() {
                if state.is_closed {
                    return Next::Exit;
                }
                if Instant::now() >= retry_at {
                    return Next::Write;
                }
                self.changed.wait_until(&mut state, retry_at);
            } else if !state.waiting.is_empty() {
                write_buffer.take(&mut state.waiting);
                state.batch_lines = state.shares.len() as u64;
                state.shares.clear();
                return Next::Write;
            } else if state.is_closed {
                return Next::Exit;
            } else {
                self.changed.wait(&mut state);
            }
        }
    }
}
