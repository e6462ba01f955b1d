use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};

use crate::unwritten::Unwritten;

/// Bytes of lines that may wait while others are written. It bounds their number, too: none is shorter than some
/// hundred bytes.
const WAITING_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Between those who write events and the thread that writes lines.
#[derive(Debug, Default)]
pub(crate) struct Queue {
    state: Mutex<State>,
    /// The thread has something to do.
    changed: Condvar,
    /// The thread has written what it had taken.
    written: Condvar,
}

#[derive(Debug, Default)]
struct State {
    waiting: Vec<u8>,
    waiting_lines: u64,
    /// Lines that the thread has taken, and has not written yet.
    taken_lines: u64,
    written_lines: u64,
    lost_lines: u64,
    must_reopen: bool,
    /// Nobody writes events any more.
    is_closed: bool,
}

/// What the thread does next.
pub(crate) enum Next {
    Write,
    Reopen,
    End,
}

impl Queue {
    /// Takes a line if it finds room. Never waits for whoever reads it.
    pub(crate) fn push(&self, line: &[u8]) {
        let mut state = self.state.lock();
        if state.waiting.len() + line.len() > WAITING_BYTES_MAX {
            state.lost_lines += 1;
            return;
        }
        if state.waiting.is_empty() {
            self.changed.notify_one();
        }
        state.waiting.extend_from_slice(line);
        state.waiting_lines += 1;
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

    /// Waits until the lines that are there by now are written, but no longer than `timeout`. Returns how many are not.
    pub(crate) fn flush(&self, timeout: Duration) -> u64 {
        let deadline = Instant::now() + timeout;
        let mut state = self.state.lock();
        let awaited_lines = state.written_lines + state.taken_lines + state.waiting_lines;
        while state.written_lines < awaited_lines {
            if self.written.wait_until(&mut state, deadline).timed_out() {
                break;
            }
        }
        awaited_lines.saturating_sub(state.written_lines)
    }

    /// Waits for something to do. What the last try left unwritten is tried again after `pause`, unless the log is
    /// closed.
    pub(crate) fn next(&self, unwritten: &mut Unwritten, pause: Duration) -> Next {
        let retry_at = Instant::now() + pause;
        let mut state = self.state.lock();
        if unwritten.is_empty() {
            state.written_lines += std::mem::take(&mut state.taken_lines);
            self.written.notify_all();
        }
        loop {
            if std::mem::take(&mut state.must_reopen) {
                return Next::Reopen;
            }
            if !unwritten.is_empty() {
                if state.is_closed {
                    return Next::End;
                }
                if Instant::now() >= retry_at {
                    return Next::Write;
                }
                self.changed.wait_until(&mut state, retry_at);
            } else if !state.waiting.is_empty() {
                unwritten.take(&mut state.waiting);
                state.taken_lines = std::mem::take(&mut state.waiting_lines);
                return Next::Write;
            } else if state.is_closed {
                return Next::End;
            } else {
                self.changed.wait(&mut state);
            }
        }
    }
}
