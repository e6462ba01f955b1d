//! Mirrors, which let long polls wait on a node that has no replica of the shard.
//!
//! A mirror is a readiness index that the shard's leader fills through a stream. The gateway opens
//! the stream when a client first polls a partition of the shard, and closes it once no client has
//! polled for a minute. The stream carries two kinds of updates:
//!
//! - The status of each *watched* partition, a few times per second if it has changed.
//! - *Offers*. When polls are waiting and the mirror shows no messages, the gateway requests an
//!   offer. The leader responds as soon as there is a message, and offers each message to one
//!   gateway at a time, so that fifty gateways do not all race for it.
//!
//! A mirror is only a hint. A poll still queries the leaders before it returns an empty response.

mod server;
mod watcher;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use parking_lot::Mutex;
use squorum_proto::gateway::{MirrorRequest, MirrorStatus};
use squorum_queue::PartitionStatus;
use squorum_types::PartitionId;
use tokio::sync::Notify;
use tokio::time::Instant;

pub(crate) use self::server::serve_mirror;
pub(super) use self::watcher::watch_mirror;
use crate::replicas::ReadinessIndex;

/// Maximum number of partitions that one gateway watches on one shard.
const WATCHED_MAX: usize = 32 * 1024;

/// A partition stops being watched once no client has polled it for this long.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// The gateway's side of a mirror.
#[derive(Default)]
pub(super) struct Mirror {
    index: ReadinessIndex,
    // Lock this before the index if both are needed.
    interests: Mutex<Interests>,
    /// Notified when there is something to tell the leader.
    changed: Notify,
}

#[derive(Default)]
struct Interests {
    watched: BTreeMap<PartitionId, Interest>,
    /// The partitions whose state the leader has not been told yet.
    unsent: BTreeSet<PartitionId>,
}

struct Interest {
    used_at: Instant,
    wants_offer: bool,
    /// Whether the leader's latest update or response showed that the partition had messages.
    had_messages: bool,
}

impl Mirror {
    pub(super) fn has_waiters(&self, partition: PartitionId) -> bool {
        self.index.has_waiters(partition)
    }

    /// Returns the index, and makes sure that the leader keeps `partition` up to date in it.
    pub(super) fn index_for(&self, partition: PartitionId) -> &ReadinessIndex {
        let (mut interests, used_at) = (self.interests.lock(), Instant::now());
        if let Some(interest) = interests.watched.get_mut(&partition) {
            interest.used_at = used_at;
        } else if interests.watched.len() < WATCHED_MAX {
            let interest = Interest {
                used_at,
                wants_offer: false,
                had_messages: false,
            };
            interests.watched.insert(partition, interest);
            interests.unsent.insert(partition);
            self.changed.notify_one();
        }
        &self.index
    }

    /// Requests an offer if polls are waiting on `partition` and the mirror shows no messages.
    pub(super) fn request_offer(&self, partition: PartitionId) {
        let mut interests = self.interests.lock();
        if let Some(interest) = interests.watched.get_mut(&partition)
            && !interest.wants_offer
            && self.index.is_starved(partition)
        {
            interest.wants_offer = true;
            interests.unsent.insert(partition);
            self.changed.notify_one();
        }
    }

    /// Subtracts received messages from the mirror. An empty receive shows that none are left.
    pub(super) fn record_receive(&self, partition: PartitionId, count: u64) {
        if let Some(interest) = self.interests.lock().watched.get_mut(&partition) {
            interest.had_messages = count > 0;
        }
        self.index.adjust(partition, |status| {
            status.deliverable = match count {
                0 => 0,
                count => status.deliverable.saturating_sub(count),
            };
        });
        self.request_offer(partition);
    }

    /// Returns `true` if the leader has not confirmed that `partition` is empty.
    ///
    /// The count can be too low after a receive, because an update may already have accounted for
    /// the receive, or the messages may have returned. The leader then has no change to report.
    pub(super) fn may_have_messages(&self, partition: PartitionId) -> bool {
        let interests = self.interests.lock();
        (interests.watched.get(&partition)).is_some_and(|it| it.had_messages)
    }

    fn apply(&self, update: &MirrorStatus) {
        let Some(Ok(partition)) = update.partition.as_ref().map(PartitionId::try_from) else {
            return;
        };
        {
            let mut interests = self.interests.lock();
            let Some(interest) = interests.watched.get_mut(&partition) else {
                return;
            };
            interest.wants_offer &= !update.is_offer;
            interest.had_messages = update.deliverable > 0;
            let status = PartitionStatus {
                deliverable: update.deliverable,
                in_flight: update.in_flight,
                noisy_only: update.noisy_only,
                ..PartitionStatus::default()
            };
            self.index.update(vec![(partition, Some(status))], false);
        }
        self.request_offer(partition);
    }

    /// Returns what the leader has not been told yet, or `None` if it knows everything.
    fn take_request(&self) -> Option<MirrorRequest> {
        let mut interests = self.interests.lock();
        let mut request = MirrorRequest::default();
        for partition in std::mem::take(&mut interests.unsent) {
            let list = match interests.watched.get(&partition) {
                Some(interest) if interest.wants_offer => &mut request.offer,
                Some(_) => &mut request.watch,
                None => &mut request.unwatch,
            };
            list.push(partition.into());
        }
        Some(request).filter(|request| *request != MirrorRequest::default())
    }

    /// Prepares for a new stream, whose leader has been told nothing.
    fn resend_all(&self) {
        let mut interests = self.interests.lock();
        interests.unsent = interests.watched.keys().copied().collect();
    }

    /// Stops watching the partitions that no client polls. Returns `true` if any others remain.
    fn expire(&self) -> bool {
        let Interests { watched, unsent } = &mut *self.interests.lock();
        watched.retain(|partition, interest| {
            let is_used =
                interest.used_at.elapsed() < IDLE_TIMEOUT || self.index.has_waiters(*partition);
            if !is_used {
                self.index.update(vec![(*partition, None)], false);
                unsent.insert(*partition);
            }
            is_used
        });
        !watched.is_empty()
    }

    /// Forgets all partitions, because the polls have moved to a local replica or back.
    pub(super) fn clear(&self) {
        *self.interests.lock() = Interests::default();
        self.index.replace(Vec::new(), false);
    }
}
