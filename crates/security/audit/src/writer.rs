//! The background thread that writes the audit log.

use std::fs::{File, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use crate::queue::{Next, Queue};
use crate::write_buffer::WriteBuffer;

/// The delay before retrying a failed write.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// The delay before retrying a write to a non-blocking pipe that is full.
const FULL_PIPE_DELAY: Duration = Duration::from_millis(10);

pub(crate) struct Writer {
    file: File,
    /// The path of the log file, or `None` for standard output.
    path: Option<PathBuf>,
    queue: Arc<Queue>,
    write_buffer: WriteBuffer,
    is_failing: bool,
}

impl Writer {
    pub(crate) fn new(file: File, path: Option<PathBuf>, queue: Arc<Queue>) -> Writer {
        let mut write_buffer = WriteBuffer::default();
        if ends_with_partial_line(&file) {
            write_buffer.terminate_partial_line();
        }
        Writer {
            file,
            path,
            queue,
            write_buffer,
            is_failing: false,
        }
    }

    /// Writes lines until the log is closed. Before returning, this tries to write any lines that
    /// are still queued.
    pub(crate) fn run(mut self) {
        let mut pause = Duration::ZERO;
        loop {
            match self.queue.next(&mut self.write_buffer, pause) {
                Next::Write => pause = self.write(),
                Next::Reopen => {
                    self.reopen();
                    pause = self.write();
                }
                Next::Exit => return,
            }
        }
    }

    /// Writes all buffered lines. Returns the delay before the next attempt, or zero on success.
    ///
    /// The next attempt resumes where this one stopped, so a temporarily full disk does not corrupt
    /// a line.
    fn write(&mut self) -> Duration {
        while !self.write_buffer.is_empty() {
            let written = match self.file.write(self.write_buffer.next_chunk()) {
                Ok(0) => Err(ErrorKind::WriteZero.into()),
                written => written,
            };
            match written {
                Ok(bytes) => self.write_buffer.advance(bytes),
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if error.kind() == ErrorKind::WouldBlock => return FULL_PIPE_DELAY,
                Err(error) => {
                    if !self.is_failing {
                        tracing::warn!(%error, "could not write to the audit log; buffering events in memory");
                    }
                    self.is_failing = true;
                    return RETRY_DELAY;
                }
            }
        }
        if std::mem::take(&mut self.is_failing) {
            let lost_lines = self.queue.lost_lines();
            tracing::warn!(lost_lines, "resumed writing to the audit log");
        }
        Duration::ZERO
    }

    fn reopen(&mut self) {
        let Some(path) = &self.path else { return };
        let file = match open(path) {
            Ok(file) => file,
            Err(error) => {
                tracing::warn!(%error, "could not reopen the audit log; continuing to write to the old file");
                return;
            }
        };
        truncate_partial_line(&self.file, self.write_buffer.rewind_partial_line());
        if ends_with_partial_line(&file) {
            self.write_buffer.terminate_partial_line();
        }
        self.file = file;
    }
}

/// Opens a file for appending, creating it with mode 0600 if necessary. Errors include the path.
pub(crate) fn open(path: &Path) -> io::Result<File> {
    let mut options = OpenOptions::new();
    // We need read access to check whether the file ends with a partial line. If the file is a
    // named pipe, read access also lets us open it without waiting for a reader.
    options.read(true).append(true).create(true).mode(0o600);
    options.open(path).map_err(|error| {
        let path = path.display();
        io::Error::new(error.kind(), format!("{path}: {error}"))
    })
}

/// Returns `true` if the file ends with a partial line, which happens when a process exits in the
/// middle of a write.
fn ends_with_partial_line(file: &File) -> bool {
    let length = file.metadata().map_or(0, |metadata| metadata.len());
    let mut last = [0];
    length > 0 && file.read_exact_at(&mut last, length - 1).is_ok() && last != *b"\n"
}

/// Removes a partial line of `bytes` bytes from the end of a regular file. Does nothing for a pipe.
fn truncate_partial_line(file: &File, bytes: usize) {
    if let Ok(metadata) = file.metadata()
        && metadata.is_file()
        && bytes > 0
        && let Err(error) = file.set_len(metadata.len().saturating_sub(bytes as u64))
    {
        tracing::warn!(%error, "could not remove a partial line from the end of the old audit log file");
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::fs;

    use super::*;

    #[test]
    fn a_partial_line_is_rewritten_to_the_new_file() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("audit.log");
        let old = directory.path().join("audit.log.1");
        let mut writer = Writer::new(open(&path).unwrap(), Some(path.clone()), Arc::default());
        writer.write_buffer.take(&mut b"one\ntwo\nthree\n".to_vec());
        // Simulate a disk that fills up in the middle of the second line.
        writer.file.write_all(b"one\ntw").unwrap();
        writer.write_buffer.advance(6);
        fs::rename(&path, &old).unwrap();
        writer.reopen();
        assert!(writer.write().is_zero());
        assert_eq!(fs::read_to_string(&old).unwrap(), "one\n");
        assert_eq!(fs::read_to_string(&path).unwrap(), "two\nthree\n");
    }
}
