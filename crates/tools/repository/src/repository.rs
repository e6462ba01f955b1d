//! Finds and reads the manifests and the chunks of a repository.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use squorum_backup::{ChunkReference, Digest, Manifest, chunk, manifest};
use tokio::runtime::{Builder, Runtime};
use tokio::task::JoinHandle;

use crate::store::{Folder, Objects, create_directory};
use crate::{BackupId, Location, RepositoryError, S3Options};

pub(crate) const BACKUPS: Folder = Folder {
    name: "backups",
    is_divided: false,
    owns: |name| backup_id(name).is_some(),
};
pub(crate) const CHUNKS: Folder = Folder {
    name: "chunks",
    is_divided: true,
    owns: |name| chunk_digest(name).is_some(),
};
pub(crate) const MANIFEST_SUFFIX: &str = ".manifest";
/// macOS stores the attributes of `NAME` in `._NAME` if a file system cannot hold them.
pub(crate) const APPLE_DOUBLE_PREFIX: &str = "._";
/// Number of chunks that one reader or writer transfers at a time.
pub(crate) const TRANSFERS_MAX: usize = 4;

/// The properties of a chunk that a listing shows.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StoredChunk {
    pub(crate) bytes: u64,
    pub(crate) is_archived: bool,
}

/// A place where backups are stored.
#[derive(Debug)]
pub struct Repository {
    pub(crate) objects: Objects,
    pub(crate) runtime: Runtime,
}

impl Repository {
    /// Like [`open`](Self::open), but first creates a missing directory.
    pub fn create(location: &Location, s3: &S3Options) -> Result<Repository, RepositoryError> {
        if let Location::Directory(path) = location {
            create_directory(path, &[BACKUPS, CHUNKS])
                .map_err(|error| RepositoryError::access("create", location.to_string(), error))?;
        }
        Repository::open(location, s3)
    }

    pub fn open(location: &Location, s3: &S3Options) -> Result<Repository, RepositoryError> {
        let runtime = Builder::new_multi_thread()
            .worker_threads(2)
            .enable_all()
            .build();
        Ok(Repository {
            objects: Objects::open(location, s3)?,
            runtime: runtime.map_err(RepositoryError::other)?,
        })
    }

    pub fn location(&self) -> &Location {
        &self.objects.location
    }

    /// Returns the IDs of all backups, oldest first.
    pub fn backups(&self) -> Result<Vec<BackupId>, RepositoryError> {
        let objects = self.runtime.block_on(self.objects.list(BACKUPS))?;
        let mut ids = Vec::from_iter(objects.iter().filter_map(|it| backup_id(&it.name)));
        ids.sort();
        Ok(ids)
    }

    pub fn manifest(&self, id: &BackupId) -> Result<Manifest, RepositoryError> {
        self.read_manifest(&manifest_path(id))
    }

    pub(crate) fn read_manifest(&self, path: &str) -> Result<Manifest, RepositoryError> {
        let file = self
            .runtime
            .block_on(self.objects.get(path, manifest::BYTES_MAX))?;
        let path = self.objects.name(path);
        manifest::decode(&file).map_err(|error| RepositoryError::Damaged { path, error })
    }

    pub(crate) fn stored_chunks(&self) -> Result<BTreeMap<Digest, StoredChunk>, RepositoryError> {
        let objects = self.runtime.block_on(self.objects.list(CHUNKS))?;
        let chunks = objects.into_iter().filter_map(|it| {
            let (bytes, is_archived) = (it.bytes, it.is_archived);
            Some((chunk_digest(&it.name)?, StoredChunk { bytes, is_archived }))
        });
        Ok(chunks.collect())
    }

    /// Reads every chunk of a backup and checks its digest. `advance` is called with each chunk's size.
    pub fn check_chunks(
        &self,
        manifest: &Manifest,
        advance: impl Fn(u64),
    ) -> Result<(), RepositoryError> {
        self.read_chunks(manifest::chunks(manifest).map(|(_, chunk)| chunk))
            .try_for_each(|contents| contents.map(|it| advance(it.len() as u64)))
    }

    /// Reads the given chunks in order, and checks their digests. Later chunks are fetched while the
    /// caller processes earlier ones.
    pub(crate) fn read_chunks<'a>(
        &'a self,
        chunks: impl Iterator<Item = &'a ChunkReference> + 'a,
    ) -> impl Iterator<Item = Result<Bytes, RepositoryError>> + 'a {
        let mut reads = chunks
            .cloned()
            .map(|chunk| self.runtime.spawn(read_chunk(self.objects.clone(), chunk)));
        let mut pending = VecDeque::new();
        std::iter::from_fn(move || {
            pending.extend(reads.by_ref().take(TRANSFERS_MAX - pending.len()));
            pending.pop_front().map(|read| self.join(read))
        })
    }

    pub(crate) fn join<T>(
        &self,
        task: JoinHandle<Result<T, RepositoryError>>,
    ) -> Result<T, RepositoryError> {
        self.runtime
            .block_on(task)
            .map_err(RepositoryError::other)?
    }
}

pub(crate) async fn read_chunk(
    objects: Objects,
    reference: ChunkReference,
) -> Result<Bytes, RepositoryError> {
    let path = chunk_path(Digest::of_reference(&reference));
    let contents = objects.get(&path, chunk::BYTES_MAX).await?;
    let path = objects.name(&path);
    chunk::check(&reference, &contents)
        .map_err(|error| RepositoryError::Damaged { path, error })?;
    Ok(contents)
}

pub(crate) fn manifest_path(id: &BackupId) -> String {
    format!("{}/{id}{MANIFEST_SUFFIX}", BACKUPS.name)
}

pub(crate) fn chunk_path(digest: Digest) -> String {
    let name = digest.to_string();
    format!("{}/{}/{name}", CHUNKS.name, &name[..2])
}

pub(crate) fn backup_id(name: &str) -> Option<BackupId> {
    let id = name.strip_suffix(MANIFEST_SUFFIX);
    id.filter(|id| !id.starts_with(APPLE_DOUBLE_PREFIX))?
        .parse()
        .ok()
}

fn chunk_digest(name: &str) -> Option<Digest> {
    let digest = Digest::parse(name.split_once('/')?.1)?;
    (chunk_path(digest) == format!("{}/{name}", CHUNKS.name)).then_some(digest)
}
