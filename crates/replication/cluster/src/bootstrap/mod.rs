//! Bootstraps a new cluster or joins an existing one.
//!
//! This module performs the network and disk I/O. See [`decide`] for the protocol.

mod decide;
mod disagreement;
mod introduction;
mod service;
#[cfg(test)]
mod tests;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use squorum_meta::ClusterId;
use squorum_peer::{CallError, MESSAGE_BYTES_MAX, Peers, call};
use squorum_proto::cluster::founding_client::FoundingClient;
use squorum_proto::cluster::{ApplyRequest, IntroduceRequest};
use squorum_store::StateStore;
use squorum_types::{Entropy, TimeLimits};
use tokio::sync::watch;
use tokio::time::{MissedTickBehavior, interval};

use self::decide::{BootstrapStep, SeedReply, addresses_to_poll, decide};
pub use self::introduction::Introduction;
pub use self::service::Introducer;
use super::error::BootstrapError;
use super::{ClusterRecord, Stage};

const ROUND_INTERVAL: Duration = Duration::from_millis(250);

/// Returns the timeout of a request to a seed, which always needs a new connection.
fn request_timeout(peers: &Peers) -> Duration {
    let limits = peers.limits();
    limits.poll().max(Duration::from_secs(1))
}

/// The task that bootstraps or joins a cluster on behalf of this node.
///
/// The [`Introducer`] service must be available during bootstrap and for the rest of the node's
/// lifetime, because other members may finish bootstrapping later than this node.
pub struct Bootstrap {
    pub peers: Peers,
    pub store: StateStore,
    pub entropy: Arc<dyn Entropy>,
    pub introducer: Introducer,
    /// A description of what the node is waiting for, or `None` once the node is in a cluster.
    pub progress: watch::Sender<Option<String>>,
}

impl Bootstrap {
    /// Waits until this node is part of a bootstrapped cluster, then sets the cluster ID and the
    /// time limits in [`Peers`]. There is no timeout.
    ///
    /// It is safe to drop the future. Doing so has the same effect as a crash, and no state is
    /// lost.
    ///
    /// Writing the cluster record blocks the current worker thread for one or two flushes. This is
    /// acceptable because it happens only once in a node's lifetime, before any other work has
    /// started.
    pub async fn run(self) -> Result<ClusterRecord, BootstrapError> {
        self.peers.set_limits(TimeLimits::LONGEST);
        let mut rounds = interval(ROUND_INTERVAL);
        rounds.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            let own = self.introducer.introduction();
            let bootstrapped = |record: &ClusterRecord| record.stage >= Stage::Bootstrapped;
            let replies = if own.record.as_ref().is_some_and(bootstrapped) {
                Vec::new()
            } else {
                rounds.tick().await;
                join_all(
                    addresses_to_poll(&own)
                        .into_iter()
                        .map(|address| self.poll_seed(address)),
                )
                .await
            };
            match decide(&own, &replies, self.generate_cluster_id())? {
                BootstrapStep::Done(record) => {
                    self.finish(&record);
                    return Ok(record);
                }
                BootstrapStep::Write(record) => {
                    let cluster = record.cluster_id;
                    tracing::info!(%cluster, stage = %record.stage, "wrote the cluster record");
                    self.introducer.record(&self.store, record)?;
                }
                BootstrapStep::Wait(reason) => self.report_progress(Some(reason)),
                BootstrapStep::Apply { addresses, reason } => {
                    self.report_progress(Some(reason));
                    join_all(addresses.iter().map(|address| self.apply(address, &own))).await;
                }
            }
        }
    }

    fn finish(&self, record: &ClusterRecord) {
        self.peers.set_limits(record.limits);
        self.peers.set_cluster(record.cluster_id.0);
        self.report_progress(None);
    }

    /// Publishes the reason that the node is waiting, and logs the reason if it has changed.
    fn report_progress(&self, reason: Option<String>) {
        self.progress.send_if_modified(|current| {
            if *current == reason {
                return false;
            }
            if let Some(reason) = &reason {
                tracing::info!("not in a cluster yet: {reason}");
            }
            *current = reason;
            true
        });
    }

    /// Sends a join request to `address`. Errors are only logged, because the bootstrap loop sends
    /// the request again on its next iteration.
    async fn apply(&self, address: &str, own: &Introduction) {
        let connection = self.peers.connection_to(address);
        let mut client = FoundingClient::new(connection.clone());
        let request = ApplyRequest {
            introduction: Some(own.into()),
        };
        if let Err(error) = call(
            &connection,
            request_timeout(&self.peers),
            client.apply(request),
        )
        .await
        {
            tracing::debug!(address, %error, "could not send a join request");
        }
    }

    fn generate_cluster_id(&self) -> ClusterId {
        let mut id = [0; 16];
        self.entropy.fill(&mut id);
        ClusterId(id)
    }

    async fn poll_seed(&self, address: String) -> SeedReply {
        let introduction = request_introduction(&self.peers, &address).await;
        let introduction = introduction.map_err(|error| match error {
            // A node that requires TLS closes a plaintext connection without a response.
            IntroductionError::Call(error) if error.is_connection_failure() => format!(
                "{error}; if the seed has a cluster secret, this node needs the same \
                 --cluster-secret-file"
            ),
            other => other.to_string(),
        });
        SeedReply {
            address,
            introduction,
        }
    }
}

/// Requests an introduction from the node at `address`.
pub(crate) async fn request_introduction(
    peers: &Peers,
    address: &str,
) -> Result<Introduction, IntroductionError> {
    let connection = peers.connection_to(address);
    let mut client =
        FoundingClient::new(connection.clone()).max_decoding_message_size(MESSAGE_BYTES_MAX);
    let response = call(
        &connection,
        request_timeout(peers),
        client.introduce(IntroduceRequest {}),
    )
    .await?;
    let introduction = response.introduction.ok_or(IntroductionError::Malformed)?;
    Introduction::try_from(introduction).map_err(|_| IntroductionError::Malformed)
}

/// An error returned when a request for an introduction fails.
#[derive(Debug, thiserror::Error)]
pub(crate) enum IntroductionError {
    #[error(transparent)]
    Call(#[from] CallError),
    #[error("the response is malformed or comes from an incompatible version")]
    Malformed,
}

impl fmt::Debug for Bootstrap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Bootstrap").finish_non_exhaustive()
    }
}
