//! Keeps a mirror's stream open to the current leader of the shard.

use std::time::Duration;

use futures::channel::mpsc;
use squorum_proto::gateway::MirrorRequest;
use squorum_types::NodeId;
use tokio::time::{Instant, sleep, sleep_until};

use super::server::KEEPALIVE_INTERVAL;
use crate::shards::Link;

/// A stream is abandoned if the leader sends nothing for this long.
const SILENCE_TIMEOUT: Duration = KEEPALIVE_INTERVAL.saturating_mul(3);

/// Delay before opening another stream, unless a new leader is found first. The delay doubles while
/// streams keep failing.
const RETRY_PAUSE_MIN: Duration = Duration::from_millis(20);
const RETRY_PAUSE_MAX: Duration = Duration::from_millis(500);

const EXPIRY_INTERVAL: Duration = Duration::from_secs(10);

/// Fills the mirror of `link` while clients are polling its partitions. Never returns.
pub(in crate::shards) async fn watch_mirror(link: &Link) {
    let (mirror, mut leadership) = (&link.mirror, link.hint.watch());
    let mut pause = RETRY_PAUSE_MIN;
    loop {
        if !mirror.expire() {
            mirror.changed.notified().await;
            continue;
        }
        let started_at = Instant::now();
        let leader = leadership.borrow_and_update().leader;
        let attempt = async {
            if let Some(leader) = leader.filter(|leader| *leader != link.node())
                && stream_from(link, leader).await.is_some()
            {
                return;
            }
            link.search_leader();
            if started_at.elapsed() > RETRY_PAUSE_MAX {
                pause = RETRY_PAUSE_MIN;
            }
            sleep(pause).await;
            pause = (2 * pause).min(RETRY_PAUSE_MAX);
        };
        tokio::select! {
            () = attempt => {}
            _ = leadership.changed() => pause = RETRY_PAUSE_MIN,
        }
    }
}

/// Runs one stream until it is no longer needed. Returns `None` if it fails first.
async fn stream_from(link: &Link, leader: NodeId) -> Option<()> {
    let mirror = &link.mirror;
    mirror.resend_all();
    let first = MirrorRequest {
        shard: link.id.0.into(),
        ..mirror.take_request().unwrap_or_default()
    };
    let (mut requests, outgoing) = mpsc::channel(1);
    requests.try_send(first).ok()?;
    let mut silent_at = Instant::now() + SILENCE_TIMEOUT;
    let leaders = &link.context.leaders;
    let mut updates = leaders
        .watch_mirror(leader, outgoing, silent_at)
        .await
        .ok()?;
    let mut expire_at = Instant::now() + EXPIRY_INTERVAL;
    let mut has_changed = true;
    loop {
        tokio::select! {
            biased;
            update = updates.message() => {
                update.ok()??.statuses.iter().for_each(|status| mirror.apply(status));
                silent_at = Instant::now() + SILENCE_TIMEOUT;
            }
            // Changes accumulate in the mirror while the stream has no capacity for them.
            room = std::future::poll_fn(|context| requests.poll_ready(context)), if has_changed => {
                room.ok()?;
                has_changed = false;
                if let Some(request) = mirror.take_request() {
                    requests.try_send(request).ok()?;
                }
            }
            () = mirror.changed.notified() => has_changed = true,
            () = sleep_until(silent_at) => return None,
        }
        if Instant::now() >= expire_at {
            if !mirror.expire() {
                return Some(());
            }
            (expire_at, has_changed) = (Instant::now() + EXPIRY_INTERVAL, true);
        }
    }
}
