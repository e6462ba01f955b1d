//! Fills the stubs of a local replica with the bodies that other replicas have.

use std::time::Duration;

use bytes::Bytes;
use squorum_consensus::applied_in;
use squorum_peer::Lane;
use squorum_proto::backup::DamagedMessage;
use squorum_proto::gateway::{FetchBodiesRequest, FetchBodiesResponse, WantedBody};
use squorum_queue::{StubRow, read_wall_ahead_ms, shard_of_key};
use squorum_store::{StateStore, Store, StoreError, WriteBatch};
use squorum_types::{GroupId, NodeId, QueueId, ShardId};
use tokio::time::Instant;

use crate::damage::RepairOutcome;
use crate::operations::Gateway;
use crate::proposals::Client;

/// Maximum number of stubs in one request.
pub(super) const STUBS_PER_REQUEST: usize = 256;
const FETCH_TIMEOUT: Duration = Duration::from_secs(3);

/// A stub, and the result so far of asking the other replicas for its body.
pub(super) struct Wanted {
    row: StubRow,
    /// An index at which the local replica had the row.
    applied_index: u64,
    pub(super) outcome: RepairOutcome,
}

impl Wanted {
    fn is_open(&self) -> bool {
        !matches!(
            self.outcome,
            RepairOutcome::Repaired | RepairOutcome::NoStub
        )
    }

    /// Takes account of a replica that has no damaged copy, but has not supplied the body either.
    /// `applied_index` is `None` if it did not respond.
    fn record_absence(&mut self, applied_index: Option<u64>) {
        if applied_index.is_some_and(|index| index >= self.applied_index) {
            self.outcome = RepairOutcome::Superseded;
        } else if self.outcome == RepairOutcome::Lost {
            self.outcome = RepairOutcome::Unanswered;
        }
    }

    fn request(&self) -> WantedBody {
        let body = self.row.body();
        WantedBody {
            key: self.row.key().clone(),
            origin: body.origin.clone(),
            length: body.length,
            checksum: body.checksum,
        }
    }
}

impl Gateway {
    /// Tries to repair the stubs at `keys`, and returns an outcome for each key, in order.
    pub async fn repair(&self, keys: &[Bytes]) -> Result<Vec<RepairOutcome>, StoreError> {
        let mut outcomes = Vec::with_capacity(keys.len());
        let shards = keys.chunk_by(|one, other| shard_of_key(one) == shard_of_key(other));
        for keys in shards.flat_map(|keys| keys.chunks(STUBS_PER_REQUEST)) {
            let Some(shard) = shard_of_key(&keys[0]) else {
                outcomes.extend(keys.iter().map(|_| RepairOutcome::NoStub));
                continue;
            };
            let mut wanted = self.read_stubs(shard, keys).await?;
            for node in self.other_holders(shard) {
                self.fetch_from(node, shard, &mut wanted).await?;
            }
            let wall_ahead_ms = read_wall_ahead_ms(&self.node.store, shard)?;
            let mut wanted = wanted.into_iter().peekable();
            for key in keys {
                let stub = wanted.next_if(|it| it.row.key() == key);
                let outcome = stub.as_ref().map_or(RepairOutcome::NoStub, |it| it.outcome);
                let open = stub.filter(Wanted::is_open);
                let message = open.and_then(|it| self.name(it.row.describe(wall_ahead_ms)));
                self.node.damage.settle(key.clone(), outcome, message);
                outcomes.push(outcome);
            }
        }
        let count = outcomes
            .iter()
            .filter(|it| **it == RepairOutcome::Repaired)
            .count();
        if count > 0 {
            tracing::warn!(count, "repaired damaged messages from another replica");
        }
        Ok(outcomes)
    }

    /// Makes the repairs durable. They are not in the log, so a restart would not repeat them.
    pub(super) async fn flush_store(&self) -> Result<(), StoreError> {
        let store = self.node.store.clone();
        self.node.apply_on.run(move || store.flush()).await
    }

    pub(super) fn other_holders(&self, shard: ShardId) -> Vec<NodeId> {
        let (membership, own) = (self.node.membership.get(), self.node.view.node());
        let members = membership.members.iter().map(|member| member.node);
        let holds = |node: &NodeId| membership.holds(*node, GroupId::for_shard(shard));
        members.filter(|node| *node != own).filter(holds).collect()
    }

    /// Adds the ARN of the message's queue. Returns `None` if the message only awaits garbage
    /// collection, because its queue has been deleted.
    fn name(&self, message: DamagedMessage) -> Option<DamagedMessage> {
        let queue = self.node.meta.live_queue(QueueId(message.queue)).ok()??;
        let queue_arn = queue.arn().to_string();
        Some(DamagedMessage {
            queue_arn,
            ..message
        })
    }

    /// Returns the rows at `keys` that are stubs. Each counts as lost until a replica contradicts that.
    pub(super) async fn read_stubs(
        &self,
        shard: ShardId,
        keys: &[Bytes],
    ) -> Result<Vec<Wanted>, StoreError> {
        let (store, keys) = (self.node.store.clone(), keys.to_vec());
        let read = move || {
            let rows = keys
                .iter()
                .map(|key| StubRow::read(&store, key).transpose());
            let rows: Vec<StubRow> = rows.flatten().collect::<Result<_, _>>()?;
            let applied = applied_in(&store, GroupId::for_shard(shard))?;
            let wanted = rows.into_iter().map(|row| Wanted {
                row,
                applied_index: applied.map_or(0, |id| id.index),
                outcome: RepairOutcome::Lost,
            });
            Ok(wanted.collect())
        };
        self.node.apply_on.run(read).await
    }

    /// Asks one node for the bodies that are still missing, and stores those that it has. Returns
    /// `false` if it did not respond, or if a body could not be stored.
    pub(super) async fn fetch_from(
        &self,
        node: NodeId,
        shard: ShardId,
        wanted: &mut [Wanted],
    ) -> Result<bool, StoreError> {
        let mut open = Vec::from_iter(wanted.iter_mut().filter(|it| it.is_open()));
        let mut has_stored_all = true;
        // Every response settles at least one stub.
        while !open.is_empty() {
            let bodies = open.iter().map(|it| it.request()).collect();
            let Some(response) = self.request_bodies(node, shard, bodies).await else {
                open.iter_mut().for_each(|it| it.record_absence(None));
                return Ok(false);
            };
            let (mut filled, mut bodies) = (Vec::new(), Vec::new());
            let count = response.bodies.len().min(open.len());
            for (stub, body) in open.drain(..count).zip(response.bodies) {
                if stub.row.body().find_in(&body.envelope).is_some() {
                    bodies.push((stub.row.clone(), body.envelope));
                    filled.push(stub);
                } else if !body.is_damaged {
                    stub.record_absence(Some(response.applied_index));
                }
            }
            for (stub, outcome) in filled
                .into_iter()
                .zip(self.fill_stubs(shard, bodies).await?)
            {
                stub.outcome = outcome;
                has_stored_all &= outcome != RepairOutcome::Unanswered;
            }
        }
        Ok(has_stored_all)
    }

    async fn request_bodies(
        &self,
        node: NodeId,
        shard: ShardId,
        bodies: Vec<WantedBody>,
    ) -> Option<FetchBodiesResponse> {
        if !self.node.view.is_alive(node) {
            return None;
        }
        let shard = shard.0.into();
        let request = FetchBodiesRequest { shard, bodies };
        let rpc = |mut client: Client| async move { client.fetch_bodies(request).await };
        let deadline = Instant::now() + self.time_limits().scale(FETCH_TIMEOUT);
        let response = self
            .node
            .leaders
            .send_on(Lane::Snapshot, node, deadline, rpc);
        response.await.ok().filter(|it| !it.bodies.is_empty())
    }

    /// Writes bodies into their stubs, and returns an outcome for each of them.
    pub(super) async fn fill_stubs(
        &self,
        shard: ShardId,
        bodies: Vec<(StubRow, Bytes)>,
    ) -> Result<Vec<RepairOutcome>, StoreError> {
        let (store, count) = (self.node.store.clone(), bodies.len());
        let written = match self.node.shards.replica(shard).filter(|_| count > 0) {
            Some(replica) => {
                let write = move || replica.group.between_batches(|| write(&store, &bodies));
                self.node.apply_on.run(write).await
            }
            None => None,
        };
        written.unwrap_or_else(|| Ok(vec![RepairOutcome::Unanswered; count]))
    }
}

fn write(
    store: &StateStore,
    bodies: &[(StubRow, Bytes)],
) -> Result<Vec<RepairOutcome>, StoreError> {
    let (mut batch, mut outcomes) = (WriteBatch::new(), Vec::new());
    for (stub, envelope) in bodies {
        // The message may have been deleted during the fetch, and a restore may have reused its key.
        let current = StubRow::read(store, stub.key())?;
        outcomes.push(match current.and_then(|row| row.fill(envelope)) {
            Some(row) => {
                batch.put(stub.key(), row);
                RepairOutcome::Repaired
            }
            None => RepairOutcome::NoStub,
        });
    }
    store.commit(batch).map(|()| outcomes)
}
