//! This node's interface to one shard.

use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use squorum_types::ShardId;

use super::leader_search::search_on_request;
use super::mirror::watch_mirror;
use super::{Link, ShardContext};
use crate::shards::{GatewaySession, PendingSends, Route, SessionHandle};

/// A handle for proposing operations to a shard. It works whether or not this node has a replica.
pub struct ShardHandle {
    link: Arc<Link>,
    /// The session through which this node's gateway reaches the current leader.
    pub session: SessionHandle,
    /// A separate session that is used only for publishes. A publish has to wait for other shards,
    /// and would hold up other operations if it shared their session.
    pub(crate) publish_session: SessionHandle,
    pub(crate) sends: PendingSends,
    /// Whether sends currently go to a partition with a nearer leader instead.
    pub(crate) is_bypassed: AtomicBool,
}

impl ShardHandle {
    /// Creates the handle and spawns its tasks, which run until the node shuts down.
    pub(super) fn start(id: ShardId, context: &ShardContext) -> ShardHandle {
        let link = Arc::new(Link::new(id, context.clone()));
        let route = Route::new(Arc::clone(&link));
        let start_session = |waits_for_transfers| {
            let (entropy, fence) = (Arc::clone(&context.entropy), context.fence.clone());
            let (mut run, session) = GatewaySession::new(route.clone(), entropy, fence);
            run.waits_for_transfers = waits_for_transfers;
            context.tasks.spawn("session", run.run());
            session
        };
        let (searched, mirrored, tasks) = (Arc::clone(&link), Arc::clone(&link), &context.tasks);
        tasks.spawn("leader-search", async move {
            search_on_request(&searched).await
        });
        tasks.spawn("mirror", async move { watch_mirror(&mirrored).await });
        ShardHandle {
            session: start_session(false),
            publish_session: start_session(true),
            is_bypassed: AtomicBool::new(false),
            sends: PendingSends::default(),
            link,
        }
    }
}

impl Deref for ShardHandle {
    type Target = Link;

    fn deref(&self) -> &Link {
        &self.link
    }
}
