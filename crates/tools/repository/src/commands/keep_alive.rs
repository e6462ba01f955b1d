//! Keeps the nodes from releasing their snapshots while a backup runs.
//!
//! A node releases a snapshot that has not been read for two minutes, because the command may have
//! been killed. A running backup can spend much longer than that on other nodes or on its target.

use std::io;
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::time::Duration;

use squorum_client::admin::AdminClient;

use super::cluster::TIMEOUT;

const INTERVAL: Duration = Duration::from_secs(5);

/// Repeats a request in a thread of its own until it is dropped.
pub(super) struct KeepAlive {
    _stop: Sender<()>,
}

impl KeepAlive {
    pub(super) fn start(admin: AdminClient, path: String) -> io::Result<KeepAlive> {
        let (stop, stopped) = channel();
        std::thread::Builder::new().spawn(move || {
            while stopped.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
                // A failure matters only if the backup needs the node again, and is reported then.
                let _ = admin.get_raw(&path, TIMEOUT);
            }
        })?;
        Ok(KeepAlive { _stop: stop })
    }
}
