//! Records the history, and copies it from another member after a restart.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use squorum_node::error::internal;
use squorum_node::proposals::Client;
use squorum_peer::Lane;
use squorum_proto::gateway::{Onset, ReadHistoryRequest, ReadHistoryResponse};
use squorum_types::service::ServiceError;
use squorum_types::{NodeId, QueueId, Timestamp};
use tokio::time::{Instant, sleep};

use super::collector::{Collector, Onsets};
use super::history::{FINE_STEP_MS, History, PAGES_MAX};
use super::{Freshness, Monitor, OutcomeCounts};

/// The history is copied before one of the first few samples, as soon as a member provides it.
const COPY_ATTEMPTS: usize = 3;
const COPY_TIMEOUT: Duration = Duration::from_secs(5);
/// A node that is no longer a recorder keeps its history for this many slots, so that its successor
/// can copy it.
const KEPT_SLOTS: usize = 6;

impl Monitor {
    /// Records a sample of all queues every ten seconds while this node is a recorder. Every node
    /// also records its own outcomes, including the totals that `published` returns. The future never
    /// completes.
    pub async fn record_history(
        self: &Arc<Self>,
        published: impl Fn() -> BTreeMap<String, OutcomeCounts>,
    ) {
        let (mut attempts, mut idle_slots) = (COPY_ATTEMPTS, 0);
        loop {
            self.record_outcomes(published());
            if self.is_recorder() {
                idle_slots = 0;
                if attempts > 0 {
                    attempts = if self.copy_history().await {
                        0
                    } else {
                        attempts - 1
                    };
                }
                if let Err(error) = self.record_sample().await {
                    tracing::warn!(%error, "could not record the history of the queues");
                }
            } else {
                (attempts, idle_slots) = (COPY_ATTEMPTS, (idle_slots + 1) % KEPT_SLOTS);
                if idle_slots == 0 {
                    *self.collector.lock().await = Collector::default();
                    *self.history.lock() = History::default();
                }
            }
            // Sample shortly after the start of each slot, so that all members agree on the values.
            let into_slot_ms = self.node.meta.wall().0 % FINE_STEP_MS;
            sleep(Duration::from_millis(
                FINE_STEP_MS - into_slot_ms + FINE_STEP_MS / 100,
            ))
            .await;
        }
    }

    async fn record_sample(self: &Arc<Self>) -> Result<(), ServiceError> {
        let collector = Arc::clone(&self.collector).lock_owned().await;
        let (overview, mut collector) = self.collect(collector, Freshness::Recent).await?;
        let monitor = Arc::clone(self);
        let recorded = tokio::task::spawn_blocking(move || {
            let flows = collector.members.take_flows();
            let mut queues = Cow::from(&overview.queues);
            if !overview.uncounted_shards.is_empty() {
                let mut counts = (*overview.backlogs).clone();
                (collector.last_known).add_to(&mut counts, &overview.uncounted_shards);
                for queue in queues.to_mut() {
                    queue.messages = counts.remove(&queue.queue.id).unwrap_or_default();
                }
            }
            monitor.history.lock().record(overview.at, &queues, &flows);
        });
        recorded.await.map_err(|error| internal(&error.to_string()))
    }

    /// Adopts the history of another member. Returns `false` if no member provided one.
    async fn copy_history(&self) -> bool {
        let (view, deadline) = (&self.node.view, Instant::now() + COPY_TIMEOUT);
        let members = Vec::from_iter(self.node.membership.get().active());
        for node in members
            .into_iter()
            .filter(|it| *it != view.node() && view.is_alive(*it))
        {
            if let Some((history, onsets)) = self.fetch_history(node, deadline).await {
                self.collector.lock().await.onsets.extend(onsets);
                *self.history.lock() = history;
                return true;
            }
        }
        false
    }

    /// Fetches a member's history, provided that it reaches further back than our own.
    async fn fetch_history(&self, node: NodeId, deadline: Instant) -> Option<(History, Onsets)> {
        let fetch = |after| {
            let rpc = move |mut client: Client| async move {
                client.read_history(ReadHistoryRequest { after }).await
            };
            self.node
                .leaders
                .send_on(Lane::Snapshot, node, deadline, rpc)
        };
        let mut page = fetch(None).await.ok()?;
        let mut history = History::from_first_page(&page)?;
        if history.len() <= self.history.lock().len() {
            return None;
        }
        let onsets = page
            .onsets
            .iter()
            .map(|it| ((QueueId(it.queue), it.problem), Timestamp(it.since_ms)));
        let onsets = onsets.collect();
        for _ in 0..PAGES_MAX {
            history.add_page(&page);
            let Some(last) = page.queues.last() else {
                break;
            };
            page = fetch(Some(last.queue)).await.ok()?;
        }
        Some((history, onsets))
    }

    pub(crate) fn history_page(&self, request: &ReadHistoryRequest) -> ReadHistoryResponse {
        let mut page = self.history.lock().page(request.after.map(QueueId));
        let latest = self
            .latest
            .lock()
            .clone()
            .filter(|_| request.after.is_none());
        for queue in latest.iter().flat_map(|overview| &overview.queues) {
            page.onsets
                .extend(queue.problems.iter().filter_map(|diagnosis| {
                    Some(Onset {
                        queue: queue.queue.id.0,
                        problem: diagnosis.onset_number()?,
                        since_ms: diagnosis.since.0,
                    })
                }));
        }
        page
    }
}
