//! Watches all queues on behalf of operators: what they contain, who uses them, what is wrong with
//! them, and how they have changed during the last hour.
//!
//! ```text
//!  catalog      the queue definitions, from the local replica
//!  shard_totals the message counts, from one replica of each shard
//!  reports      the traffic and the failing jobs of every member, accumulated in `members`
//!  inspection   the messages that consumers do not finish
//!      │
//!  diagnosis    decides which problems a queue has
//!  collector    combines all of the above into an overview
//!      │
//!  history      keeps a sample of the overview for every ten seconds
//!  outcomes     keeps the counts of topics and functions at the same interval
//! ```
//!
//! Nothing here is replicated, and nothing needs a quorum. A few nodes reach their own
//! conclusions, and the others ask one of them (see `remote`).

mod catalog;
mod collector;
mod diagnosis;
mod history;
mod inspection;
mod members;
mod messages;
mod outcomes;
mod overview;
mod recorder;
mod remote;
mod reports;
mod shard_totals;
mod subscribers;
mod symptom;
mod wire;

use std::collections::HashSet;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::Mutex;
use squorum_host::Node;
use squorum_meta::read;
use squorum_node::error::{failed_read, internal};
pub use squorum_node::operations::replica_reads::reports::QueueMessages;
pub use squorum_node::replicas::Expiry;
use squorum_proto::gateway::ReplicaTopic;
use squorum_types::service::ServiceError;
use squorum_types::{QueueId, ShardId};
use tokio::sync::OwnedMutexGuard;
use tokio::time::Instant;

use self::collector::Collector;
use self::history::History;
pub use self::history::{Sample, Series};
pub use self::messages::Backlogs;
use self::outcomes::OutcomeLog;
pub use self::outcomes::{OutcomeCounts, OutcomeSeries};
pub use self::overview::{QueueOverview, QueuesOverview};
use self::shard_totals::ShardTotals;
pub use self::subscribers::Subscribers;
pub use self::symptom::{ObservedSymptom, Symptom};

/// With up to this many queues, an overview is cheap enough to build for every request.
const FEW_QUEUES: usize = 250;
/// With more queues, an overview is shared for this long per queue. This keeps the cost to a small
/// and constant fraction of one core, regardless of the number of readers.
const SHARED_PER_QUEUE: Duration = Duration::from_micros(400);
const SHARED_MIN: Duration = Duration::from_secs(1);
const SHARED_MAX: Duration = Duration::from_secs(4);

/// The maximum age of an overview that a reader accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Freshness {
    /// The overview reflects the moment of the call, unless the cluster has many queues.
    Current,
    /// The overview may be a few seconds old. This suits readers that poll.
    Recent,
}

/// Builds the overview of all queues, and keeps their history.
#[derive(Debug)]
pub struct Monitor {
    node: Arc<Node>,
    /// Holding this lock is the permission to build an overview.
    collector: Arc<tokio::sync::Mutex<Collector>>,
    /// A random number that identifies this process in its reports.
    process: OnceLock<u64>,
    // The remaining locks are never held across an await.
    latest: Mutex<Option<Arc<QueuesOverview>>>,
    history: Mutex<History>,
    outcomes: Mutex<OutcomeLog>,
}

impl Monitor {
    pub(crate) fn new(node: Arc<Node>) -> Monitor {
        Monitor {
            node,
            collector: Arc::default(),
            process: OnceLock::new(),
            latest: Mutex::default(),
            history: Mutex::default(),
            outcomes: Mutex::default(),
        }
    }

    /// Forgets which queue each ID belongs to.
    pub(crate) async fn forget_queues(&self) {
        let mut collector = self.collector.lock().await;
        *collector = Collector::default();
        *self.latest.lock() = None;
        *self.history.lock() = History::default();
    }

    /// Returns an overview of all queues. It always lists the queues that the local replica has at
    /// the time of the call, but its counts are only as recent as `freshness` requires.
    pub async fn queues(
        self: &Arc<Self>,
        freshness: Freshness,
    ) -> Result<Arc<QueuesOverview>, ServiceError> {
        let (called_at, version) = (Instant::now(), self.metadata_version());
        let shared = || {
            self.latest.lock().clone().filter(|overview| {
                let age_max = age_max(freshness, overview.queues.len());
                overview.started_at + age_max > called_at && overview.metadata_version >= version
            })
        };
        if let Some(overview) = shared() {
            return Ok(overview);
        }
        let collector = Arc::clone(&self.collector).lock_owned().await;
        match shared() {
            Some(overview) => Ok(overview),
            None => Ok(self.collect(collector, freshness).await?.0),
        }
    }

    /// Returns the queues that have a tag, which is given as `KEY` or as `KEY=VALUE`.
    pub async fn queues_with_tag(&self, tag: String) -> Result<HashSet<QueueId>, ServiceError> {
        let store = self.node.store.clone();
        blocking(move || {
            let mut found = HashSet::new();
            // A key can contain an equals sign too, so the text is not split.
            let read = read::for_each_tag(&store, |queue, key, value| {
                let rest = tag.strip_prefix(&key);
                if rest.is_some_and(|it| it.is_empty() || it.strip_prefix('=') == Some(&value)) {
                    found.insert(queue);
                }
            });
            read.map(|()| found).map_err(failed_read)
        })
        .await
    }

    /// Returns the log index of the last change to the metadata that this node has applied.
    pub fn metadata_version(&self) -> u64 {
        metadata_version(&self.node)
    }

    /// Builds and publishes a new overview.
    async fn collect(
        self: &Arc<Self>,
        mut collector: OwnedMutexGuard<Collector>,
        freshness: Freshness,
    ) -> Result<(Arc<QueuesOverview>, OwnedMutexGuard<Collector>), ServiceError> {
        let started_at = Instant::now();
        if !self.is_recorder()
            && let Some(recorded) = self.fetch_overview(freshness).await
        {
            let adopt = move |collector: &mut Collector, node: &Node| {
                collector.adopt(node, started_at, recorded, freshness)
            };
            return self.publish_overview(collector, adopt).await;
        }
        // If no recorder has responded, this node collects the data itself, but has no history.
        let responses = self.ask_members(|node| collector.members.request_for(node));
        let (responses, reports) = tokio::join!(
            responses,
            self.node.gateway().read_all_shards(ReplicaTopic::Overview)
        );
        let open_shards = self.open_shards();
        let totals = blocking(move || Ok((ShardTotals::new(&reports, open_shards), reports)));
        let (totals, reports) = totals.await?;
        collector.last_known.update(reports);
        collector.inspections.update(&self.node, &totals).await?;
        let collect = move |collector: &mut Collector, node: &Node| {
            collector.collect(node, started_at, responses, totals, freshness)
        };
        self.publish_overview(collector, collect).await
    }

    fn open_shards(&self) -> Vec<ShardId> {
        let shards = self.node.gateway().all_shards();
        shards
            .filter(|it| self.node.gateway().is_shard_open(*it))
            .collect()
    }

    async fn publish_overview(
        self: &Arc<Self>,
        mut collector: OwnedMutexGuard<Collector>,
        build: impl FnOnce(&mut Collector, &Node) -> Result<QueuesOverview, ServiceError>
        + Send
        + 'static,
    ) -> Result<(Arc<QueuesOverview>, OwnedMutexGuard<Collector>), ServiceError> {
        let monitor = Arc::clone(self);
        blocking(move || {
            let overview = Arc::new(build(&mut collector, &monitor.node)?);
            let _previous = monitor.latest.lock().replace(Arc::clone(&overview));
            Ok((overview, collector))
        })
        .await
    }
}

fn metadata_version(node: &Node) -> u64 {
    node.meta.group.applied_index().unwrap_or_default()
}

/// Runs work that reads from the state store or can take several milliseconds.
async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, ServiceError> + Send + 'static,
) -> Result<T, ServiceError> {
    let result = tokio::task::spawn_blocking(work).await;
    result.map_err(|error| internal(&error.to_string()))?
}

/// Returns the time for which an overview of this many queues is shared.
///
/// A node that is not a recorder shares the copy that it fetched for this long again. In a cluster
/// that has more nodes than replicas, an overview can therefore be twice as old.
fn age_max(freshness: Freshness, queues: usize) -> Duration {
    if freshness == Freshness::Current && queues <= FEW_QUEUES {
        return Duration::ZERO;
    }
    let queues = u32::try_from(queues).unwrap_or(u32::MAX);
    (SHARED_PER_QUEUE * queues).clamp(SHARED_MIN, SHARED_MAX)
}
