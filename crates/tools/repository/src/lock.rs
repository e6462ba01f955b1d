//! Keeps `prune` from deleting a chunk that a running `create` relies on.
//!
//! A command first writes its own lock object and then lists all locks. If two commands start at the
//! same time, at least one of them therefore sees the other. The holder rewrites its lock regularly.
//! A lock that has not been rewritten for a while belongs to an interrupted command and is ignored.
//! Its age is measured with the store's own timestamps, so the clocks of the machines do not matter.

use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use bytes::Bytes;
use object_store::path::Path;
use parking_lot::Mutex;
use tokio::task::JoinHandle;

use crate::{Progress, Repository, RepositoryError};

const LOCKS: &str = "locks";
const RENEWAL_INTERVAL: Duration = Duration::from_secs(10);
/// A holder stops if it has not renewed its lock for this long, which is well before it expires.
const VALID_FOR: Duration = Duration::from_secs(60);
const EXPIRES_AFTER: Duration = Duration::from_secs(120);
/// Maximum time to wait for another command. It is long enough for an abandoned lock to expire.
const WAIT_MAX: Duration = Duration::from_secs(150);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// Any number of backups can be created at the same time.
    Create,
    Prune,
}

impl Purpose {
    fn name(self) -> &'static str {
        match self {
            Purpose::Create => "create",
            Purpose::Prune => "prune",
        }
    }
}

/// A lock on a repository, which is released when it is dropped.
pub(crate) struct Lock<'a> {
    repository: &'a Repository,
    path: Path,
    /// When the lock was last written, or `None` if it has ever been overdue. This is wall-clock
    /// time because the monotonic clock stops while the machine is suspended.
    renewed_at: Arc<Mutex<Option<SystemTime>>>,
    renewals: JoinHandle<()>,
}

fn is_valid(renewed_at: Option<SystemTime>) -> bool {
    renewed_at.is_some_and(|at| at.elapsed().unwrap_or_default() < VALID_FOR)
}

impl<'a> Lock<'a> {
    pub(crate) fn acquire(
        repository: &'a Repository,
        purpose: Purpose,
        progress: &dyn Progress,
    ) -> Result<Lock<'a>, RepositoryError> {
        let (deadline, mut has_waited) = (Instant::now() + WAIT_MAX, false);
        loop {
            let lock = Lock::write(repository, purpose)?;
            let Some(other) = lock.conflict(purpose)? else {
                return Ok(lock);
            };
            drop(lock);
            let error = RepositoryError::Locked(repository.location().to_string(), other.name());
            if Instant::now() >= deadline {
                return Err(error);
            }
            if !std::mem::replace(&mut has_waited, true) {
                progress.note(&format!("Waiting, because {error}."));
            }
            // The delay is random so that two waiting commands do not keep blocking each other.
            std::thread::sleep(Duration::from_millis(rand::random_range(500..1500)));
        }
    }

    fn write(repository: &'a Repository, purpose: Purpose) -> Result<Lock<'a>, RepositoryError> {
        let name = format!("{LOCKS}/{}-{:016x}", purpose.name(), rand::random::<u64>());
        let (path, objects) = (Path::from(name), repository.objects.clone());
        let renewed_at = Arc::new(Mutex::new(Some(SystemTime::now())));
        repository
            .runtime
            .block_on(objects.put(&path, Bytes::new()))?;
        let (own_path, last) = (path.clone(), Arc::clone(&renewed_at));
        let renewals = repository.runtime.spawn(async move {
            while last.lock().is_some() {
                tokio::time::sleep(RENEWAL_INTERVAL).await;
                let started_at = SystemTime::now();
                if objects.put(&own_path, Bytes::new()).await.is_ok() {
                    let mut last = last.lock();
                    *last = is_valid(*last).then_some(started_at);
                }
            }
        });
        Ok(Lock {
            repository,
            path,
            renewed_at,
            renewals,
        })
    }

    /// Returns the purpose of a live lock that excludes this one. Deletes expired locks.
    fn conflict(&self, purpose: Purpose) -> Result<Option<Purpose>, RepositoryError> {
        let Repository { objects, runtime } = self.repository;
        let locks = runtime.block_on(objects.list(LOCKS))?;
        let own = locks.iter().find(|lock| lock.location == self.path);
        let now = own.ok_or_else(|| self.lost())?.last_modified;
        for lock in locks.iter().filter(|lock| lock.location != self.path) {
            let name = lock.location.filename().unwrap_or_default();
            let mut purposes = [Purpose::Create, Purpose::Prune].into_iter();
            let Some(other) = purposes.find(|purpose| name.starts_with(purpose.name())) else {
                continue;
            };
            if (now - lock.last_modified)
                .to_std()
                .is_ok_and(|age| age > EXPIRES_AFTER)
            {
                // An expired lock is ignored anyway, so it does not matter if this fails.
                let _ = runtime.block_on(objects.delete(&lock.location));
            } else if purpose == Purpose::Prune || other == Purpose::Prune {
                return Ok(Some(other));
            }
        }
        Ok(None)
    }

    /// Fails unless the lock has been held without interruption.
    pub(crate) fn check(&self) -> Result<(), RepositoryError> {
        match is_valid(*self.renewed_at.lock()) {
            true => Ok(()),
            false => Err(self.lost()),
        }
    }

    fn lost(&self) -> RepositoryError {
        RepositoryError::LockLost(self.repository.location().to_string())
    }
}

impl Drop for Lock<'_> {
    fn drop(&mut self) {
        self.renewals.abort();
        let Repository { objects, runtime } = self.repository;
        // A lock that cannot be deleted expires.
        let _ = runtime.block_on(objects.delete(&self.path));
    }
}
