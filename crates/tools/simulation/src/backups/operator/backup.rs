//! Takes backups as `squorum backup create` does, and verifies each of them.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use squorum_backup::{
    ChunkReference, FormatError, Group, Manifest, Outline, Skeleton, Verifier, chunk, manifest,
};
use squorum_management::ManagedNode;
use squorum_management::backup::{BackupError, ChunkPlace, ClusterSnapshot};
use squorum_types::GroupId;
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::Client;
use crate::backups::record::Backup;
use crate::oracle::Rule;

const READ_ATTEMPTS_MAX: usize = 20;
/// The time for which the workload runs before the first backup and after the last one.
const MARGIN: Duration = Duration::from_millis(600);

type Chunks = Vec<(ChunkReference, Bytes)>;

impl Client {
    /// Takes backups until the faults have been healed and at least one backup is complete.
    pub(in crate::backups) async fn take_backups(&mut self) {
        let mut requests = JoinSet::new();
        sleep(MARGIN).await;
        while !self.shared.is_healed.get() || self.record().backups.is_empty() {
            self.pause(300).await;
            let pause_max = self.provoke(&mut requests).await;
            if self.take_backup(pause_max).await.is_none() {
                self.record().count("failed backups", 1);
                self.back_off().await;
            }
        }
        sleep(MARGIN).await;
        requests.join_all().await;
    }

    pub(crate) async fn take_backup(&mut self, pause_max: Duration) -> Option<()> {
        self.maybe_inject(12);
        let began_ms = self.now_ms();
        let queues = self.history().queues.len();
        let taken =
            self.administer(async move |node| node.backups.capture_cluster(pause_max).await);
        let taken = taken.await?;
        let during = self.since(began_ms);
        let positions = taken.as_ref().map(|taken| &taken.groups);
        self.event(format_args!("captured since {began_ms}: {positions:?}"));
        let taken = taken.ok()?;
        let leaders = taken.groups.iter().skip(1).map(|(node, _)| *node);
        self.shared.shard_leaders.replace(leaders.collect());

        let groups = self.read_groups(&taken).await;
        let snapshot = taken.snapshot;
        self.administer(async move |node| node.backups.release_cluster(snapshot).await)
            .await;
        let groups = groups?;
        let verified = verify(&taken, &groups);
        let failed = |error| self.violate(Rule::Backup, format!("a backup is invalid: {error}"));
        let (manifest, outline) = verified.map_err(failed).ok()?;
        let contents = |chunks: Chunks| chunks.into_iter().map(|(_, it)| it).collect();
        self.add_backup(Backup {
            id: format!("backup-{began_ms}"),
            during,
            queues,
            manifest,
            outline,
            chunks: groups.into_iter().map(contents).collect(),
        });
        Some(())
    }

    fn add_backup(&self, backup: Backup) {
        self.event(format_args!("completed {}", backup.id));
        let (outline, mut record) = (&backup.outline, self.record());
        record.count("transfers in backups", backup.transfers());
        record.count("move tasks in backups", outline.move_tasks.len() as u64);
        record.backups.push(Rc::new(backup));
    }

    async fn read_groups(&mut self, taken: &ClusterSnapshot) -> Option<Vec<Chunks>> {
        let mut groups = Vec::new();
        for (group, &(node, _)) in (0..).map(GroupId).zip(&taken.groups) {
            let place = |start| ChunkPlace {
                snapshot: taken.snapshot,
                node,
                group,
                start,
            };
            let (mut chunks, mut next) = (Vec::new(), Some(Bytes::new()));
            while let Some(start) = next {
                let list =
                    async |node: Arc<ManagedNode>, place| node.backups.list_chunks(place).await;
                let page = self.read(place(start), list).await?;
                for (start, reference) in page.chunks {
                    let read =
                        async |node: Arc<ManagedNode>, place| node.backups.read_chunk(place).await;
                    chunks.push((reference, self.read(place(start), read).await?));
                }
                next = page.next;
            }
            groups.push(chunks);
        }
        Some(groups)
    }

    async fn read<T: Send + 'static>(
        &mut self,
        place: ChunkPlace,
        read: impl AsyncFnOnce(Arc<ManagedNode>, ChunkPlace) -> Result<T, BackupError>
        + Copy
        + Send
        + 'static,
    ) -> Option<T> {
        for _ in 0..READ_ATTEMPTS_MAX {
            let place = place.clone();
            match self
                .administer(async move |node| read(node, place).await)
                .await
            {
                Some(Ok(value)) => return Some(value),
                Some(Err(BackupError::Rejected(_) | BackupError::PlaintextSecrets)) => return None,
                Some(Err(BackupError::Unavailable(_))) => self.back_off().await,
                None => {}
            }
        }
        None
    }
}

/// Builds the manifest, and checks the backup as `squorum backup verify` does.
fn verify(taken: &ClusterSnapshot, groups: &[Chunks]) -> Result<(Manifest, Outline), FormatError> {
    let numbered = (0..).map(GroupId).zip(groups);
    let all = numbered.flat_map(|(group, chunks)| chunks.iter().map(move |it| (group, it)));
    let mut skeleton = Skeleton::default();
    for (group, (reference, contents)) in all.clone() {
        chunk::check(reference, contents)?;
        if Skeleton::needs(group, reference) {
            skeleton.add(group, contents.clone())?;
        }
    }
    let listed = groups
        .iter()
        .zip(&taken.groups)
        .map(|(chunks, (_, position))| Group {
            position: Some(*position),
            chunks: chunks
                .iter()
                .map(|(reference, _)| reference.clone())
                .collect(),
        });
    let manifest = skeleton
        .outline()?
        .manifest(taken.taken_at, false, listed.collect());
    let manifest = manifest::decode(&manifest::encode(&manifest))?;
    let mut verifier = Verifier::new(&manifest)?;
    for (group, (reference, contents)) in all {
        verifier.add(group, reference, contents.clone())?;
    }
    let outline = verifier.finish()?;
    Ok((manifest, outline))
}
