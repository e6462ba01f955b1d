//! Starts the passes of the scrubber, and decides when a damaged node rebuilds itself.

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use squorum_cluster::ClusterPeers;
use squorum_cluster::tasks::{debug_on_error, warn_on_error};
use squorum_proto::cluster::ScrubReport;
use squorum_store::Store;
use tokio::time::sleep;

use super::pass::Pass;
use super::rebuild::may_rebuild;
use crate::operations::Gateway;
use crate::replicas::StorageFormats;

const INTERVAL: Duration = Duration::from_millis(500);
const RETRY_PAUSE: Duration = Duration::from_secs(30);

pub struct Scrubber {
    pub gateway: Arc<Gateway>,
    pub members: ClusterPeers,
    pub formats: StorageFormats,
}

impl Scrubber {
    #[inline(never)]
    pub fn run(self) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            futures::join!(self.follow_cluster(), self.scrub_repeatedly());
        })
    }

    /// Waits for the next round in which the store can replace damaged bodies with stubs.
    async fn next_round(&self) {
        sleep(INTERVAL).await;
        while !self.formats.has_stubs() {
            sleep(INTERVAL).await;
        }
    }

    async fn scrub_repeatedly(&self) {
        let (damage, meta) = (&self.gateway.node.damage, &self.gateway.node.meta);
        loop {
            self.next_round().await;
            let Some(start) = damage.begin_pass(meta.wall()) else {
                continue;
            };
            let pass = Pass::run(&self.gateway, &start.position).await;
            if let Some(found) = warn_on_error("could not complete a scrub; will retry", pass) {
                damage.set_store_damage(found);
                damage.complete_pass(&start, meta.wall());
                save(&self.gateway, true).await;
                tracing::debug!("scrub complete");
            } else {
                damage.abandon_pass();
                sleep(RETRY_PAUSE).await;
            }
        }
    }

    /// Takes up the requests of the other members, and waits for a safe time to rebuild.
    async fn follow_cluster(&self) {
        let (gateway, mut awaited_pass) = (&self.gateway, None);
        loop {
            self.next_round().await;
            let damage = &gateway.node.damage;
            gateway.observe_scrub_requests();
            if !damage.is_saved() {
                save(gateway, false).await;
            }
            let Some(reason) = damage.store_damage() else {
                awaited_pass = None;
                continue;
            };
            // This pass makes the others fetch the bodies that only this node has.
            let pass = *awaited_pass.get_or_insert_with(|| damage.request_pass());
            let (node, membership) = (self.members.node_id(), self.members.membership.get());
            if may_rebuild(node, pass, &membership, &self.members.observed()) {
                damage.rebuild.send_replace(Some(reason));
            }
        }
    }
}

/// Writes the scrubber's progress. `flushes` also makes it and the repairs durable.
async fn save(gateway: &Gateway, flushes: bool) {
    let (damage, store) = (Arc::clone(&gateway.node.damage), gateway.node.store.clone());
    let save = move || {
        damage.save(&store)?;
        if flushes { store.flush() } else { Ok(()) }
    };
    let saved = gateway.node.apply_on.run(save).await;
    debug_on_error("could not save the progress of the scrubber", saved);
}

impl Gateway {
    /// Takes up the highest request number that any member has reported.
    pub fn observe_scrub_requests(&self) {
        let membership = self.node.membership.get();
        let reports = membership
            .members
            .iter()
            .filter_map(|it| self.node.view.report(it.node));
        let numbers = reports.filter_map(|it| Some(it.scrub.as_ref()?.requested_pass));
        self.node.damage.observe_request(numbers.max().unwrap_or(0));
    }

    /// Returns `true` if every member has completed the pass `number` and lacks no body.
    pub fn has_every_body(&self, number: u64) -> bool {
        let own = self.scrub_report(0);
        let is_complete = |it: &ScrubReport| {
            it.completed_pass >= number && it.damaged_message_count + it.unresolved_messages == 0
        };
        let (view, membership) = (&self.node.view, self.node.membership.get());
        let others = membership
            .members
            .iter()
            .filter(|it| it.node != view.node());
        let mut reports = others.map(|it| view.report(it.node));
        is_complete(&own) && reports.all(|it| it.is_some_and(|it| it.scrub.iter().any(is_complete)))
    }

    pub fn scrub_report(&self, messages_max: usize) -> ScrubReport {
        let log = self.node.log.health();
        ScrubReport {
            damaged_segments: log.damaged_segments as u32,
            discarded_segments: log.discarded_segments,
            ..self.node.damage.report(messages_max)
        }
    }
}
