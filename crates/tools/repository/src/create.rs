//! Writes a backup.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use bytes::Bytes;
use squorum_backup::{ChunkReference, Digest, Group, Manifest, Skeleton, StubRow, chunk, manifest};
use squorum_types::{GroupId, Timestamp};
use tokio::task::JoinHandle;

use crate::lock::{Lock, Purpose};
use crate::repository::{StoredChunk, TRANSFERS_MAX, chunk_path, manifest_path, read_chunk};
use crate::store::Objects;
use crate::{BackupId, Capture, ChunkPage, Progress, Repository, RepositoryError, Source};

#[derive(Clone, Debug, Default)]
pub struct CreateOptions {
    /// Whether to write the chunks that the repository already has, instead of checking them.
    pub is_full: bool,
    /// The moment that the source has captured already, if any.
    pub capture: Option<Capture>,
}

#[derive(Clone, Debug)]
pub struct Created {
    pub id: BackupId,
    pub manifest: Manifest,
    /// The size of the manifest and of the chunks that were written.
    pub written_bytes: u64,
    /// Number of stored chunks that were written again because they were damaged or unreadable.
    pub replaced_chunks: u64,
}

/// Maximum number of moments that a backup captures in order to get past damaged data.
const ATTEMPTS_MAX: u32 = 3;
/// Maximum number of damaged messages that a manifest names.
const NAMED_STUBS_MAX: usize = 10_000;

/// Returns `true` if the source's cluster had been backed up before the captured moment, or was
/// restored from a backup. The metadata is used because it needs no permission beyond that for backups.
pub fn has_earlier_backup(source: &mut dyn Source) -> Result<bool, RepositoryError> {
    let (mut skeleton, mut next) = (Skeleton::default(), Some(Bytes::new()));
    while let Some(start) = next {
        let page = source.list(GroupId::META, &start)?;
        for (start, reference) in page.chunks {
            let contents = read_checked(source, GroupId::META, &start, &reference)?;
            let added = skeleton.add(GroupId::META, contents);
            added.map_err(RepositoryError::other)?;
        }
        next = page.next;
    }
    skeleton
        .has_earlier_backup()
        .map_err(RepositoryError::other)
}

/// Copies the chunks of which the repository has no intact copy, and then writes the manifest. Progress
/// is measured in messages.
pub fn create(
    repository: &Repository,
    source: &mut dyn Source,
    mut options: CreateOptions,
    progress: &dyn Progress,
) -> Result<Created, RepositoryError> {
    let lock = Lock::acquire(repository, Purpose::Create, progress)?;
    let stored = match options.is_full {
        true => BTreeMap::new(),
        false => repository.stored_chunks()?,
    };
    let mut writer = Writer {
        repository,
        stored,
        intact: BTreeSet::new(),
        skeleton: Skeleton::default(),
        stubs: Vec::new(),
        uploads: VecDeque::new(),
        written_bytes: 0,
        replaced_chunks: 0,
    };
    let mut attempt = 1;
    let manifest = loop {
        let capture = options.capture.take().map_or_else(|| source.capture(), Ok);
        match capture.and_then(|capture| writer.copy(source, capture, progress)) {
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
    manifest::check_size(&manifest, file.len()).map_err(RepositoryError::other)?;
    let id = BackupId::new(Timestamp(manifest.taken_at_ms), &file);
    let written_bytes = writer.written_bytes + file.len() as u64;
    let path = manifest_path(&id);
    let write = lock.guard(repository.objects.put(&path, file));
    repository.runtime.block_on(write)?;
    Ok(Created {
        id,
        manifest,
        written_bytes,
        replaced_chunks: writer.replaced_chunks,
    })
}

struct Writer<'a> {
    repository: &'a Repository,
    /// The chunks that the repository listed at the start, in any condition.
    stored: BTreeMap<Digest, StoredChunk>,
    /// The chunks that have been checked, or have been or are being written.
    intact: BTreeSet<Digest>,
    skeleton: Skeleton,
    stubs: Vec<StubRow>,
    uploads: VecDeque<JoinHandle<Result<(), RepositoryError>>>,
    written_bytes: u64,
    replaced_chunks: u64,
}

impl Writer<'_> {
    /// Copies the chunks of a captured moment. Returns its manifest, and `true` if a later moment
    /// would lack fewer message bodies.
    fn copy(
        &mut self,
        source: &mut dyn Source,
        capture: Capture,
        progress: &dyn Progress,
    ) -> Result<(Manifest, bool), RepositoryError> {
        progress.start(capture.messages);
        (self.skeleton, self.stubs) = Default::default();
        let (mut groups, mut is_outdated) = (Vec::new(), false);
        for (group, position) in (0..).map(GroupId).zip(capture.positions) {
            let (mut chunks, mut next) = (Vec::new(), Some(Bytes::new()));
            while let Some(start) = next {
                let page = source.list(group, &start)?;
                self.check_stored(&page);
                for (start, reference) in page.chunks {
                    let read = || read_checked(source, group, &start, &reference);
                    self.add(group, &reference, read)?;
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

    /// Reads the stored copies of a page's chunks, because a listing does not reveal damage. An
    /// archived chunk never counts as intact, since it can be readable for only a few days.
    fn check_stored(&mut self, page: &ChunkPage) {
        let references = page.chunks.iter().map(|(_, reference)| reference);
        let unchecked = Vec::from_iter(references.filter(|reference| {
            let digest = Digest::of_reference(reference);
            let is_usable = self.stored.get(&digest).is_some_and(|it| !it.is_archived);
            is_usable && !self.intact.contains(&digest)
        }));
        let results = self.repository.read_chunks(unchecked.iter().copied());
        for (reference, result) in unchecked.iter().zip(results) {
            if result.is_ok() {
                self.intact.insert(Digest::of_reference(reference));
            }
        }
    }

    /// Adds a chunk to the backup. `read` is only called if the contents are needed.
    fn add(
        &mut self,
        group: GroupId,
        reference: &ChunkReference,
        read: impl FnOnce() -> Result<Bytes, RepositoryError>,
    ) -> Result<(), RepositoryError> {
        let digest = Digest::of_reference(reference);
        let is_new = !self.intact.contains(&digest);
        let is_in_skeleton = Skeleton::needs(group, reference);
        let names_stubs = reference.stubs > 0 && self.stubs.len() < NAMED_STUBS_MAX;
        if !is_new && !is_in_skeleton && !names_stubs {
            return Ok(());
        }
        let contents = read()?;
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
            self.intact.insert(digest);
            self.wait_for_uploads(TRANSFERS_MAX - 1)?;
            self.written_bytes += reference.bytes;
            let objects = self.repository.objects.clone();
            let is_replacement = self.stored.contains_key(&digest);
            self.replaced_chunks += u64::from(is_replacement);
            let upload = upload(objects, reference.clone(), contents, is_replacement);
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

fn read_checked(
    source: &mut dyn Source,
    group: GroupId,
    start: &Bytes,
    reference: &ChunkReference,
) -> Result<Bytes, RepositoryError> {
    let contents = source.read(group, start)?;
    let corrupted =
        |_| RepositoryError::other(format!("a chunk of {group} was corrupted in transit"));
    chunk::check(reference, &contents).map_err(corrupted)?;
    Ok(contents)
}

async fn upload(
    objects: Objects,
    reference: ChunkReference,
    contents: Bytes,
    is_replacement: bool,
) -> Result<(), RepositoryError> {
    let path = chunk_path(Digest::of_reference(&reference));
    match objects.put(&path, contents).await {
        Err(error @ RepositoryError::Retained { .. }) => {
            Err(RepositoryError::Irreplaceable(error.into()))
        }
        // Whatever made the old copy unusable may affect the new one too.
        Ok(()) if is_replacement => read_chunk(objects, reference).await.map(drop),
        written => written,
    }
}
