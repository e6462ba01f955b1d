//! The definitions of all queues, and the dead-letter relations between them.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

use squorum_meta::read;
use squorum_store::{StateStore, StoreError};
use squorum_types::service::QueueInfo;
use squorum_types::{QueueArn, QueueId, Timestamp};

/// Number of queues to read from the state store at a time.
const PAGE_ROWS: usize = 1_000;

#[derive(Debug, Default)]
pub(super) struct Catalog {
    /// The metadata version that the catalog reflects at least.
    pub(super) version: u64,
    /// All queues except internal ones, ordered by [`sort_key`].
    pub(super) entries: Vec<Entry>,
    pub(super) ids: HashSet<QueueId>,
}

#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub(super) queue: Arc<QueueInfo>,
    pub(super) is_dead_letter_queue: bool,
    pub(super) redrive: Redrive,
}

/// The effect of a queue's redrive policy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Redrive {
    NoPolicy,
    Works {
        target: QueueId,
    },
    TargetMissing,
    /// The target's redrive allow policy excludes the queue.
    Denied {
        target_modified_at: Timestamp,
    },
}

pub(super) fn sort_key(queue: &QueueInfo) -> (&str, &str, &str) {
    (
        queue.name.as_str(),
        queue.account.as_str(),
        queue.region.as_str(),
    )
}

impl Catalog {
    pub(super) fn read(store: &StateStore, version: u64) -> Result<Catalog, StoreError> {
        let (mut queues, mut after) = (Vec::new(), None);
        loop {
            let records = read::queues(store, after, PAGE_ROWS)?;
            let is_last = records.len() < PAGE_ROWS;
            after = records.last().map(|record| record.info.id);
            let infos = records.into_iter().map(|record| record.info);
            queues.extend(infos.filter(|it| !it.name.is_internal()).map(Arc::new));
            if is_last {
                return Ok(Catalog::new(queues, version));
            }
        }
    }

    fn new(mut queues: Vec<Arc<QueueInfo>>, version: u64) -> Catalog {
        queues.sort_unstable_by(|one, other| sort_key(one).cmp(&sort_key(other)));
        let find = |arn: &QueueArn| {
            let key = (arn.name.as_str(), arn.account.as_str(), arn.region.as_str());
            let index = queues.binary_search_by(|queue| sort_key(queue).cmp(&key));
            index.ok().map(|index| &queues[index])
        };
        let mut targets = BTreeSet::new();
        let redrives = Vec::from_iter(queues.iter().map(|queue| {
            let Some(policy) = &queue.attributes.redrive_policy else {
                return Redrive::NoPolicy;
            };
            let Some(target) = find(&policy.target) else {
                return Redrive::TargetMissing;
            };
            targets.insert(target.id);
            match target.attributes.allows_redrive_from(&queue.arn()) {
                true => Redrive::Works { target: target.id },
                false => Redrive::Denied {
                    target_modified_at: target.modified_at,
                },
            }
        }));
        let ids = queues.iter().map(|queue| queue.id).collect();
        let entries = queues
            .into_iter()
            .zip(redrives)
            .map(|(queue, redrive)| Entry {
                is_dead_letter_queue: targets.contains(&queue.id),
                queue,
                redrive,
            });
        Catalog {
            version,
            entries: entries.collect(),
            ids,
        }
    }
}
