//! Closes the files of deleted segments without blocking the log.
//!
//! The kernel frees the blocks and cached pages of a deleted file when its last descriptor is closed.
//! For a few segments, that can take longer than an election timeout.

use std::sync::Arc;
use std::thread::{self, JoinHandle};

use crate::fs::File;

/// Runs at most one background thread, and waits for it when dropped.
#[derive(Debug, Default)]
pub(crate) struct Closer(Option<JoinHandle<()>>);

impl Closer {
    pub(crate) fn close(&mut self, mut files: Vec<Arc<dyn File>>) {
        // Release shared files now, because a spare is not reused while it has another owner.
        files.retain(|file| Arc::strong_count(file) == 1);
        if !files.is_empty() {
            self.wait();
            // If the thread cannot be started, the files are closed here.
            let thread = thread::Builder::new().name("close-segments".into());
            self.0 = thread.spawn(move || drop(files)).ok();
        }
    }

    fn wait(&mut self) {
        if let Some(thread) = self.0.take() {
            let _ = thread.join();
        }
    }
}

impl Drop for Closer {
    fn drop(&mut self) {
        self.wait();
    }
}
