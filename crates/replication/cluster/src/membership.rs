//! The members, as this node's replica of meta has them last, for everybody here who needs them.

use std::sync::Arc;

use squorum_consensus::ApplyOn;
use squorum_meta::ClusterMembership;
use squorum_peer::Peers;
use squorum_store::Store;
use tokio::sync::watch;

use super::{ClusterView, Introducer};
use crate::stopped;

/// Follows the roster. Cheap to clone.
#[derive(Clone, Debug)]
pub struct MembershipWatch(watch::Receiver<Arc<ClusterMembership>>);

/// Where the roster is told. Cheap to clone.
#[derive(Clone, Debug)]
pub struct MembershipSender(watch::Sender<Arc<ClusterMembership>>);

impl MembershipSender {
    pub fn new(membership: ClusterMembership) -> MembershipSender {
        MembershipSender(watch::Sender::new(Arc::new(membership)))
    }

    pub fn watch(&self) -> MembershipWatch {
        MembershipWatch(self.0.subscribe())
    }

    /// Ignores a roster that is older than the known one: after a start, meta's replica may be behind
    /// what the node has noted. The node does not note removed members, so a roster of the same version
    /// may say more.
    pub fn publish(&self, membership: ClusterMembership) {
        self.0.send_if_modified(|current| {
            let is_newer = membership.version > current.version;
            let says_more = membership.version > 0 && membership.version == current.version;
            let is_news = is_newer || (says_more && membership != **current);
            if is_news {
                *current = Arc::new(membership);
            }
            is_news
        });
    }
}

impl MembershipWatch {
    pub fn get(&self) -> Arc<ClusterMembership> {
        Arc::clone(&self.0.borrow())
    }

    /// Returns when there is a newer one than when it returned last.
    pub async fn changed(&mut self) {
        if self.0.changed().await.is_err() {
            std::future::pending().await
        }
    }
}

/// Acts on changes: who is reached and who is refused, who counts, what the node notes.
#[derive(Debug)]
pub struct MembershipKeeper<S> {
    pub membership: MembershipWatch,
    pub peers: Peers,
    pub view: ClusterView,
    pub introducer: Introducer,
    pub store: S,
    pub apply_on: ApplyOn,
}

impl<S: Store> MembershipKeeper<S> {
    /// Runs until `shutdown`.
    pub async fn run(mut self, mut shutdown: watch::Receiver<bool>) {
        loop {
            tokio::select! {
                () = self.membership.changed() => {}
                () = stopped(&mut shutdown) => return,
            }
            let membership = self.membership.get();
            self.enter(&membership);
            self.note(&membership).await;
        }
    }

    /// Members are reached at once, former ones are refused.
    pub fn enter(&self, membership: &ClusterMembership) {
        for node in &membership.removed {
            self.peers.expel(*node);
        }
        let own = self.peers.node();
        for member in membership
            .members
            .iter()
            .filter(|member| member.node != own)
        {
            // A member that has moved says so itself, and may have done so already.
            if self.peers.address(member.node).is_none() {
                self.peers.set_address(member.node, member.address.clone());
            }
        }
        self.view.set_membership(membership);
    }

    async fn note(&self, membership: &ClusterMembership) {
        let (introducer, store) = (self.introducer.clone(), self.store.clone());
        let membership = membership.clone();
        let noted = move || introducer.amend(&store, |record| record.with_membership(&membership));
        let written = self.apply_on.run(noted);
        if let Err(error) = written.await {
            // The store's failures end the node by themselves.
            tracing::warn!(%error, "the members cannot be noted");
        }
    }
}
