//! Captures all Raft groups at the same moment.
//!
//! Snapshots that are taken at different moments do not fit together. For example, a message could
//! have left one queue's snapshot without having reached another's. A backup therefore uses two
//! rounds:
//!
//! 1. Every leader stops proposing, waits until its log is applied, and takes a snapshot.
//! 2. Once all have done so, every leader confirms that its groups have not changed, and resumes.
//!
//! If both rounds succeed, all groups were at their snapshots' positions between the rounds. The
//! backup then contains exactly what a power cut at that moment would have left.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use futures::future::{join_all, try_join_all};
use squorum_backup::{ChunkReference, Position};
use squorum_node::proposals::leader::Client;
use squorum_peer::Lane;
use squorum_proto::gateway::{
    ChunksRequest, PauseGroupsRequest, ReleaseSnapshotRequest, ResumeGroupsRequest,
};
use squorum_types::{GroupId, NodeId, ShardId, Timestamp};
use tokio::time::Instant;
use tonic::{Response, Status};

use super::{BackupError, Backups};

/// The time after which a leader resumes by itself, unless the operator allows a longer pause.
pub const PAUSE_DEFAULT: Duration = Duration::from_secs(1);
/// The longest allowed pause. It must be well below the time for which requests are retried.
pub const PAUSE_MAX: Duration = Duration::from_secs(3);
const RPC_TIMEOUT: Duration = Duration::from_secs(10);
const RELEASE_TIMEOUT: Duration = Duration::from_secs(1);

/// The random ID of a set of snapshots. Only the caller that started the backup knows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SnapshotId(pub [u8; 16]);

/// The snapshots of all groups at one moment, which the leaders keep available for reading.
#[derive(Clone, Debug)]
pub struct ClusterSnapshot {
    pub snapshot: SnapshotId,
    pub taken_at: Timestamp,
    /// An upper bound on the time for which any group was paused.
    pub paused: Duration,
    /// The approximate number of messages, for showing progress.
    pub messages: u64,
    /// For the metadata group and then each shard, the node that holds it and its position.
    pub groups: Vec<(NodeId, Position)>,
}

/// Identifies a place among the rows of a [`ClusterSnapshot`].
#[derive(Clone, Debug)]
pub struct ChunkPlace {
    pub snapshot: SnapshotId,
    pub node: NodeId,
    pub group: GroupId,
    /// The key at which to start, or empty for the group's first row.
    pub start: Bytes,
}

#[derive(Clone, Debug)]
pub struct ChunkPage {
    /// Each chunk together with the key at which it starts.
    pub chunks: Vec<(Bytes, ChunkReference)>,
    /// The start of the next page, or `None` if this is the last one.
    pub next: Option<Bytes>,
    /// Whether the chunks contain a stub that a later moment would not have.
    pub is_outdated: bool,
}

#[derive(Debug, PartialEq, Eq)]
struct ShardsByState {
    open: Vec<ShardId>,
    /// The shards that cannot have any messages yet. They need no leader.
    empty: Vec<ShardId>,
}

impl SnapshotId {
    fn to_bytes(self) -> Bytes {
        Bytes::copy_from_slice(&self.0)
    }
}

impl From<ChunkPlace> for ChunksRequest {
    fn from(place: ChunkPlace) -> ChunksRequest {
        ChunksRequest {
            snapshot: place.snapshot.to_bytes(),
            group: place.group.0,
            start: place.start,
        }
    }
}

impl Backups {
    /// Makes one attempt to capture the cluster. The caller must [release](Self::release_cluster) the
    /// result when it has read all chunks.
    pub async fn capture_cluster(
        &self,
        pause_max: Duration,
    ) -> Result<ClusterSnapshot, BackupError> {
        let node = &self.node;
        node.meta.fence.number()?;
        let shards = self.shards_by_state();
        let leaders = self.groups_by_leader(&shards.open).await?;
        let mut snapshot = SnapshotId([0; 16]);
        node.entropy.fill(&mut snapshot.0);
        let attempt = async {
            let mut captured = self
                .pause_and_resume(snapshot, &leaders, &shards.empty, pause_max)
                .await?;
            self.check_shards_unchanged(&shards).await?;
            let (backlogs, uncounted) = self.monitor.backlogs().await;
            if let Some(group) = uncounted.first().copied().map(GroupId::for_shard) {
                return Err(BackupError::Unavailable(format!(
                    "no replica of {group} responded"
                )));
            }
            captured.messages = backlogs.values().map(|it| it.total()).sum();
            Ok(captured)
        };
        let captured = attempt.await;
        if captured.is_err() {
            self.release_cluster(snapshot).await;
        }
        captured
    }

    fn shards_by_state(&self) -> ShardsByState {
        let node = &self.node;
        // A restore fills shards before they open.
        let was_restored = node.meta.fence.last_finished().number > 0;
        let may_have_rows = |shard: &ShardId| was_restored || node.gateway().is_shard_open(*shard);
        let (open, empty) = node.gateway().all_shards().partition(may_have_rows);
        ShardsByState { open, empty }
    }

    /// Checks that the metadata in the snapshot has exactly the shards that were captured. Shards are
    /// never removed or closed, so it does if the metadata before and after the snapshot agree.
    async fn check_shards_unchanged(&self, before: &ShardsByState) -> Result<(), BackupError> {
        self.node.meta.confirm().await?;
        match self.shards_by_state() == *before {
            true => Ok(()),
            false => Err(BackupError::Unavailable(
                "the cluster is adding shards".to_owned(),
            )),
        }
    }

    async fn groups_by_leader(
        &self,
        shards: &[ShardId],
    ) -> Result<BTreeMap<NodeId, Vec<GroupId>>, BackupError> {
        let node = &self.node;
        let known = node.gateway().shard_leaders().await;
        let meta = (GroupId::META, node.meta.group.leadership().leader);
        let shards = shards
            .iter()
            .map(|it| (GroupId::for_shard(*it), known.get(it).copied()));
        let mut leaders = BTreeMap::<_, Vec<_>>::new();
        for (id, leader) in [meta].into_iter().chain(shards) {
            let no_leader = || BackupError::Unavailable(format!("{id} has no leader"));
            let leader = leader.ok_or_else(no_leader)?;
            leaders.entry(leader).or_default().push(id);
        }
        Ok(leaders)
    }

    async fn pause_and_resume(
        &self,
        snapshot: SnapshotId,
        leaders: &BTreeMap<NodeId, Vec<GroupId>>,
        empty: &[ShardId],
        pause_max: Duration,
    ) -> Result<ClusterSnapshot, BackupError> {
        let empty = empty.iter().copied().map(GroupId::for_shard);
        let (node, started_at) = (&self.node, Instant::now());
        let failed = |node, failure| {
            let reason = format!("node {node} could not take part in the backup: {failure}");
            BackupError::Unavailable(reason)
        };
        let pauses = leaders.iter().map(async |(&node, groups)| {
            let request = PauseGroupsRequest {
                snapshot: snapshot.to_bytes(),
                groups: groups.iter().map(|group| group.0).collect(),
                pause_ms_max: pause_max.min(PAUSE_MAX).as_millis() as u64,
                empty_groups: empty.clone().map(|group| group.0).collect(),
            };
            let local = self.pause_groups(request.clone());
            let rpc = |mut client: Client| async move { client.pause_groups(request).await };
            let response = self
                .call(node, Lane::Request, pause_max, local, rpc)
                .await?;
            if response.positions.len() != groups.len() {
                return Err(failed(node, response.failure));
            }
            let positions = response.positions.into_iter().map(|it| (node, it));
            Ok(Vec::from_iter(groups.iter().copied().zip(positions)))
        });
        // Wait for every leader even if one fails, so that none pauses after it was told to resume.
        let paused = join_all(pauses).await;
        let groups: Vec<_> = paused.into_iter().collect::<Result<_, _>>()?;
        let taken_at = node.meta.wall();
        let resumes = leaders.keys().map(async |&node| {
            let snapshot = snapshot.to_bytes();
            let request = ResumeGroupsRequest { snapshot };
            let local = self.resume_groups(request.clone());
            let rpc = |mut client: Client| async move { client.resume_groups(request).await };
            match self
                .call(node, Lane::Request, RPC_TIMEOUT, local, rpc)
                .await?
                .failure
            {
                failure if failure.is_empty() => Ok(()),
                failure => Err(failed(node, failure)),
            }
        });
        try_join_all(resumes).await?;
        let paused = started_at.elapsed();
        let mut groups = BTreeMap::from_iter(groups.into_iter().flatten());
        let (meta_leader, _) = groups[&GroupId::META];
        let unused = Position {
            clock_ms: taken_at.0,
            ..Position::default()
        };
        groups.extend(empty.map(|group| (group, (meta_leader, unused))));
        Ok(ClusterSnapshot {
            snapshot,
            taken_at,
            paused,
            messages: 0,
            groups: groups.into_values().collect(),
        })
    }

    /// Returns the number of log entries that this node has applied in all groups.
    pub fn applied_entries(&self) -> u64 {
        let node = &self.node;
        let shards = node
            .shards
            .replicas()
            .into_iter()
            .map(|shard| shard.group.applied_index());
        shards
            .chain([node.meta.group.applied_index()])
            .flatten()
            .sum()
    }

    pub async fn list_chunks(&self, place: ChunkPlace) -> Result<ChunkPage, BackupError> {
        let (node, request) = (place.node, ChunksRequest::from(place));
        let local = self.snapshots.list_chunks(&self.node, request.clone());
        let rpc = |mut client: Client| async move { client.list_chunks(request).await };
        let response = self
            .call(node, Lane::Snapshot, RPC_TIMEOUT, local, rpc)
            .await?;
        check_read(node, &response.failure)?;
        let chunks = response.chunks.into_iter();
        let chunks = chunks.map(|it| (it.start, it.reference.unwrap_or_default()));
        Ok(ChunkPage {
            chunks: chunks.collect(),
            next: response.next,
            is_outdated: response.is_outdated,
        })
    }

    pub async fn read_chunk(&self, place: ChunkPlace) -> Result<Bytes, BackupError> {
        let (node, request) = (place.node, ChunksRequest::from(place));
        let local = self.snapshots.read_chunk(request.clone());
        let rpc = |mut client: Client| async move { client.read_chunk(request).await };
        let response = self
            .call(node, Lane::Snapshot, RPC_TIMEOUT, local, rpc)
            .await?;
        check_read(node, &response.failure)?;
        Ok(response.chunk)
    }

    /// Tells every member to release its snapshot. A member that misses this releases it later.
    pub async fn release_cluster(&self, snapshot: SnapshotId) {
        let node = &self.node;
        let members = node.membership.get();
        let releases = members.members.iter().map(|member| {
            let snapshot = snapshot.to_bytes();
            let request = ReleaseSnapshotRequest {
                snapshot: snapshot.clone(),
            };
            let local = async move {
                self.snapshots.release(&snapshot);
                Default::default()
            };
            let rpc = |mut client: Client| async move { client.release_snapshot(request).await };
            self.call(member.node, Lane::Request, RELEASE_TIMEOUT, local, rpc)
        });
        join_all(releases).await;
    }

    /// Awaits `local` if `node` is this node, and sends `rpc` to it otherwise.
    async fn call<T, F: Future<Output = Result<Response<T>, Status>>>(
        &self,
        node: NodeId,
        lane: Lane,
        timeout: Duration,
        local: impl Future<Output = T>,
        rpc: impl FnOnce(Client) -> F,
    ) -> Result<T, BackupError> {
        if node == self.node.view.node() {
            return Ok(local.await);
        }
        let response = self
            .node
            .leaders
            .send_on(lane, node, Instant::now() + timeout, rpc);
        let no_response = |_| BackupError::Unavailable(format!("node {node} did not respond"));
        response.await.map_err(no_response)
    }
}

fn check_read(node: NodeId, failure: &str) -> Result<(), BackupError> {
    match failure {
        "" => Ok(()),
        _ => Err(BackupError::Rejected(format!(
            "node {node} gave up the backup: {failure}"
        ))),
    }
}
