//! Lets other replicas repair their stubs from the bodies that this node has.

use std::time::Duration;

use futures::future::join_all;
use squorum_consensus::applied_in;
use squorum_peer::Lane;
use squorum_proto::gateway::{FetchBodiesResponse, FetchedBody, OfferReplicaRequest, WantedBody};
use squorum_queue::{FoundBody, find_body};
use squorum_store::stub::BodyId;
use squorum_store::{StateStore, Store, StoreError};
use squorum_types::{GroupId, NodeId, ShardId};
use tokio::time::Instant;

use super::fetch::STUBS_PER_REQUEST;
use crate::damage::RepairOutcome;
use crate::operations::Gateway;
use crate::proposals::Client;

/// A response ends with the body that makes it this large.
const RESPONSE_BYTES_FULL: usize = 2 << 20;
const OFFER_TIMEOUT: Duration = Duration::from_secs(3);

impl Gateway {
    /// Serves `FetchBodies`. The replica need not be running.
    pub(crate) async fn read_bodies(
        &self,
        shard: ShardId,
        wanted: Vec<WantedBody>,
    ) -> Result<FetchBodiesResponse, StoreError> {
        let store = self.node.store.clone();
        let read = move || read_bodies(&store, shard, wanted);
        self.node.apply_on.run(read).await
    }

    /// Offers a replica that has moved away to the nodes that hold the shard now. Returns `true` if
    /// none of the running ones needs it any more.
    pub async fn offer_replica(&self, shard: ShardId) -> bool {
        let mut holders = self.other_holders(shard);
        holders.retain(|node| self.node.view.is_alive(*node));
        let deadline = Instant::now() + self.time_limits().scale(OFFER_TIMEOUT);
        let offers = holders.iter().map(async |node| {
            let request = OfferReplicaRequest {
                shard: shard.0.into(),
            };
            let rpc = |mut client: Client| async move { client.offer_replica(request).await };
            let response = self
                .node
                .leaders
                .send_on(Lane::Request, *node, deadline, rpc);
            response.await.is_ok_and(|it| it.is_done)
        });
        !holders.is_empty() && !join_all(offers).await.contains(&false)
    }

    /// Serves `OfferReplica`.
    pub(crate) async fn accept_offer(
        &self,
        source: NodeId,
        shard: ShardId,
    ) -> Result<bool, StoreError> {
        let (keys, may_have_others) = self.node.damage.stubs_of(shard);
        let mut is_done = !may_have_others;
        for keys in keys.chunks(STUBS_PER_REQUEST) {
            let mut wanted = self.read_stubs(shard, keys).await?;
            is_done &= self.fetch_from(source, shard, &mut wanted).await?;
            if wanted
                .iter()
                .any(|it| it.outcome == RepairOutcome::Repaired)
            {
                self.flush_store().await?;
            }
        }
        Ok(is_done)
    }
}

fn read_bodies(
    store: &StateStore,
    shard: ShardId,
    wanted: Vec<WantedBody>,
) -> Result<FetchBodiesResponse, StoreError> {
    // A body can move between the two keys at which we look for it, so use a single view.
    let view = store.snapshot();
    let applied = applied_in(&view, GroupId::for_shard(shard))?;
    let (mut bodies, mut bytes) = (Vec::new(), 0);
    for wanted in wanted.into_iter().take(STUBS_PER_REQUEST) {
        let id = BodyId {
            origin: wanted.origin,
            length: wanted.length,
            checksum: wanted.checksum,
        };
        let mut body = FetchedBody::default();
        match find_body(&view, &wanted.key, &id)? {
            FoundBody::Intact(envelope) => body.envelope = envelope,
            FoundBody::Damaged => body.is_damaged = true,
            FoundBody::Absent => {}
        }
        bytes += body.envelope.len();
        bodies.push(body);
        if bytes >= RESPONSE_BYTES_FULL {
            break;
        }
    }
    Ok(FetchBodiesResponse {
        applied_index: applied.map_or(0, |id| id.index),
        bodies,
    })
}
