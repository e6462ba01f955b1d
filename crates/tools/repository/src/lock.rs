//! Keeps `prune` from deleting a chunk that a running `create` relies on.
//!
//! A command first writes its own lock object and then lists all locks. If two commands start at the
//! same time, at least one of them therefore sees the other. The holder rewrites its lock regularly.
//! A lock that has not been rewritten for a while belongs to an interrupted command and is ignored.
//! Its age is measured with the store's own timestamps, so the clocks of the machines do not matter.
//!
//! A bucket with a retention policy refuses to replace or delete an object. There, the holder renews
//! the lock `NAME` by writing `NAME-1`, `NAME-2` and so on, and releases it by writing `released-NAME`.

use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::task::JoinHandle;
use tokio::time::{MissedTickBehavior, interval_at, timeout};

use crate::store::{Folder, Objects};
use crate::{Progress, Repository, RepositoryError};

const LOCKS: Folder = Folder {
    name: "locks",
    is_divided: false,
    owns: |name| parse(name.strip_prefix(RELEASED).unwrap_or(name)).is_some(),
};
const RELEASED: &str = "released-";
const RELEASE_TIMEOUT: Duration = Duration::from_secs(15);
const RENEWAL_INTERVAL: Duration = Duration::from_secs(10);
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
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

/// Returns the purpose and the name of the lock to which an object belongs.
fn parse(object: &str) -> Option<(Purpose, &str)> {
    let mut parts = object.splitn(3, '-');
    let (word, id) = (parts.next()?, parts.next()?);
    let mut purposes = [Purpose::Create, Purpose::Prune].into_iter();
    let purpose = purposes.find(|purpose| purpose.name() == word)?;
    let is_id = id.len() == 16 && id.bytes().all(|byte| byte.is_ascii_hexdigit());
    let is_renewal = |number: &str| number.parse::<u32>().is_ok();
    (is_id && parts.next().is_none_or(is_renewal))
        .then(|| (purpose, &object[..word.len() + 1 + id.len()]))
}

fn key(object: &str) -> String {
    format!("{}/{object}", LOCKS.name)
}

/// A lock on a repository, which is released when it is dropped.
pub(crate) struct Lock<'a> {
    repository: &'a Repository,
    /// The repository's objects, with timeouts that leave room for retries while the lock is valid.
    objects: Objects,
    progress: &'a dyn Progress,
    name: String,
    state: Arc<Mutex<State>>,
    renewals: JoinHandle<()>,
}

struct State {
    /// When the lock was last written, or `None` if it has ever been overdue. This is wall-clock
    /// time because the monotonic clock stops while the machine is suspended.
    renewed_at: Option<SystemTime>,
    /// The keys of the lock's objects.
    keys: Vec<String>,
}

fn is_valid(renewed_at: Option<SystemTime>) -> bool {
    renewed_at.is_some_and(|at| at.elapsed().unwrap_or_default() < VALID_FOR)
}

impl<'a> Lock<'a> {
    pub(crate) fn acquire(
        repository: &'a Repository,
        purpose: Purpose,
        progress: &'a dyn Progress,
    ) -> Result<Lock<'a>, RepositoryError> {
        let (deadline, mut has_waited) = (Instant::now() + WAIT_MAX, false);
        loop {
            let lock = Lock::write(repository, purpose, progress)?;
            let Some(other) = lock.conflict(purpose)? else {
                return lock.check().map(|()| lock);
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

    fn write(
        repository: &'a Repository,
        purpose: Purpose,
        progress: &'a dyn Progress,
    ) -> Result<Lock<'a>, RepositoryError> {
        let (objects, runtime) = (
            repository.objects.with_short_timeouts(),
            &repository.runtime,
        );
        let first_renewal_at = Instant::now() + RENEWAL_INTERVAL;
        let name = format!("{}-{:016x}", purpose.name(), rand::random::<u64>());
        let state = Arc::new(Mutex::new(State {
            renewed_at: Some(SystemTime::now()),
            keys: vec![key(&name)],
        }));
        runtime.block_on(objects.put(&key(&name), Bytes::new()))?;
        let renewals = renew(
            objects.clone(),
            key(&name),
            first_renewal_at,
            Arc::clone(&state),
        );
        Ok(Lock {
            renewals: runtime.spawn(renewals),
            repository,
            objects,
            progress,
            name,
            state,
        })
    }

    /// Returns the purpose of a live lock that excludes this one. Deletes expired locks.
    fn conflict(&self, purpose: Purpose) -> Result<Option<Purpose>, RepositoryError> {
        let (objects, runtime) = (&self.objects, &self.repository.runtime);
        let mut locks = runtime.block_on(objects.list(LOCKS))?;
        let unlisted = || {
            let reason = "the target does not list the object that was just written";
            RepositoryError::access("lock", self.repository.location().to_string(), reason)
        };
        let own = locks.iter().find(|lock| lock.name == self.name);
        let now = own.ok_or_else(unlisted)?.modified_at;
        locks.sort_by_key(|lock| lock.modified_at);
        let is_expired = |at| now.duration_since(at).is_ok_and(|age| age > EXPIRES_AFTER);
        let (expired, live) =
            locks.split_at(locks.partition_point(|it| is_expired(it.modified_at)));
        // An expired lock is ignored anyway. If one is still retained, so are the newer ones.
        let mut expired = expired.iter();
        let _ =
            expired.try_for_each(|it| runtime.block_on(objects.delete(&key(&it.name))).map(drop));
        let is_released = |name| {
            live.iter()
                .any(|it| it.name.strip_prefix(RELEASED) == Some(name))
        };
        let others = live.iter().filter_map(|lock| parse(&lock.name));
        let mut others = others.filter(|(_, name)| *name != self.name && !is_released(name));
        let other = others.find(|(other, _)| purpose == Purpose::Prune || *other == Purpose::Prune);
        Ok(other.map(|(other, _)| other))
    }

    /// Fails unless the lock has been held without interruption.
    fn check(&self) -> Result<(), RepositoryError> {
        match is_valid(self.state.lock().renewed_at) {
            true => Ok(()),
            false => Err(self.lost()),
        }
    }

    /// Makes a change that is safe only under the lock. Its retries can outlast the lock, so it is
    /// abandoned as soon as the lock is lost.
    pub(crate) async fn guard<T>(
        &self,
        change: impl Future<Output = Result<T, RepositoryError>>,
    ) -> Result<T, RepositoryError> {
        let mut change = Box::pin(change);
        loop {
            self.check()?;
            if let Ok(result) = timeout(CHECK_INTERVAL, &mut change).await {
                return result;
            }
        }
    }

    fn lost(&self) -> RepositoryError {
        RepositoryError::LockLost(self.repository.location().to_string())
    }
}

async fn renew(objects: Objects, key: String, first_at: Instant, state: Arc<Mutex<State>>) {
    // A write counts from its start, so one that needed retries is followed by the next at once.
    let mut ticks = interval_at(first_at.into(), RENEWAL_INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    while state.lock().renewed_at.is_some() {
        ticks.tick().await;
        let started_at = SystemTime::now();
        let mut written = objects.write(&key, Bytes::new()).await;
        if let Err(RepositoryError::Retained { .. }) = written {
            let next = format!("{key}-{}", state.lock().keys.len());
            state.lock().keys.push(next.clone());
            written = objects.put(&next, Bytes::new()).await;
        }
        if written.is_ok() {
            let mut state = state.lock();
            state.renewed_at = is_valid(state.renewed_at).then_some(started_at);
        }
    }
}

impl Drop for Lock<'_> {
    fn drop(&mut self) {
        self.renewals.abort();
        let (objects, runtime) = (&self.objects, &self.repository.runtime);
        let (keys, marker) = (
            self.state.lock().keys.clone(),
            key(&format!("{RELEASED}{}", self.name)),
        );
        let release = async {
            for key in keys {
                match objects.delete(&key).await {
                    Err(RepositoryError::Retained { .. }) => {
                        return objects.put(&marker, Bytes::new()).await;
                    }
                    deleted => _ = deleted?,
                }
            }
            Ok(())
        };
        let problem = match runtime.block_on(async { timeout(RELEASE_TIMEOUT, release).await }) {
            Ok(Ok(())) => return,
            Ok(Err(error)) => error.to_string(),
            Err(_) => "the target did not respond in time".to_owned(),
        };
        self.progress.note(&format!(
            "Warning: the lock could not be deleted, so it expires in two minutes: {problem}"
        ));
    }
}
