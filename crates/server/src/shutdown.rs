//! Graceful shutdown of `squorum serve`, triggered by a signal or by the node's removal from the
//! cluster.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use sd_notify::NotifyState;
use squorum_cli::kubernetes::record_removal;
use squorum_management::{AdministrationError, ManagedNode, StopAnswer, StopMode};
use squorum_node::{Departure, NodeError};
use tokio::runtime::Runtime;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::{oneshot, watch};
use tokio::time::sleep;

use crate::banner::notify_systemd;
use crate::output;

const PERMIT_RETRY_PAUSE: Duration = Duration::from_millis(500);

/// Installs the signal handlers. The returned value becomes `true` on the first SIGTERM or SIGINT.
pub(crate) fn watch_signals() -> anyhow::Result<watch::Receiver<bool>> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    if std::env::var_os("NOTIFY_SOCKET").is_some() {
        // Install a SIGHUP handler even if nothing needs reloading. `systemctl reload` sends
        // SIGHUP, which would otherwise terminate the process.
        drop(signal(SignalKind::hangup())?);
    }
    let (stop, stopped) = watch::channel(false);
    tokio::spawn(async move {
        tokio::select! {
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
        }
        notify_systemd(&[NotifyState::Stopping]);
        stop.send_replace(true);
        // It is fine to drop the sender here, because the receivers can still see the last value.
    });
    Ok(stopped)
}

pub(crate) async fn stopped(mut stop: watch::Receiver<bool>) {
    // Ignore the error. It means that the sender was dropped, which only happens after the signal
    // has arrived.
    let _ = stop.wait_for(|stop| *stop).await;
}

/// Returns a future that completes when the node should stop serving requests.
///
/// The future waits for a signal or for the node's removal from the cluster. After a signal, it
/// waits up to `stop_wait` for a stop permit, and then transfers leadership of all Raft groups to other
/// nodes, so that clients see no interruption.
/// The returned receiver reports whether the node was removed.
pub(crate) fn transfer_leadership_on_stop(
    node: Arc<ManagedNode>,
    stop: watch::Receiver<bool>,
    stop_wait: Duration,
    raft: &Runtime,
) -> (
    impl Future<Output = ()> + use<>,
    oneshot::Receiver<Option<Departure>>,
) {
    let (sender, expulsion) = oneshot::channel();
    let transfer = raft.spawn(async move {
        let expulsion = tokio::select! {
            () = stopped(stop) => None,
            expulsion = node.removed() => Some(expulsion),
        };
        if expulsion.is_none() {
            tracing::info!("stopping: received a shutdown signal");
            if !stop_wait.is_zero() {
                wait_for_permit(&node, stop_wait).await;
            }
            node.transfer_leadership().await;
        }
        expulsion.inspect(log_departure)
    });
    let transferred = async move {
        let _ = sender.send(transfer.await.ok().flatten());
    };
    (transferred, expulsion)
}

/// Waits until this node may stop, `time` has passed or another signal arrives.
async fn wait_for_permit(node: &ManagedNode, time: Duration) {
    let ask = async {
        let mut reported = None;
        loop {
            let decision = node
                .administration
                .prepare_stop(node.members.node_id(), StopMode::Permit);
            match decision.await.map(|it| it.answer) {
                Ok(answer @ StopAnswer::Wait { .. })
                    if reported.replace(answer) != Some(answer) =>
                {
                    let names = node.observer.member_names();
                    tracing::info!(
                        "this node {}; waiting for up to {} s or until a second signal",
                        names.replace_ids(&answer.to_string()),
                        time.as_secs()
                    );
                }
                Ok(StopAnswer::Wait { .. }) | Err(AdministrationError::Service(_)) => {}
                Ok(_) | Err(_) => return,
            }
            sleep(PERMIT_RETRY_PAUSE).await;
        }
    };
    let next = async |kind| match signal(kind) {
        Ok(mut signal) => signal.recv().await,
        Err(_) => std::future::pending().await,
    };
    tokio::select! {
        () = ask => return,
        () = sleep(time) => {}
        _ = next(SignalKind::terminate()) => {}
        _ = next(SignalKind::interrupt()) => {}
    }
    tracing::warn!("stopping without a permit, which may interrupt the cluster");
}

/// Reports why the node stopped. Returns an error if the operator needs to take action.
pub(crate) fn report_exit(
    departure: Option<Departure>,
    data_directory: &Path,
) -> anyhow::Result<()> {
    let Some(departure) = departure else {
        return Ok(());
    };
    if let Err(error) = record_removal(data_directory, departure.is_drained) {
        tracing::warn!(%error, "cannot record the removal in {}", data_directory.display());
    }
    anyhow::ensure!(
        departure.was_running,
        "this node was removed from the cluster while it was unreachable and cannot rejoin with \
         its old ID; to rejoin as a new node, empty {} and restart",
        data_directory.display()
    );
    output::print("This node has left the cluster. You can now delete its data directory.\n");
    Ok(())
}

/// Returns `error`, unless it only means that a drain has ended before the node finished starting.
pub(crate) fn report_failed_start(
    error: anyhow::Error,
    data_directory: &Path,
) -> anyhow::Result<()> {
    let Some(NodeError::Removed(departure)) = error.downcast_ref() else {
        return Err(error);
    };
    log_departure(departure);
    report_exit(Some(*departure), data_directory)
}

fn log_departure(departure: &Departure) {
    if departure.was_running {
        tracing::info!("stopping: this node has left the cluster");
    } else {
        tracing::info!("stopping: this node was removed from the cluster");
    }
}
