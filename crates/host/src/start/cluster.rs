use std::sync::Arc;

use futures::future::join;
use squorum_cluster::{
    Bootstrap, ClusterClock, ClusterRecord, ClusterView, Gossip, MembershipSender,
    MembershipUpdater, NotesWriter, SeedWatch, StoredGroupsWriter,
};
use squorum_meta::ReplicationFactor;
use squorum_node::error::NodeError;
use squorum_types::TimeLimits;
use tokio::sync::watch;

use super::Starting;

/// A node's view of the cluster that it has joined.
pub(super) struct Joined {
    pub(super) record: ClusterRecord,
    pub(super) view: ClusterView,
    pub(super) clocks: ClusterClock,
    pub(super) membership: MembershipSender,
    pub(super) seeds: SeedWatch,
}

impl Starting {
    /// Bootstraps or joins the cluster, and starts the tasks that track its members.
    ///
    /// This returns once the other members have accepted this node's incarnation. There is no
    /// timeout.
    pub(super) async fn join(
        &self,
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
        warn_if_ignored(self.options.replication_factor, &record);
        warn_if_round_trip_ignored(self.options.time_limits, record.limits);
        let view = ClusterView::new(self.options.node, &record.membership(), record.limits);
        let membership = MembershipSender::new(record.membership());
        let membership_keeper = MembershipUpdater {
            membership: membership.watch(),
            peers: self.peers.clone(),
            view: view.clone(),
            introducer: self.introducer.clone(),
            store: self.store.clone(),
            apply_on: self.options.apply_on,
        };
        membership_keeper.apply(&record.membership());
        self.tasks
            .spawn("membership-updater", membership_keeper.run());
        let clocks = ClusterClock::new(Arc::clone(&self.clock), view.clone());
        let gossip = Gossip {
            peers: self.peers.clone(),
            view: view.clone(),
            clocks: clocks.clone(),
            reporter: self.reporter.clone(),
            incarnations: self.incarnations.clone(),
            seeds: self.seeds.clone(),
        };
        self.tasks.spawn("gossip", gossip.run());
        self.spawn_writers(&membership);
        let others = record.nodes().filter(|node| *node != view.node());
        let seeds = self.seeds.without(&self.options.advertise);
        let seeds = SeedWatch::new(
            self.peers.clone(),
            record.cluster_id,
            membership.watch(),
            seeds,
        );
        // Poll the seeds once before startup completes, so that a node that belongs to the wrong
        // cluster never reports that it is ready.
        join(
            self.incarnations
                .wait_for_admission(&others.collect(), &progress),
            seeds.poll(),
        )
        .await;
        self.tasks.spawn("seed-watch", seeds.clone().run());
        Ok(Joined {
            record,
            view,
            clocks,
            membership,
            seeds,
        })
    }

    /// Starts the tasks that save the information needed to detect lost data after a restart.
    fn spawn_writers(&self, membership: &MembershipSender) {
        let notes = NotesWriter {
            incarnations: self.incarnations.clone(),
            store: self.store.clone(),
            apply_on: self.options.apply_on,
        };
        self.tasks
            .spawn_graceful("notes-writer", notes.run(self.tasks.clone()));
        let stored_groups = StoredGroupsWriter {
            log: self.log.clone(),
            store: self.store.clone(),
            membership: membership.watch(),
            apply_on: self.options.apply_on,
        };
        self.tasks
            .spawn("stored-groups-writer", stored_groups.run());
    }
}

/// Logs a warning if the node is configured with a replication factor that its cluster does not use.
fn warn_if_ignored(configured: Option<ReplicationFactor>, record: &ClusterRecord) {
    let stored = record.placement.replication_factor;
    let actual = stored.unwrap_or(ReplicationFactor::default_for(
        record.membership().staying_count(),
    ));
    let Some(configured) = configured.filter(|it| *it != actual) else {
        return;
    };
    let (configured, actual) = (configured.get(), actual.get());
    tracing::warn!(
        "ignoring --replication-factor {configured}, which applies only to a new cluster; this \
         cluster's replication factor is {actual}; to change it, run `squorum cluster set \
         --replication-factor {configured}`"
    );
}

fn warn_if_round_trip_ignored(configured: TimeLimits, actual: TimeLimits) {
    if configured != actual && configured != TimeLimits::DEFAULT {
        tracing::warn!(
            "ignoring --max-round-trip-ms {}, which applies only to a new cluster; this cluster \
             was bootstrapped with {}",
            configured.max_round_trip_ms(),
            actual.max_round_trip_ms()
        );
    }
}
