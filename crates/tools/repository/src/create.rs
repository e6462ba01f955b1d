//! Writes a backup.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use squorum_backup::{ChunkReference, Digest, Group, Manifest, Skeleton, StubRow, chunk, manifest};
use squorum_types::{GroupId, Timestamp};
use tokio::task::JoinHandle;

use crate::lock::{Lock, Purpose};
use crate::repository::{TRANSFERS_MAX, chunk_path, manifest_path};
use crate::{BackupId, Progress, Repository, RepositoryError, Source};

#[derive(Clone, Copy, Debug, Default)]
pub struct CreateOptions {
    /// Whether to write the chunks that the repository already has. This replaces damaged ones.
    pub is_full: bool,
}

#[derive(Clone, Debug)]
pub struct Created {
    pub id: BackupId,
    pub manifest: Manifest,
    /// The size of the manifest and of the chunks that were not in the repository yet.
    pub written_bytes: u64,
}

/// Maximum number of moments that a backup captures in order to get past damaged data.
const ATTEMPTS_MAX: u32 = 3;
/// Maximum number of damaged messages that a manifest names.
const NAMED_STUBS_MAX: usize = 10_000;

/// Copies the source's missing chunks to the repository, and then writes the manifest. Progress is
/// measured in messages.
pub fn create(
    repository: &Repository,
    source: &mut dyn Source,
    options: CreateOptions,
    progress: &dyn Progress,
) -> Result<Created, RepositoryError> {
    let lock = Lock::acquire(repository, Purpose::Create, progress)?;
    let stored = match options.is_full {
        true => BTreeMap::new(),
        false => repository.chunk_sizes()?,
    };
    let mut writer = Writer {
        repository,
        stored,
        skeleton: Skeleton::default(),
        stubs: Vec::new(),
        uploads: VecDeque::new(),
        written_bytes: 0,
    };
    let mut attempt = 1;
    let manifest = loop {
        match writer.copy(source, progress) {
            Ok((_, true)) | Err(RepositoryError::DamagedReplica(_)) if attempt < ATTEMPTS_MAX => {
                progress.note("Starting again, because the backup has met damaged data.");
                attempt += 1;
            }
            Ok((manifest, true)) => {
                progress.note("The cluster is still repairing damaged data. A later backup will lack fewer messages.");
                break manifest;
            }
            copied => break copied?.0,
        }
    };
    writer.wait_for_uploads(0)?;
    let file = manifest::encode(&manifest);
    let id = BackupId::new(Timestamp(manifest.taken_at_ms), &file);
    let written_bytes = writer.written_bytes + file.len() as u64;
    lock.check()?;
    repository
        .runtime
        .block_on(repository.objects.put(&manifest_path(&id), file))?;
    Ok(Created {
        id,
        manifest,
        written_bytes,
    })
}

struct Writer<'a> {
    repository: &'a Repository,
    /// The size of each chunk that the repository has or is about to have.
    stored: BTreeMap<Digest, u64>,
    skeleton: Skeleton,
    stubs: Vec<StubRow>,
    uploads: VecDeque<JoinHandle<Result<(), RepositoryError>>>,
    written_bytes: u64,
}

impl Writer<'_> {
    /// Captures a moment and copies its chunks. Returns its manifest, and `true` if a later moment
    /// would lack fewer message bodies.
    fn copy(
        &mut self,
        source: &mut dyn Source,
        progress: &dyn Progress,
    ) -> Result<(Manifest, bool), RepositoryError> {
        let capture = source.capture()?;
        progress.start(capture.messages);
        (self.skeleton, self.stubs) = Default::default();
        let (mut groups, mut is_outdated) = (Vec::new(), false);
        for (group, position) in (0..).map(GroupId).zip(capture.positions) {
            let (mut chunks, mut next) = (Vec::new(), Some(Bytes::new()));
            while let Some(start) = next {
                let page = source.list(group, &start)?;
                for (start, reference) in page.chunks {
                    self.add(group, &reference, || source.read(group, &start))?;
                    progress.advance(reference.messages.into());
                    chunks.push(reference);
                }
                is_outdated |= page.is_outdated;
                next = page.next;
            }
            let position = Some(position);
            groups.push(Group { position, chunks });
        }
        let outline = self.skeleton.outline().map_err(RepositoryError::other)?;
        let mut manifest = outline.manifest(capture.taken_at, capture.is_salvaged, groups);
        manifest.damaged_messages = self.stubs.iter().map(|it| outline.describe(it)).collect();
        Ok((manifest, is_outdated))
    }

    /// Adds a chunk to the backup. `read` is only called if the contents are needed.
    fn add(
        &mut self,
        group: GroupId,
        reference: &ChunkReference,
        read: impl FnOnce() -> Result<Bytes, RepositoryError>,
    ) -> Result<(), RepositoryError> {
        let digest = Digest::of_reference(reference);
        let is_new = self.stored.get(&digest) != Some(&reference.bytes);
        let is_in_skeleton = Skeleton::needs(group, reference);
        let names_stubs = reference.stubs > 0 && self.stubs.len() < NAMED_STUBS_MAX;
        if !is_new && !is_in_skeleton && !names_stubs {
            return Ok(());
        }
        let contents = read()?;
        let corrupted =
            |_| RepositoryError::other(format!("a chunk of {group} was corrupted in transit"));
        chunk::check(reference, &contents).map_err(corrupted)?;
        if is_in_skeleton {
            self.skeleton
                .add(group, contents.clone())
                .map_err(RepositoryError::other)?;
        }
        if names_stubs {
            let stubs = chunk::stubs(group, contents.clone()).map_err(RepositoryError::other)?;
            self.stubs.extend(stubs);
            self.stubs.truncate(NAMED_STUBS_MAX);
        }
        if is_new {
            self.stored.insert(digest, reference.bytes);
            self.wait_for_uploads(TRANSFERS_MAX - 1)?;
            self.written_bytes += reference.bytes;
            let objects = self.repository.objects.clone();
            let upload = async move { objects.put(&chunk_path(digest), contents).await };
            self.uploads
                .push_back(self.repository.runtime.spawn(upload));
        }
        Ok(())
    }

    /// Waits until at most `remaining` uploads are in progress.
    fn wait_for_uploads(&mut self, remaining: usize) -> Result<(), RepositoryError> {
        let excess = self.uploads.len().saturating_sub(remaining);
        self.uploads
            .drain(..excess)
            .try_for_each(|upload| self.repository.join(upload))
    }
}
