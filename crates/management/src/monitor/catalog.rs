//! The definitions of all queues, and the dead-letter relations between them.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use squorum_meta::read;
use squorum_store::{StateStore, Store, StoreError};
use squorum_types::controls::PREFIX;
use squorum_types::service::QueueInfo;
use squorum_types::{QueueArn, QueueId, Timestamp};

use super::Subscribers;

/// Number of queues to read from the state store at a time.
const PAGE_ROWS: usize = 1_000;
/// Maximum length of a cycle of dead-letter queues that is detected.
const CHAIN_MAX: usize = 8;

#[derive(Debug, Default)]
pub(super) struct Catalog {
    /// The metadata version that the catalog reflects at least.
    pub(super) version: u64,
    /// All queues except internal ones, ordered by [`sort_key`].
    pub(super) entries: Vec<Entry>,
    pub(super) ids: HashSet<QueueId>,
    pub(super) subscribers: Arc<Subscribers>,
}

#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub(super) queue: Arc<QueueInfo>,
    pub(super) is_dead_letter_queue: bool,
    pub(super) redrive: Redrive,
    /// The keys of the tags that look like controls but have no effect.
    pub(super) inactive_tags: Vec<String>,
    /// The ARN of a function whose mapping from this queue is disabled.
    pub(super) paused_mapping: Option<String>,
}

/// The effect of a queue's redrive policy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Redrive {
    NoPolicy,
    Works {
        target: QueueId,
        target_retention_seconds: u32,
    },
    TargetMissing,
    /// The policy leads back to the queue, directly or through other dead-letter queues.
    Circular,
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
    pub(super) fn read(
        store: &StateStore,
        version: u64,
        subscribers: Arc<Subscribers>,
    ) -> Result<Catalog, StoreError> {
        // One snapshot keeps a tag that has just been set from appearing to be inactive.
        let (store, mut tags) = (&store.snapshot(), ControlTags::new());
        read::for_each_tag(store, |queue, key, value| {
            if key.starts_with(PREFIX) {
                tags.entry(queue).or_default().push((key, value));
            }
        })?;
        let (mut queues, mut after) = (Vec::new(), None);
        loop {
            let records = read::queues(store, after, PAGE_ROWS)?;
            let is_last = records.len() < PAGE_ROWS;
            after = records.last().map(|record| record.info.id);
            let infos = records.into_iter().map(|record| record.info);
            queues.extend(infos.filter(|it| !it.name.is_internal()).map(Arc::new));
            if is_last {
                return Ok(Catalog::new(queues, version, subscribers, &tags));
            }
        }
    }

    fn new(
        mut queues: Vec<Arc<QueueInfo>>,
        version: u64,
        subscribers: Arc<Subscribers>,
        tags: &ControlTags,
    ) -> Catalog {
        queues.sort_unstable_by(|one, other| sort_key(one).cmp(&sort_key(other)));
        let find = |arn: &QueueArn| {
            let key = (arn.name.as_str(), arn.account.as_str(), arn.region.as_str());
            let index = queues.binary_search_by(|queue| sort_key(queue).cmp(&key));
            index.ok().map(|index| &queues[index])
        };
        let of_subscriptions = subscribers.dead_letter_queues.values().filter_map(find);
        let mut targets = BTreeSet::from_iter(of_subscriptions.map(|it| it.id));
        let redrives = Vec::from_iter(queues.iter().map(|queue| {
            let Some(policy) = &queue.attributes.redrive_policy else {
                return Redrive::NoPolicy;
            };
            let Some(target) = find(&policy.target) else {
                return Redrive::TargetMissing;
            };
            if leads_back(queue, find) {
                return Redrive::Circular;
            }
            targets.insert(target.id);
            match target.attributes.allows_redrive_from(&queue.arn()) {
                true => Redrive::Works {
                    target: target.id,
                    target_retention_seconds: target.attributes.message_retention_seconds,
                },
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
                inactive_tags: inactive_tags(&queue, tags),
                paused_mapping: match subscribers.paused_mappings.is_empty() {
                    true => None,
                    false => subscribers.paused_mappings.get(&queue.arn()).cloned(),
                },
                queue,
                redrive,
            });
        Catalog {
            version,
            entries: entries.collect(),
            ids,
            subscribers,
        }
    }
}

/// Returns `true` if the dead letters of `queue` return to it.
fn leads_back<'a>(
    queue: &'a Arc<QueueInfo>,
    find: impl Fn(&QueueArn) -> Option<&'a Arc<QueueInfo>>,
) -> bool {
    let next = |it: &&Arc<QueueInfo>| find(&it.attributes.redrive_policy.as_ref()?.target);
    let chain = std::iter::successors(next(&queue), next);
    chain.take(CHAIN_MAX).any(|it| it.id == queue.id)
}

/// The keys and values of each queue's tags that have the prefix of a control.
type ControlTags = HashMap<QueueId, Vec<(String, String)>>;

fn inactive_tags(queue: &QueueInfo, tags: &ControlTags) -> Vec<String> {
    let own = tags.get(&queue.id).into_iter().flatten();
    let inactive = own.filter(|(key, value)| queue.controls.is_inactive_tag(key, value));
    inactive.map(|(key, _)| key.clone()).collect()
}
