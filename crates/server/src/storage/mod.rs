//! Opens the write-ahead log and the state store, retrying for as long as necessary.
//!
//! A read error may be temporary, so the node retries first. If the data is corrupt or stays
//! unreadable, the node quarantines the data and rejoins the cluster as a new member.
//!
//! Before quarantining anything, the node waits for the other members to confirm that they can
//! serve requests without it. This check is needed because all nodes could be damaged at the same
//! time. In that case there would be no healthy replica to recover from, and the damaged data must
//! be kept.

mod fault;
mod identity;
mod parts;
mod quarantine;
mod quota;
mod recent_writes;

use std::sync::Arc;
use std::time::Duration;

use squorum_host::Ballast;
use squorum_node::AvailabilityProbe;
use squorum_peer::Dialer;
use squorum_types::Entropy;
use tokio::sync::watch;

use self::fault::{Fault, Recovery, is_no_space, recovery, retry_delay};
pub(crate) use self::parts::Opened;
pub(crate) use self::quarantine::delete_quarantined;
pub(crate) use self::quota::restart_after_quota;
use crate::configuration::Configuration;
use crate::data_directory::DataDirectory;

const SPACE_RETRY_PAUSE: Duration = Duration::from_millis(500);

/// Opens the node's storage and reports the reason for any delay through `progress`.
///
/// This must be called on the runtime that will drive the peer connections. Dropping the future
/// before it completes is equivalent to a crash.
pub(crate) async fn open(
    configuration: &Configuration,
    entropy: &Arc<dyn Entropy>,
    dialer: &Arc<dyn Dialer>,
    progress: &watch::Sender<Option<String>>,
) -> anyhow::Result<Opened> {
    let (mut attempts, mut may_quarantine) = (0, false);
    loop {
        let (settings, entropy) = (configuration.clone(), Arc::clone(entropy));
        let opening = move || parts::open(&settings, &*entropy, may_quarantine);
        let error = match tokio::task::spawn_blocking(opening).await? {
            Ok(opened) => return Ok(opened),
            Err(error) => error,
        };
        if is_no_space(&error) {
            make_space(configuration, &error, progress).await;
            continue;
        }
        attempts += 1;
        let peer_check = match (
            recovery(Fault::classify(&error), attempts),
            others(configuration, dialer),
        ) {
            (Recovery::Exit, _) => return Err(error),
            (Recovery::CheckPeers, None) => {
                anyhow::bail!("{error:#}; docs/operate/damaged-data.md lists the ways to recover")
            }
            (Recovery::Retry, _) => Err("retrying because the error may be temporary".to_owned()),
            (Recovery::CheckPeers, Some(others)) => others
                .check_available_without_node()
                .await
                .map_err(waiting_message),
        };
        let was_allowed = std::mem::replace(&mut may_quarantine, peer_check.is_ok());
        if may_quarantine && !was_allowed {
            // Quarantine is now allowed, so retry immediately. If the data still cannot be opened,
            // the next attempt will quarantine it.
            continue;
        }
        let error = error.chain().take(2).map(ToString::to_string);
        let message: Vec<_> = error.chain(peer_check.err()).collect();
        let message = message.join(": ");
        tracing::warn!("{message}");
        progress.send_replace(Some(message));
        tokio::time::sleep(retry_delay(attempts)).await;
    }
}

/// Frees disk space by releasing one ballast file. If there are none left, this waits briefly to
/// give an operator time to free some space.
async fn make_space(
    configuration: &Configuration,
    error: &anyhow::Error,
    progress: &watch::Sender<Option<String>>,
) {
    if Ballast::in_directory(&configuration.data_dir).release(1) > 0 {
        return;
    }
    let reason =
        format!("the disk is full; the node will start as soon as space is freed: {error:#}");
    if progress.send_replace(Some(reason.clone())).is_none() {
        tracing::warn!("{reason}");
    }
    tokio::time::sleep(SPACE_RETRY_PAUSE).await;
}

/// Creates a probe for checking whether the other members are available. Returns `None` if there
/// are no other seeds or the node ID cannot be read.
fn others(configuration: &Configuration, dialer: &Arc<dyn Dialer>) -> Option<AvailabilityProbe> {
    if !configuration.has_other_seeds() {
        return None;
    }
    let directory = DataDirectory::open(&configuration.data_dir).ok()?;
    let node = directory.stored_node_id().ok()??;
    let (seeds, address) = (&configuration.seeds, configuration.advertise.clone());
    Some(AvailabilityProbe::new(
        node,
        address,
        seeds,
        Arc::clone(dialer),
    ))
}

/// Returns a message that explains why the node is waiting and what the operator can do.
fn waiting_message(reason: String) -> String {
    format!(
        "this node cannot rejoin as a new member until a majority of the other members is \
         available, so it will keep its data and retry; start the other members or repair \
         this node's disk ({reason})"
    )
}
