//! The thread that writes lines.

use std::fs::{File, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use crate::queue::{Next, Queue};
use crate::unwritten::Unwritten;

/// Before the next try to write to a file or a pipe that takes nothing.
const FAILURE_PAUSE: Duration = Duration::from_secs(1);
/// The same for a pipe that is full and says so instead of waiting.
const FULL_PIPE_PAUSE: Duration = Duration::from_millis(10);

pub(crate) struct Writer {
    file: File,
    /// `None`: standard output.
    path: Option<PathBuf>,
    queue: Arc<Queue>,
    unwritten: Unwritten,
    is_failing: bool,
}

impl Writer {
    pub(crate) fn new(file: File, path: Option<PathBuf>, queue: Arc<Queue>) -> Writer {
        let mut unwritten = Unwritten::default();
        if ends_within_line(&file) {
            unwritten.end_line_first();
        }
        Writer {
            file,
            path,
            queue,
            unwritten,
            is_failing: false,
        }
    }

    /// Returns when nobody writes events any more, and the lines are written or cannot be.
    pub(crate) fn run(mut self) {
        let mut pause = Duration::ZERO;
        loop {
            match self.queue.next(&mut self.unwritten, pause) {
                Next::Write => pause = self.write(),
                Next::Reopen => {
                    self.reopen();
                    pause = self.write();
                }
                Next::End => return,
            }
        }
    }

    /// Writes until nothing is left, or says how long to wait before the next try. A line that was begun stays
    /// begun, so that none is torn by a disk that is full for a while.
    fn write(&mut self) -> Duration {
        while !self.unwritten.is_empty() {
            let written = match self.file.write(self.unwritten.piece()) {
                Ok(0) => Err(ErrorKind::WriteZero.into()),
                written => written,
            };
            match written {
                Ok(bytes) => self.unwritten.wrote(bytes),
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if error.kind() == ErrorKind::WouldBlock => return FULL_PIPE_PAUSE,
                Err(error) => {
                    if !self.is_failing {
                        tracing::warn!(%error, "the audit log cannot be written: its lines wait");
                    }
                    self.is_failing = true;
                    return FAILURE_PAUSE;
                }
            }
        }
        if std::mem::take(&mut self.is_failing) {
            let lost_lines = self.queue.lost_lines();
            tracing::warn!(lost_lines, "the audit log is written again");
        }
        Duration::ZERO
    }

    fn reopen(&mut self) {
        let Some(path) = &self.path else { return };
        let file = match open(path) {
            Ok(file) => file,
            Err(error) => {
                tracing::warn!(%error, "the audit log goes on in its old file");
                return;
            }
        };
        take_back(&self.file, self.unwritten.begin_anew());
        if ends_within_line(&file) {
            self.unwritten.end_line_first();
        }
        self.file = file;
    }
}

/// Opens a file to append to it, or makes one that only its owner reads. Errors name the path.
pub(crate) fn open(path: &Path) -> io::Result<File> {
    let mut options = OpenOptions::new();
    // Reading tells how the file ends; and a named pipe opens without waiting for its reader.
    options.read(true).append(true).create(true).mode(0o600);
    options.open(path).map_err(|error| {
        let path = path.display();
        io::Error::new(error.kind(), format!("{path}: {error}"))
    })
}

/// Whether a process has ended while it wrote a line.
fn ends_within_line(file: &File) -> bool {
    let length = file.metadata().map_or(0, |metadata| metadata.len());
    let mut last = [b'\n'];
    length > 0 && file.read_exact_at(&mut last, length - 1).is_ok() && last != [b'\n']
}

/// Removes the beginning of a line from the end of a file. What a pipe has taken stays taken.
fn take_back(file: &File, bytes: usize) {
    if let Ok(metadata) = file.metadata()
        && metadata.is_file()
        && bytes > 0
        && let Err(error) = file.set_len(metadata.len().saturating_sub(bytes as u64))
    {
        tracing::warn!(%error, "the audit log's old file ends within a line");
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::fs;

    use super::*;

    #[test]
    fn a_line_that_was_begun_goes_whole_into_the_next_file() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("audit.log");
        let old = directory.path().join("audit.log.1");
        let mut writer = Writer::new(open(&path).unwrap(), Some(path.clone()), Arc::default());
        writer.unwritten.take(&mut b"one\ntwo\nthree\n".to_vec());
        // The disk has room for so much.
        writer.file.write_all(b"one\ntw").unwrap();
        writer.unwritten.wrote(6);
        fs::rename(&path, &old).unwrap();
        writer.reopen();
        assert!(writer.write().is_zero());
        assert_eq!(fs::read_to_string(&old).unwrap(), "one\n");
        assert_eq!(fs::read_to_string(&path).unwrap(), "two\nthree\n");
    }
}
