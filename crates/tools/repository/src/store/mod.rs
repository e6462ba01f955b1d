//! Lists, reads, writes and deletes the objects of a repository, in a directory or in a bucket.

mod directory;
mod s3;
mod tree;

use std::io;
use std::sync::Arc;
use std::time::SystemTime;

use bytes::Bytes;
use squorum_backup::FormatError;
use tokio::task::spawn_blocking;

use self::directory::Directory;
pub(crate) use self::directory::{complete_name, create_directory, remove_partial_files};
use self::s3::Bucket;
pub use self::s3::{AddressingStyle, S3Encryption, S3Keys, S3Options};
use crate::{Location, RepositoryError};

/// Asynchronous access to a repository's objects, with errors that name them. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct Objects {
    store: Store,
    pub(crate) location: Arc<Location>,
}

#[derive(Clone, Debug)]
enum Store {
    Directory(Directory),
    Bucket(Arc<Bucket>),
}

/// A folder of a repository. Anything else in it belongs to someone else and is ignored.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Folder {
    pub(crate) name: &'static str,
    /// Whether the objects are in subfolders that are named after two hexadecimal digits.
    pub(crate) is_divided: bool,
    /// Returns `true` if a path within the folder names one of our objects.
    pub(crate) owns: fn(&str) -> bool,
}

#[derive(Clone, Debug)]
pub(crate) struct Object {
    /// The path within the folder.
    pub(crate) name: String,
    pub(crate) bytes: u64,
    /// The time of the last write, on the store's clock.
    pub(crate) modified_at: SystemTime,
    /// Whether the object is in a storage class from which it must be restored before it can be read.
    pub(crate) is_archived: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Deletion {
    Removed,
    /// The bucket keeps the object as an old version, which still takes space.
    Versioned,
}

#[derive(Debug, PartialEq, Eq)]
enum StoreError {
    Missing,
    Archived,
    TooLarge,
    /// The store refuses to delete or replace the object.
    Retained(String),
    Denied(String),
    Other(String),
}

impl From<io::Error> for StoreError {
    fn from(error: io::Error) -> StoreError {
        StoreError::Other(error.to_string())
    }
}

impl Objects {
    pub(crate) fn open(location: &Location, s3: &S3Options) -> Result<Objects, RepositoryError> {
        let store = match location {
            Location::Directory(path) => {
                (Directory::open(path).map(Store::Directory)).map_err(|error| error.to_string())
            }
            Location::S3 { bucket, prefix } => {
                Bucket::new(bucket, prefix, s3).map(|bucket| Store::Bucket(Arc::new(bucket)))
            }
        };
        Ok(Objects {
            store: store.map_err(|it| RepositoryError::access("open", location.to_string(), it))?,
            location: Arc::new(location.clone()),
        })
    }

    /// Returns a handle for small and urgent requests, which soon repeats an unanswered one.
    pub(crate) fn with_short_timeouts(&self) -> Objects {
        let mut objects = self.clone();
        if let Store::Bucket(bucket) = &mut objects.store {
            *bucket = Arc::new(bucket.with_short_timeouts());
        }
        objects
    }

    pub(crate) fn name(&self, key: &str) -> String {
        format!("{}/{key}", self.location)
    }

    pub(crate) async fn list(&self, folder: Folder) -> Result<Vec<Object>, RepositoryError> {
        let listed = match &self.store {
            Store::Directory(directory) => {
                blocking(directory, "", move |it, _| it.list(folder)).await
            }
            Store::Bucket(bucket) => bucket.list(folder).await,
        };
        listed.map_err(|error| self.error("list", folder.name, error))
    }

    /// Returns the objects at any depth whose paths within the target satisfy `is_wanted`. In a
    /// directory, links are followed only below `own_folder`, and any other directory is skipped if it
    /// is not readable.
    pub(crate) async fn search(
        &self,
        own_folder: &str,
        is_wanted: fn(&str) -> bool,
    ) -> Result<Vec<Object>, RepositoryError> {
        let found = match &self.store {
            Store::Directory(directory) => {
                blocking(directory, own_folder, move |it, own| {
                    it.search(own, is_wanted)
                })
                .await
            }
            Store::Bucket(bucket) => {
                let root = Folder {
                    name: "",
                    is_divided: true,
                    owns: is_wanted,
                };
                bucket.list(root).await
            }
        };
        found.map_err(|error| self.error("list", "", error))
    }

    pub(crate) async fn get(&self, key: &str, bytes_max: usize) -> Result<Bytes, RepositoryError> {
        let contents = match &self.store {
            Store::Directory(directory) => {
                blocking(directory, key, move |it, key| it.get(key, bytes_max)).await
            }
            Store::Bucket(bucket) => bucket.get(key, bytes_max).await,
        };
        contents.map_err(|error| match error {
            StoreError::TooLarge => RepositoryError::Damaged {
                path: self.name(key),
                error: FormatError::Invalid(format!("it is larger than {} MiB", bytes_max >> 20)),
            },
            error => self.error("read", key, error),
        })
    }

    /// Makes sure that an object has the given contents. An object that cannot be replaced may have
    /// them already, for example if the response to an earlier attempt was lost.
    pub(crate) async fn put(&self, key: &str, contents: Bytes) -> Result<(), RepositoryError> {
        match self.write(key, contents.clone()).await {
            Err(refusal @ RepositoryError::Retained { .. }) => {
                let stored = self.get(key, contents.len()).await;
                stored
                    .is_ok_and(|it| it == contents)
                    .then_some(())
                    .ok_or(refusal)
            }
            written => written,
        }
    }

    /// Writes an object atomically and durably.
    pub(crate) async fn write(&self, key: &str, contents: Bytes) -> Result<(), RepositoryError> {
        let written = match &self.store {
            Store::Directory(directory) => {
                blocking(directory, key, move |it, key| it.write(key, &contents)).await
            }
            Store::Bucket(bucket) => bucket.write(key, contents).await,
        };
        written.map_err(|error| self.error("write", key, error))
    }

    pub(crate) async fn delete(&self, key: &str) -> Result<Deletion, RepositoryError> {
        let deleted = match &self.store {
            Store::Directory(directory) => blocking(directory, key, Directory::delete).await,
            Store::Bucket(bucket) => bucket.delete(key).await,
        };
        match deleted {
            Err(StoreError::Missing) => Ok(Deletion::Removed),
            deleted => deleted.map_err(|error| self.error("delete", key, error)),
        }
    }

    fn error(&self, action: &'static str, key: &str, error: StoreError) -> RepositoryError {
        let path = self.name(key);
        match error {
            StoreError::Missing => RepositoryError::Missing(path),
            StoreError::Archived => RepositoryError::Archived(path),
            StoreError::TooLarge => {
                RepositoryError::access(action, path, "the response is too large")
            }
            StoreError::Retained(reason) => RepositoryError::Retained {
                action,
                path,
                reason,
            },
            StoreError::Denied(reason) | StoreError::Other(reason) => {
                RepositoryError::access(action, path, reason)
            }
        }
    }
}

async fn blocking<T: Send + 'static>(
    directory: &Directory,
    key: &str,
    operation: impl FnOnce(&Directory, &str) -> Result<T, StoreError> + Send + 'static,
) -> Result<T, StoreError> {
    let (directory, key) = (directory.clone(), key.to_owned());
    let result = spawn_blocking(move || operation(&directory, &key)).await;
    result.map_err(io::Error::other)?
}
