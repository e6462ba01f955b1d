use std::cell::RefCell;
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use tokio::process::Child;
use tokio::time::timeout;

use super::network::Port;
use crate::{child, private_file};

const STOP_TIMEOUT: Duration = Duration::from_secs(60);

/// A node that runs as a child process.
#[derive(Debug)]
pub(super) struct Node {
    pub(super) name: String,
    pub(super) sqs: Port,
    pub(super) admin: Port,
    pub(super) peer: Port,
    pub(super) proxy: SocketAddr,
    pub(super) seeds: String,
    pub(super) directory: PathBuf,
    /// The process, for as long as it is expected to run.
    pub(super) process: RefCell<Option<Child>>,
}

impl Node {
    /// Starts the node unless it is running.
    ///
    /// Call this only on the main thread. The kernel sends the parent-death signal when the thread that
    /// started a child exits.
    pub(super) fn start(&self) -> io::Result<()> {
        if self.process.borrow().is_some() {
            return Ok(());
        }
        let log = private_file::append(&self.log_path())?;
        let mut command = child::command("chaos-node")?;
        // The user's settings could make the node join a real cluster or call a real KMS.
        child::remove_variables(&mut command, &["SQUORUM_", "AWS_", "NOTIFY_SOCKET"]);
        command
            .args(["--name", &self.name, "--seeds", &self.seeds])
            .args(["--stop-wait-seconds", "30"])
            .arg("--data-dir")
            .arg(&self.directory);
        for (flag, address) in [
            ("--listen", self.sqs.address),
            ("--admin-listen", self.admin.address),
            ("--cluster-listen", self.peer.address),
            ("--advertise", self.peer.address),
            ("--peer-proxy", self.proxy),
        ] {
            command.arg(flag).arg(address.to_string());
        }
        command.arg("--parent").arg(std::process::id().to_string());
        command
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log);
        // A separate process group keeps Ctrl-C from stopping the node, which would look like a crash.
        self.process
            .replace(Some(command.process_group(0).kill_on_drop(true).spawn()?));
        Ok(())
    }

    pub(super) fn log_path(&self) -> PathBuf {
        self.directory.with_extension("log")
    }

    pub(super) fn signal(&self, signal: Signal) {
        let id = self.process.borrow().as_ref().and_then(Child::id);
        if let Some(pid) = id.and_then(|id| Pid::from_raw(id as i32)) {
            _ = kill_process(pid, signal);
        }
    }

    /// Sends a signal and waits for the node to exit. Returns a description of the exit unless the
    /// node shut down cleanly.
    pub(super) async fn stop(&self, signal: Signal) -> Option<String> {
        self.signal(signal);
        let mut process = self.process.take()?;
        match timeout(STOP_TIMEOUT, process.wait()).await {
            Ok(Ok(status)) => (!status.success()).then(|| status.to_string()),
            Ok(Err(error)) => Some(error.to_string()),
            Err(_) => Some(format!(
                "still running {} s after the signal",
                STOP_TIMEOUT.as_secs()
            )),
        }
    }

    /// Returns the exit status, once, if the node has exited by itself.
    pub(super) fn take_unexpected_exit(&self) -> Option<ExitStatus> {
        let status = self.process.borrow_mut().as_mut()?.try_wait().ok()??;
        self.process.take();
        Some(status)
    }
}
