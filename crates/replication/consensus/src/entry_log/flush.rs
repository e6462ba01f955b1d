use std::io;
use std::sync::Arc;

use openraft::storage::IOFlushed;
use squorum_log::LogError;

use super::SyncProgress;
use crate::raft_types::TypeConfig;

/// An append that has not yet been synced to disk.
///
/// The result is reported exactly once to both the state machine and openraft. If the log drops the
/// completion without calling it, the append is reported as failed, because openraft would
/// otherwise wait forever.
pub(crate) struct Flush {
    pub(crate) number: u64,
    pub(crate) progress: Arc<SyncProgress>,
    pub(crate) callback: Option<IOFlushed<TypeConfig>>,
}

impl Flush {
    pub(crate) fn complete(mut self, result: Result<(), LogError>) {
        self.report(result);
    }

    fn report(&mut self, result: Result<(), LogError>) {
        if let Some(callback) = self.callback.take() {
            self.progress.complete(self.number, &result);
            callback.io_completed(result.map_err(io::Error::other));
        }
    }
}

impl Drop for Flush {
    fn drop(&mut self) {
        self.report(Err(LogError::Closed));
    }
}
