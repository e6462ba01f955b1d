//! Reads and writes the objects of a repository.

use std::collections::{BTreeMap, VecDeque};
use std::fs::{self, DirBuilder, Permissions};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::sync::Arc;

use bytes::Bytes;
use futures::TryStreamExt;
use object_store::local::LocalFileSystem;
use object_store::path::Path;
use object_store::prefix::PrefixStore;
use object_store::{ObjectMeta, ObjectStore, ObjectStoreExt};
use squorum_backup::{ChunkReference, Digest, FormatError, Manifest, chunk, manifest};
use tokio::runtime::{Builder, Runtime};
use tokio::task::JoinHandle;

use crate::{BackupId, Location, RepositoryError, S3Options, s3};

const BACKUPS: &str = "backups";
pub(crate) const CHUNKS: &str = "chunks";
const MANIFEST_SUFFIX: &str = ".manifest";
/// Number of chunks that one reader or writer transfers at a time.
pub(crate) const TRANSFERS_MAX: usize = 4;

/// A place where backups are stored.
#[derive(Debug)]
pub struct Repository {
    pub(crate) objects: Objects,
    pub(crate) runtime: Runtime,
}

/// Asynchronous access to a repository's objects, with errors that name them. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct Objects {
    store: Arc<dyn ObjectStore>,
    pub(crate) location: Arc<Location>,
}

impl Repository {
    /// Like [`open`](Self::open), but first creates a missing directory. Only its owner gets access,
    /// because backups may contain secrets.
    pub fn create(location: &Location, s3: &S3Options) -> Result<Repository, RepositoryError> {
        if let Location::Directory(path) = location {
            let created = DirBuilder::new().recursive(true).mode(0o700).create(path);
            created
                .map_err(|error| RepositoryError::access("create", location.to_string(), &error))?;
            // A new backup reuses existing chunks, which version 0.3.0 may have left readable by all
            // users. Errors are ignored, because the directories may not exist or may have no modes.
            for name in [BACKUPS, CHUNKS] {
                let _ = fs::set_permissions(path.join(name), Permissions::from_mode(0o700));
            }
        }
        Repository::open(location, s3)
    }

    pub fn open(location: &Location, s3: &S3Options) -> Result<Repository, RepositoryError> {
        let failed = |error: &(dyn std::error::Error + 'static)| {
            RepositoryError::access("open", location.to_string(), error)
        };
        let store: Arc<dyn ObjectStore> = match location {
            Location::Directory(path) => {
                path.read_dir().map_err(|error| failed(&error))?;
                let store =
                    LocalFileSystem::new_with_prefix(path).map_err(|error| failed(&error))?;
                Arc::new(store.with_fsync(true))
            }
            Location::S3 { bucket, prefix } => {
                let store = s3::connect(bucket, s3).map_err(|error| failed(&error))?;
                let prefix = Path::parse(prefix).map_err(|error| failed(&error))?;
                Arc::new(PrefixStore::new(store, prefix))
            }
        };
        let runtime = Builder::new_multi_thread()
            .worker_threads(2)
            .enable_all()
            .build();
        let location = Arc::new(location.clone());
        Ok(Repository {
            objects: Objects { store, location },
            runtime: runtime.map_err(|error| failed(&error))?,
        })
    }

    pub fn location(&self) -> &Location {
        &self.objects.location
    }

    /// Returns the IDs of all backups, oldest first.
    pub fn backups(&self) -> Result<Vec<BackupId>, RepositoryError> {
        let objects = self.runtime.block_on(self.objects.list(BACKUPS))?;
        let id = |it: &ObjectMeta| {
            it.location
                .filename()?
                .strip_suffix(MANIFEST_SUFFIX)?
                .parse()
                .ok()
        };
        let mut ids: Vec<BackupId> = objects.iter().filter_map(id).collect();
        ids.sort();
        Ok(ids)
    }

    pub fn manifest(&self, id: &BackupId) -> Result<Manifest, RepositoryError> {
        let path = manifest_path(id);
        let file = self
            .runtime
            .block_on(self.objects.get(&path, manifest::BYTES_MAX))?;
        let path = self.objects.name(&path);
        manifest::decode(&file).map_err(|error| RepositoryError::Damaged { path, error })
    }

    /// Returns the size of every stored chunk.
    pub(crate) fn chunk_sizes(&self) -> Result<BTreeMap<Digest, u64>, RepositoryError> {
        let objects = self.runtime.block_on(self.objects.list(CHUNKS))?;
        let chunk = |it: &ObjectMeta| {
            let digest = Digest::parse(it.location.filename()?)?;
            (chunk_path(digest) == it.location).then_some((digest, it.size))
        };
        Ok(objects.iter().filter_map(chunk).collect())
    }

    /// Reads the given chunks in order, and checks their digests. Later chunks are fetched while the
    /// caller processes earlier ones.
    pub(crate) fn read_chunks<'a>(
        &'a self,
        chunks: impl Iterator<Item = &'a ChunkReference> + 'a,
    ) -> impl Iterator<Item = Result<Bytes, RepositoryError>> + 'a {
        let mut reads = chunks
            .cloned()
            .map(|chunk| self.runtime.spawn(self.objects.clone().read_chunk(chunk)));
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

impl Objects {
    pub(crate) fn name(&self, path: &Path) -> String {
        format!("{}/{path}", self.location)
    }

    pub(crate) async fn list(&self, prefix: &str) -> Result<Vec<ObjectMeta>, RepositoryError> {
        let prefix = Path::from(prefix);
        let objects = self.store.list(Some(&prefix)).try_collect().await;
        objects.map_err(|error| RepositoryError::access("list", self.name(&prefix), &error))
    }

    async fn get(&self, path: &Path, bytes_max: usize) -> Result<Bytes, RepositoryError> {
        let contents = async {
            let object = self.store.get(path).await?;
            match object.meta.size > bytes_max as u64 {
                true => Ok(None),
                false => object.bytes().await.map(Some),
            }
        };
        let contents = contents.await.map_err(|error| match error {
            object_store::Error::NotFound { .. } => RepositoryError::Missing(self.name(path)),
            error => RepositoryError::access("read", self.name(path), &error),
        })?;
        contents.ok_or_else(|| RepositoryError::Damaged {
            path: self.name(path),
            error: FormatError::Invalid(format!("it is larger than {} MiB", bytes_max >> 20)),
        })
    }

    /// Writes an object atomically and durably.
    pub(crate) async fn put(&self, path: &Path, contents: Bytes) -> Result<(), RepositoryError> {
        let written = self.store.put(path, contents.into()).await;
        written
            .map(drop)
            .map_err(|error| RepositoryError::access("write", self.name(path), &error))
    }

    pub(crate) async fn delete(&self, path: &Path) -> Result<(), RepositoryError> {
        match self.store.delete(path).await {
            Ok(()) | Err(object_store::Error::NotFound { .. }) => Ok(()),
            Err(error) => Err(RepositoryError::access("delete", self.name(path), &error)),
        }
    }

    async fn read_chunk(self, reference: ChunkReference) -> Result<Bytes, RepositoryError> {
        let path = chunk_path(Digest::of_reference(&reference));
        let contents = self.get(&path, chunk::BYTES_MAX).await?;
        let path = self.name(&path);
        chunk::check(&reference, &contents)
            .map_err(|error| RepositoryError::Damaged { path, error })?;
        Ok(contents)
    }
}

pub(crate) fn manifest_path(id: &BackupId) -> Path {
    format!("{BACKUPS}/{id}{MANIFEST_SUFFIX}").into()
}

pub(crate) fn chunk_path(digest: Digest) -> Path {
    let name = digest.to_string();
    format!("{CHUNKS}/{}/{name}", &name[..2]).into()
}
