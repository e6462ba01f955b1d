use std::sync::Arc;

use futures::future::join;
use squorum_cluster::{
    Bootstrap, ClusterRecord, ClusterView, Gossip, MembersClock, MembershipKeeper,
    MembershipSender, NotesKeeper, SeedWatch,
};
use squorum_store::Store;
use tokio::sync::watch;

use super::Starting;
use crate::error::NodeError;

/// The cluster that a node is in, as far as it knows.
pub(super) struct Joined {
    pub(super) record: ClusterRecord,
    pub(super) view: ClusterView,
    pub(super) clocks: MembersClock,
    pub(super) membership: MembershipSender,
    pub(super) seeds: SeedWatch,
}

impl<S: Store> Starting<S> {
    /// Comes to the cluster, for as long as it takes, and keeps up with its members from then on. Returns when
    /// they take this node for the one that it was.
    pub(super) async fn join(
        &mut self,
        progress: watch::Sender<Option<String>>,
    ) -> Result<Joined, NodeError> {
        let bootstrap = Bootstrap {
            peers: self.peers.clone(),
            store: self.store.clone(),
            entropy: Arc::clone(&self.entropy),
            introducer: self.introducer.clone(),
            progress: progress.clone(),
        };
        let record = bootstrap.run().await?;
        let view = ClusterView::new(self.options.node, &record.membership());
        let membership = MembershipSender::new(record.membership());
        let keeper = MembershipKeeper {
            membership: membership.watch(),
            peers: self.peers.clone(),
            view: view.clone(),
            introducer: self.introducer.clone(),
            store: self.store.clone(),
            apply_on: self.options.apply_on,
        };
        keeper.enter(&record.membership());
        self.tasks.spawn(keeper.run(self.shutdown.clone()));
        let clocks = MembersClock::new(Arc::clone(&self.clock), view.clone());
        let gossip = Gossip {
            peers: self.peers.clone(),
            view: view.clone(),
            clocks: clocks.clone(),
            reporter: self.reporter.clone(),
            starts: self.starts.clone(),
            seeds: self.seeds.clone(),
        };
        self.tasks.spawn(gossip.run(self.shutdown.clone()));
        let notes = NotesKeeper {
            starts: self.starts.clone(),
            store: self.store.clone(),
            apply_on: self.options.apply_on,
        };
        self.tasks.spawn(notes.run(self.shutdown.clone()));
        let others = record.nodes().filter(|node| *node != view.node());
        let seeds = self.seeds.without(&self.options.advertise);
        let seeds = SeedWatch::new(
            self.peers.clone(),
            record.cluster_id,
            membership.watch(),
            seeds,
        );
        // The first poll precedes readiness, so that a node in the wrong cluster is never ready.
        join(
            self.starts.settle(&others.collect(), &progress),
            seeds.poll(),
        )
        .await;
        self.tasks.spawn(seeds.clone().run(self.shutdown.clone()));
        Ok(Joined {
            record,
            view,
            clocks,
            membership,
            seeds,
        })
    }
}
