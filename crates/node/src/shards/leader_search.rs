//! Finds the leader of a shard that this node does not store.
//!
//! The search runs only on request, so an idle or healthy shard causes no traffic. It asks all
//! replicas at once, and each replica holds its response until it knows a newer leader. A gateway
//! therefore learns the result of an election as soon as the voters do.

use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use futures::StreamExt;
use futures::future::join_all;
use futures::stream::FuturesUnordered;
use squorum_consensus::Leadership;
use squorum_proto::gateway::{FindLeaderRequest, ShardLeader};
use squorum_types::NodeId;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::{Link, Replica};

/// Duration of a search after it was requested. An overloaded leader causes one search after
/// another, and long rounds keep those from adding to its load.
const ROUND: Duration = Duration::from_secs(8);

/// Time allowed for an RPC, in addition to the time for which the replica may hold it.
const RPC_TIMEOUT: Duration = Duration::from_secs(5);

/// Delay before asking a replica again after it has failed to respond.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// The leader of a shard, as last reported by one of its replicas.
#[derive(Default)]
pub(super) struct LeaderHint {
    leadership: watch::Sender<Leadership>,
    feature_level: AtomicU32,
    requested: Notify,
}

impl LeaderHint {
    pub(crate) fn get(&self) -> Leadership {
        *self.leadership.borrow()
    }

    pub(super) fn watch(&self) -> watch::Receiver<Leadership> {
        self.leadership.subscribe()
    }

    /// Returns the highest feature level that a replica has reported.
    pub(super) fn feature_level(&self) -> u32 {
        self.feature_level.load(Ordering::Relaxed)
    }

    pub(super) fn request_search(&self) {
        self.requested.notify_one();
    }

    /// Records the leader that a replica knows, unless a newer one is known already.
    pub(super) fn record(&self, seen: Leadership) {
        self.leadership.send_if_modified(|known| {
            let is_newer = seen.leader.is_some() && seen.term > known.term;
            if is_newer {
                (known.leader, known.term) = (seen.leader, seen.term);
            }
            is_newer
        });
    }

    /// Forgets the leader if it is still the leader of `term`.
    fn forget(&self, term: u64) {
        self.leadership.send_if_modified(|known| {
            known.term == term && std::mem::take(known) != Leadership::default()
        });
    }
}

/// Runs a search whenever one is requested. Never returns.
pub(super) async fn search_on_request(link: &Link) {
    let mut membership = link.context.membership.clone();
    loop {
        link.hint.requested.notified().await;
        let holders = holders(link);
        let changed = async {
            while self::holders(link) == holders {
                membership.changed().await;
            }
        };
        tokio::select! {
            () = search(link, &holders) => {}
            () = changed => link.hint.request_search(),
        }
    }
}

/// Asks the replicas for their leader once, and waits until one of them has named it.
pub(super) async fn refresh(link: &Link) {
    let until = Instant::now() + link.context.view.limits().poll();
    let request = FindLeaderRequest {
        shard: link.id.0.into(),
        ..FindLeaderRequest::default()
    };
    let asked = holders(link)
        .into_iter()
        .map(|node| ask(link, node, request, until));
    let mut responses = FuturesUnordered::from_iter(asked);
    while let Some(found) = responses.next().await {
        if found.is_some_and(|found| found.leader.is_some()) {
            return;
        }
    }
}

fn holders(link: &Link) -> Vec<NodeId> {
    let membership = link.context.membership.get();
    let shard = membership.placement.shard(link.id).into_iter();
    shard.flat_map(|it| it.holders.iter().copied()).collect()
}

async fn search(link: &Link, holders: &[NodeId]) {
    let (until, known) = (Instant::now() + ROUND, link.hint.get().term);
    let asked = join_all(holders.iter().map(|node| ask_until(link, *node, until)));
    let (terms, ()) = tokio::join!(asked, tokio::time::sleep_until(until));
    // Terms only decrease if a shard has been recovered without any of its data.
    if terms
        .into_iter()
        .flatten()
        .max()
        .is_some_and(|term| term < known)
    {
        link.hint.forget(known);
    }
}

/// Follows the leader that `node` knows. Returns the term of the last leader that it reported.
async fn ask_until(link: &Link, node: NodeId, until: Instant) -> Option<u64> {
    let mut last_term = None;
    while Instant::now() < until {
        let request = FindLeaderRequest {
            shard: link.id.0.into(),
            known_term: link.hint.get().term,
            // Round up, so that the round has ended when the last response arrives.
            wait_ms: until.duration_since(Instant::now()).as_millis() as u64 + 1,
        };
        let Some(found) = ask(link, node, request, until).await else {
            sleep(RETRY_PAUSE).await;
            continue;
        };
        last_term = found.leader.map(|_| found.term);
    }
    last_term
}

/// Asks one replica for its leader, and records the response.
async fn ask(
    link: &Link,
    node: NodeId,
    request: FindLeaderRequest,
    until: Instant,
) -> Option<ShardLeader> {
    let found = match node == link.node() {
        true => report_leader(&*link.replica()?, request).await,
        false => {
            let rpc = (link.context.leaders).find_leader(node, request, until + RPC_TIMEOUT);
            // A replica that hangs must not delay the next round.
            timeout_at(until + RETRY_PAUSE, rpc).await.ok()?.ok()?
        }
    };
    let feature_level = &link.hint.feature_level;
    feature_level.fetch_max(found.feature_level, Ordering::Relaxed);
    link.hint.record(Leadership {
        leader: found.leader.map(NodeId),
        term: found.term,
        ready_to_serve: false,
    });
    Some(found)
}

/// Responds to another node's search, once the replica knows a newer leader or the wait is over.
pub(crate) async fn report_leader(replica: &Replica, request: FindLeaderRequest) -> ShardLeader {
    let mut leadership = replica.group.watch_leadership();
    let newer = async {
        let is_newer = |it: &Leadership| it.leader.is_some() && it.term > request.known_term;
        if leadership.wait_for(is_newer).await.is_err() {
            // The replica has stopped. Responding at once would make the caller ask in a loop.
            sleep(RETRY_PAUSE).await;
        }
    };
    let _ = timeout(Duration::from_millis(request.wait_ms).min(ROUND), newer).await;
    let Leadership { leader, term, .. } = replica.group.leadership();
    ShardLeader {
        leader: leader.map(|node| node.0),
        term,
        feature_level: replica.level(),
    }
}
