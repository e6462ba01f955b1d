//! The leader's side of a mirror.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use futures::stream::{self, BoxStream, StreamExt};
use squorum_proto::gateway::{MirrorRequest, MirrorStatus, MirrorUpdate};
use squorum_types::PartitionId;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};
use tonic::{Status, Streaming};

use super::WATCHED_MAX;
use crate::shards::Replica;

/// Interval between checks for changes to the watched partitions.
const REFRESH_INTERVAL: Duration = Duration::from_millis(250);

/// Maximum time between updates. An empty update shows that the leader is still alive.
pub(super) const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(1);

/// How long a gateway has to receive an offered message before it is offered to the next one.
const OFFER_PERIOD: Duration = Duration::from_millis(20);

/// Returns the updates for one gateway. The stream ends when this node stops being the leader.
pub(crate) fn serve_mirror(
    replica: Arc<Replica>,
    first: MirrorRequest,
    requests: Streaming<MirrorRequest>,
) -> BoxStream<'static, Result<MirrorUpdate, Status>> {
    // A partition waits for at most one offer at a time, so the channel cannot fill up.
    let (offer_sender, offers) = mpsc::channel(WATCHED_MAX);
    let now = Instant::now();
    let mut server = Server {
        replica,
        requests,
        watched: BTreeMap::new(),
        offer_sender,
        offers,
        open_offers: VecDeque::new(),
        refresh_at: now,
        keepalive_at: now,
    };
    server.handle(first);
    let updates = stream::unfold(server, async |mut server| {
        let statuses = server.next_update().await?;
        Some((Ok(MirrorUpdate { statuses }), server))
    });
    updates.boxed()
}

struct Server {
    replica: Arc<Replica>,
    requests: Streaming<MirrorRequest>,
    watched: BTreeMap<PartitionId, Watched>,
    offer_sender: mpsc::Sender<PartitionId>,
    offers: mpsc::Receiver<PartitionId>,
    /// The offers that were sent recently, each with the time at which it lapses.
    open_offers: VecDeque<(Instant, PartitionId)>,
    refresh_at: Instant,
    keepalive_at: Instant,
}

#[derive(Default)]
struct Watched {
    /// The last status that was sent.
    sent: Option<MirrorStatus>,
    wants_offer: bool,
}

impl Server {
    async fn next_update(&mut self) -> Option<Vec<MirrorStatus>> {
        loop {
            let lapses_at = self.open_offers.front().map(|(at, _)| *at);
            let wake_at = lapses_at.map_or(self.refresh_at, |at| at.min(self.refresh_at));
            let statuses = tokio::select! {
                biased;
                () = sleep_until(wake_at) => self.on_timer()?,
                Some(partition) = self.offers.recv() => Vec::from_iter(self.offer(partition)),
                request = self.requests.message() => {
                    self.handle(request.ok()??);
                    continue;
                }
            };
            if !statuses.is_empty() || Instant::now() >= self.keepalive_at {
                self.keepalive_at = Instant::now() + KEEPALIVE_INTERVAL;
                return Some(statuses);
            }
        }
    }

    fn handle(&mut self, request: MirrorRequest) {
        let ids = |list: Vec<_>| list.into_iter().flat_map(|it| PartitionId::try_from(&it));
        let readiness = &self.replica.readiness;
        for partition in ids(request.unwatch) {
            self.watched.remove(&partition);
            readiness.cancel_offer_request(partition, &self.offer_sender);
        }
        let wanted = ids(request.offer).map(|partition| (partition, true));
        for (partition, wants_offer) in ids(request.watch).map(|it| (it, false)).chain(wanted) {
            if self.watched.len() >= WATCHED_MAX && !self.watched.contains_key(&partition) {
                continue;
            }
            let watched = self.watched.entry(partition).or_default();
            if wants_offer && !std::mem::replace(&mut watched.wants_offer, true) {
                readiness.request_offer(partition, self.offer_sender.clone());
                // The gateway has finished with its previous offer, if it had one.
                if let Some(at) = self.open_offers.iter().position(|it| it.1 == partition) {
                    self.open_offers.remove(at);
                    readiness.end_offer(partition);
                }
            }
        }
    }

    fn offer(&mut self, partition: PartitionId) -> Option<MirrorStatus> {
        let lapses_at = Instant::now() + OFFER_PERIOD;
        self.open_offers.push_back((lapses_at, partition));
        let (watched, status) = (
            self.watched.get_mut(&partition)?,
            status(&self.replica, partition),
        );
        (watched.sent, watched.wants_offer) = (Some(status), false);
        Some(MirrorStatus {
            is_offer: true,
            ..status
        })
    }

    /// Ends the offers that have lapsed, and returns the statuses that are due to be sent. Returns
    /// `None` if the stream should end.
    fn on_timer(&mut self) -> Option<Vec<MirrorStatus>> {
        let now = Instant::now();
        while let Some((_, partition)) = self.open_offers.pop_front_if(|(at, _)| *at <= now) {
            self.replica.readiness.end_offer(partition);
        }
        if now < self.refresh_at {
            return Some(Vec::new());
        }
        if !self.replica.group.can_serve_locally() || self.replica.tasks.is_stopping() {
            return None;
        }
        self.refresh_at = now + REFRESH_INTERVAL;
        let changed = self.watched.iter_mut().filter_map(|(partition, watched)| {
            let status = status(&self.replica, *partition);
            (watched.sent.replace(status) != Some(status)).then_some(status)
        });
        Some(changed.collect())
    }
}

fn status(replica: &Replica, partition: PartitionId) -> MirrorStatus {
    let status = replica.readiness.status(partition);
    MirrorStatus {
        partition: Some(partition.into()),
        deliverable: status.deliverable,
        in_flight: status.in_flight,
        noisy_only: status.noisy_only,
        is_offer: false,
    }
}

impl Drop for Server {
    /// Passes this gateway's offers on to the other gateways.
    fn drop(&mut self) {
        let readiness = &self.replica.readiness;
        self.offers.close();
        for (partition, _) in self.watched.iter().filter(|(_, it)| it.wants_offer) {
            readiness.cancel_offer_request(*partition, &self.offer_sender);
        }
        let unsent = std::iter::from_fn(|| self.offers.try_recv().ok());
        for partition in unsent.chain(self.open_offers.iter().map(|it| it.1)) {
            readiness.end_offer(partition);
        }
    }
}
