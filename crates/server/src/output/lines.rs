//! A non-blocking line writer. A dedicated thread performs the writes, so a slow reader never
//! blocks the caller.

use std::io::{self, ErrorKind, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};
use squorum_admin::LostLines;
use squorum_shares::{Pool, Share};
use squorum_types::Claimant;

/// Maximum number of bytes in the queue. Lines that do not fit are dropped.
const QUEUED_BYTES_MAX: usize = 1 << 20;
/// Maximum size of a single write. Writes of up to this size (`PIPE_BUF`) are not interleaved with
/// output that other processes write to the same pipe.
const ATOMIC_WRITE_BYTES: usize = 4096;
/// Delay before retrying a write to a non-blocking pipe that is full.
const FULL_PIPE_DELAY: Duration = Duration::from_millis(10);
/// Minimum interval between warnings about dropped lines.
const LOSS_REPORT_INTERVAL: Duration = Duration::from_secs(1);

pub(super) struct Lines {
    space: Pool,
    shared: Arc<Shared>,
}

#[derive(Default)]
struct Shared {
    queue: Mutex<Queue>,
    changed: Condvar,
    lost_lines: AtomicU64,
    lost_bytes: AtomicU64,
}

#[derive(Default)]
struct Queue {
    pending: Vec<u8>,
    /// The space that the pending lines occupy.
    shares: Vec<Share>,
    /// Whether the writer thread has dequeued lines that it has not finished writing.
    is_writing: bool,
}

impl Lines {
    pub(super) fn new(target: impl Write + Send + 'static) -> io::Result<Lines> {
        let shared = Arc::new(Shared::default());
        let mut writer = Writer {
            target,
            shared: Arc::clone(&shared),
            is_torn: false,
            reported: LostLines::default(),
            reported_at: None,
        };
        thread::Builder::new()
            .name("output".to_owned())
            .spawn(move || writer.run())?;
        let space = Pool::new(QUEUED_BYTES_MAX);
        Ok(Lines { space, shared })
    }

    /// Queues one or more complete lines, or drops them if their source has filled its share of the
    /// queue. Never blocks.
    pub(super) fn push(&self, source: Claimant, lines: &[u8]) {
        let Some(share) = self.space.try_acquire(source, lines.len()) else {
            return self.shared.count_lost(lines);
        };
        let mut queue = self.shared.queue.lock();
        queue.shares.push(share);
        queue.pending.extend_from_slice(lines);
        self.shared.changed.notify_all();
    }

    /// Queues lines even if the queue is full. This is intended for the last few lines before the
    /// process exits.
    pub(super) fn force_push(&self, lines: &[u8]) {
        self.shared.queue.lock().pending.extend_from_slice(lines);
        self.shared.changed.notify_all();
    }

    /// Waits until all queued lines have been written or `timeout` has elapsed.
    pub(super) fn finish(&self, timeout: Duration) {
        let deadline = Instant::now() + timeout;
        let mut queue = self.shared.queue.lock();
        while queue.is_writing || !queue.pending.is_empty() {
            let waited = self.shared.changed.wait_until(&mut queue, deadline);
            if waited.timed_out() {
                return;
            }
        }
    }

    pub(super) fn lost(&self) -> LostLines {
        self.shared.lost()
    }
}

impl Shared {
    fn count_lost(&self, text: &[u8]) {
        let lines = text.iter().filter(|byte| **byte == b'\n').count();
        self.lost_lines.fetch_add(lines as u64, Ordering::Relaxed);
        let bytes = text.len() as u64;
        self.lost_bytes.fetch_add(bytes, Ordering::Relaxed);
    }

    fn lost(&self) -> LostLines {
        LostLines {
            lines: self.lost_lines.load(Ordering::Relaxed),
            bytes: self.lost_bytes.load(Ordering::Relaxed),
        }
    }
}

struct Writer<W> {
    target: W,
    shared: Arc<Shared>,
    /// Whether the last write stopped in the middle of a line.
    is_torn: bool,
    /// How much output had been dropped in total when we last logged a warning about it.
    reported: LostLines,
    reported_at: Option<Instant>,
}

impl<W: Write> Writer<W> {
    fn run(&mut self) {
        let mut taken = Vec::new();
        loop {
            self.take(&mut taken);
            let mut rest = &taken[..];
            while !rest.is_empty() {
                let (chunk, others) = rest.split_at(chunk_length(rest));
                self.write(chunk);
                rest = others;
            }
            taken.clear();
        }
    }

    fn take(&self, taken: &mut Vec<u8>) {
        let mut queue = self.shared.queue.lock();
        queue.is_writing = false;
        self.shared.changed.notify_all();
        while queue.pending.is_empty() {
            self.shared.changed.wait(&mut queue);
        }
        std::mem::swap(&mut queue.pending, taken);
        queue.shares.clear();
        queue.is_writing = true;
    }

    /// Writes `lines`. If a write fails, the rest is dropped and counted as lost.
    fn write(&mut self, lines: &[u8]) {
        if self.is_torn && self.write_some(b"\n").is_ok() {
            self.is_torn = false;
        }
        let mut written = 0;
        while written < lines.len() {
            match self.write_some(&lines[written..]) {
                Ok(count) => written += count,
                Err(_) => {
                    self.shared.count_lost(&lines[written..]);
                    self.is_torn |= written > 0 && lines[written - 1] != b'\n';
                    return;
                }
            }
        }
        self.report_loss();
    }

    /// Writes at least one byte, retrying if the write is interrupted or would block.
    fn write_some(&mut self, bytes: &[u8]) -> io::Result<usize> {
        loop {
            match self.target.write(bytes) {
                Ok(0) => return Err(ErrorKind::WriteZero.into()),
                Ok(count) => return Ok(count),
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if error.kind() == ErrorKind::WouldBlock => {
                    thread::sleep(FULL_PIPE_DELAY)
                }
                Err(error) => return Err(error),
            }
        }
    }

    /// Logs a warning about newly dropped lines, so that the reader knows that the log has a gap.
    fn report_loss(&mut self) {
        let lost = self.shared.lost();
        let is_too_soon = self
            .reported_at
            .is_some_and(|at| at.elapsed() < LOSS_REPORT_INTERVAL);
        if lost == self.reported || is_too_soon {
            return;
        }
        let lines = lost.lines - self.reported.lines;
        let bytes = lost.bytes - self.reported.bytes;
        (self.reported, self.reported_at) = (lost, Some(Instant::now()));
        tracing::warn!(
            lines,
            bytes,
            "some log lines were dropped because the output was blocked or returned an error"
        );
    }
}

/// Returns the number of bytes to write next. This is as many whole lines as fit in one atomic
/// write, or the whole first line if it is longer than that.
fn chunk_length(text: &[u8]) -> usize {
    let end_of_line = |byte: &u8| *byte == b'\n';
    if text.len() <= ATOMIC_WRITE_BYTES {
        return text.len();
    }
    let last = text[..ATOMIC_WRITE_BYTES].iter().rposition(end_of_line);
    let last = last.or_else(|| text.iter().position(end_of_line));
    last.map_or(text.len(), |last| last + 1)
}

#[cfg(test)]
mod tests;
