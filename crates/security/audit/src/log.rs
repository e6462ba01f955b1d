use std::fs::File;
use std::io;
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use squorum_types::Claimant;

use crate::queue::Queue;
use crate::writer::{Writer, open};
use crate::{Event, record};

/// A handle to the audit log, which contains one CloudTrail-style JSON event per line.
///
/// The handle is cheap to clone. The default value is a disabled log.
///
/// If the file cannot be written, lines are buffered in memory. Once a caller's share of the buffer
/// is full, its new lines are dropped and counted. The writer thread exits when the last handle is dropped.
#[derive(Clone, Debug, Default)]
pub struct AuditLog(Option<Arc<Inner>>);

/// The name and ID of the node that writes the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeLabel {
    pub name: String,
    pub id: String,
}

#[derive(Debug)]
struct Inner {
    node: NodeLabel,
    queue: Arc<Queue>,
}

impl AuditLog {
    pub fn disabled() -> AuditLog {
        AuditLog::default()
    }

    /// Opens `target` for appending, or uses standard output if `target` is `-`.
    ///
    /// The file must not be shared with another node. A new file is readable only by its owner.
    /// Errors include the path.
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
        Ok(AuditLog(Some(Arc::new(Inner { node, queue }))))
    }

    /// Returns `true` if audit logging is enabled. Callers can use this to skip building events.
    pub fn is_enabled(&self) -> bool {
        self.0.is_some()
    }

    /// Queues an event for writing. This method never blocks on I/O and never fails.
    pub fn write(&self, claimant: Claimant, event: &Event<'_>) {
        if let Some(inner) = &self.0 {
            inner
                .queue
                .push(claimant, &record::line(event, &inner.node));
        }
    }

    /// Makes the writer thread reopen the file after log rotation. If reopening fails, the thread
    /// continues to write to the old file.
    pub fn reopen(&self) {
        if let Some(inner) = &self.0 {
            inner.queue.reopen();
        }
    }

    /// Returns the number of lines that were dropped because the buffer was full.
    pub fn lost_lines(&self) -> u64 {
        self.0.as_ref().map_or(0, |inner| inner.queue.lost_lines())
    }

    /// Returns the number of lines written. The count is updated after each complete batch.
    pub fn written_lines(&self) -> u64 {
        let inner = self.0.as_ref();
        inner.map_or(0, |inner| inner.queue.written_lines())
    }

    /// Waits up to `timeout` for all queued lines to be written. Call this before the process
    /// exits.
    pub fn flush(&self, timeout: Duration) {
        let inner = self.0.as_ref();
        let lines = inner.map_or(0, |inner| inner.queue.flush(timeout));
        if lines > 0 {
            tracing::warn!(
                lines,
                "timed out while flushing the audit log; some events were not written"
            );
        }
    }
}

impl Drop for Inner {
    fn drop(&mut self) {
        self.queue.close();
    }
}

#[cfg(test)]
mod tests;
