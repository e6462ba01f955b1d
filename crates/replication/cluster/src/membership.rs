//! Notifies the rest of the node when the cluster membership changes. Updates come from the local
//! replica of the metadata group.

use std::sync::Arc;

use squorum_consensus::ApplyOn;
use squorum_meta::ClusterMembership;
use squorum_peer::Peers;
use squorum_store::StateStore;
use tokio::sync::watch;

use super::{ClusterView, Introducer};

/// The receiving half of the membership channel. Cheap to clone.
#[derive(Clone, Debug)]
pub struct MembershipWatch(watch::Receiver<Arc<ClusterMembership>>);

/// The sending half of the membership channel. Cheap to clone.
#[derive(Clone, Debug)]
pub struct MembershipSender(watch::Sender<Arc<ClusterMembership>>);

impl MembershipSender {
    pub fn new(membership: ClusterMembership) -> MembershipSender {
        MembershipSender(watch::Sender::new(Arc::new(membership)))
    }

    pub fn watch(&self) -> MembershipWatch {
        MembershipWatch(self.0.subscribe())
    }

    /// Publishes `membership` unless it is older than the current value.
    ///
    /// After a restart, the current value is loaded from the cluster record. The local replica of
    /// the metadata group may lag behind that record, so it can pass us an older version, which we
    /// ignore. If the version is the same but the contents differ, we accept the update. This is
    /// necessary because the cluster record does not store removed members.
    pub fn publish(&self, membership: ClusterMembership) {
        self.0.send_if_modified(|current| {
            let is_newer = membership.version > current.version;
            let is_same_version = membership.version > 0 && membership.version == current.version;
            let is_changed = is_newer || (is_same_version && membership != **current);
            if is_changed {
                *current = Arc::new(membership);
            }
            is_changed
        });
    }
}

impl MembershipWatch {
    pub fn get(&self) -> Arc<ClusterMembership> {
        Arc::clone(&self.0.borrow())
    }

    /// Waits for a membership that this receiver has not seen yet.
    pub async fn changed(&mut self) {
        if self.0.changed().await.is_err() {
            std::future::pending().await
        }
    }
}

/// The task that applies membership changes to the address book, the cluster view and the cluster
/// record.
#[derive(Debug)]
pub struct MembershipUpdater {
    pub membership: MembershipWatch,
    pub peers: Peers,
    pub view: ClusterView,
    pub introducer: Introducer,
    pub store: StateStore,
    pub apply_on: ApplyOn,
}

impl MembershipUpdater {
    pub async fn run(self) {
        // Use separate loops, so that a slow flush does not delay the next change in memory.
        let apply = async {
            let mut membership = self.membership.clone();
            loop {
                membership.changed().await;
                self.apply(&membership.get());
            }
        };
        let persist = async {
            let mut membership = self.membership.clone();
            loop {
                membership.changed().await;
                self.persist(&membership.get()).await;
            }
        };
        futures::join!(apply, persist);
    }

    /// Applies `membership` in memory. New members become reachable immediately, and requests from
    /// removed members are rejected.
    pub fn apply(&self, membership: &ClusterMembership) {
        for node in &membership.removed {
            self.peers.mark_removed(*node);
        }
        let own = self.peers.node();
        for member in membership
            .members
            .iter()
            .filter(|member| member.node != own)
        {
            // Do not overwrite a known address, because the member may already have advertised a
            // newer one.
            if self.peers.address(member.node).is_none() {
                self.peers.set_address(member.node, member.address.clone());
            }
        }
        self.view.set_membership(membership);
    }

    async fn persist(&self, membership: &ClusterMembership) {
        let (introducer, store) = (self.introducer.clone(), self.store.clone());
        let membership = membership.clone();
        let write =
            move || introducer.update_record(&store, |record| record.with_membership(&membership));
        let written = self.apply_on.run(write);
        if let Err(error) = written.await {
            // We only need to log this error. Store failures are detected elsewhere and shut down
            // the node.
            tracing::warn!(%error, "could not save the cluster membership");
        }
    }
}
