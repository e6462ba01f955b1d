use std::fs::File;
use std::io;
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use crate::queue::Queue;
use crate::writer::{Writer, open};
use crate::{Event, record};

/// Where events are written, as JSON in CloudTrail's words, one a line. Cheap to clone; off unless opened.
///
/// Lines wait in memory while the file takes none, up to a bound; those beyond it are lost and counted. The thread
/// that writes them ends with the last clone.
#[derive(Clone, Debug, Default)]
pub struct AuditLog(Option<Arc<Opened>>);

/// Who writes the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeLabel {
    pub name: String,
    pub id: String,
}

#[derive(Debug)]
struct Opened {
    node: NodeLabel,
    queue: Arc<Queue>,
}

impl AuditLog {
    pub fn off() -> AuditLog {
        AuditLog::default()
    }

    /// Appends to a file, which must not be another node's as well; `-` is standard output. A new file can be read
    /// by its owner alone. An error names the path.
    pub fn open(target: &Path, node: NodeLabel) -> io::Result<AuditLog> {
        match target.as_os_str() == "-" {
            true => {
                let output = io::stdout().as_fd().try_clone_to_owned()?;
                AuditLog::start(output.into(), None, node)
            }
            false => AuditLog::start(open(target)?, Some(target.to_owned()), node),
        }
    }

    fn start(file: File, path: Option<PathBuf>, node: NodeLabel) -> io::Result<AuditLog> {
        let queue = Arc::new(Queue::default());
        let writer = Writer::new(file, path, Arc::clone(&queue));
        thread::Builder::new()
            .name("audit-log".to_owned())
            .spawn(move || writer.run())?;
        Ok(AuditLog(Some(Arc::new(Opened { node, queue }))))
    }

    /// Whether it is worth making events.
    pub fn is_on(&self) -> bool {
        self.0.is_some()
    }

    /// Never waits and never fails.
    pub fn write(&self, event: &Event<'_>) {
        if let Some(opened) = &self.0 {
            opened.queue.push(&record::line(event, &opened.node));
        }
    }

    /// After a rotation: has the file opened anew by its name, and the old one go on if that fails.
    pub fn reopen(&self) {
        if let Some(opened) = &self.0 {
            opened.queue.reopen();
        }
    }

    /// Lines that found no room.
    pub fn lost_lines(&self) -> u64 {
        self.0
            .as_ref()
            .map_or(0, |opened| opened.queue.lost_lines())
    }

    /// Counted once all lines that were taken together are written.
    pub fn written_lines(&self) -> u64 {
        let opened = self.0.as_ref();
        opened.map_or(0, |opened| opened.queue.written_lines())
    }

    /// Waits until everything is written, for the end of the process.
    pub fn flush(&self, timeout: Duration) {
        let opened = self.0.as_ref();
        let lines = opened.map_or(0, |opened| opened.queue.flush(timeout));
        if lines > 0 {
            tracing::warn!(lines, "the end of the audit log could not be written");
        }
    }
}

impl Drop for Opened {
    fn drop(&mut self) {
        self.queue.close();
    }
}

#[cfg(test)]
mod tests;
