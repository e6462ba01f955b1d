use std::io;

use squorum_client::signals::ignores_hangup;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;

/// Reports whether the process has been asked to stop.
#[derive(Debug)]
pub(super) struct Interrupt(watch::Receiver<bool>);

impl Interrupt {
    /// Handles SIGINT and SIGTERM, and SIGHUP unless the process runs under `nohup`.
    pub(super) fn listen() -> io::Result<Interrupt> {
        let (sender, receiver) = watch::channel(false);
        let (mut interrupt, mut terminate) = (
            signal(SignalKind::interrupt())?,
            signal(SignalKind::terminate())?,
        );
        let handles_hangup = !ignores_hangup();
        let mut hangup = signal(SignalKind::hangup())?;
        tokio::spawn(async move {
            tokio::select! {
                _ = interrupt.recv() => {}
                _ = terminate.recv() => {}
                _ = hangup.recv(), if handles_hangup => {}
            }
            sender.send_replace(true);
            // A second Ctrl-C exits at once. The children clean up as they would after SIGKILL.
            if interrupt.recv().await.is_some() {
                std::process::exit(130);
            }
        });
        Ok(Interrupt(receiver))
    }

    pub(super) fn is_set(&self) -> bool {
        *self.0.borrow()
    }

    /// Runs `future` to completion, or returns `None` as soon as the process is interrupted.
    pub(super) async fn or<T>(&self, future: impl Future<Output = T>) -> Option<T> {
        let mut receiver = self.0.clone();
        tokio::select! {
            biased;
            _ = receiver.wait_for(|is_set| *is_set) => None,
            value = future => Some(value),
        }
    }
}
