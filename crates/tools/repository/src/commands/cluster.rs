//! Sends requests to the cluster during a backup or restore, and repeats them after temporary errors.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use serde::Serialize;
use serde::de::DeserializeOwned;
use squorum_backup::DAMAGED_REPLICA;
use squorum_client::RequestError;
use squorum_client::admin::AdminClient;

use crate::{Progress, RepositoryError};

/// Timeout for one request. It is longer than the node's own timeouts.
pub(super) const TIMEOUT: Duration = Duration::from_secs(30);
/// A request is repeated for this long after its first failure, which covers an election or the
/// restart of a node.
const RETRY_PERIOD: Duration = Duration::from_secs(30);
const RETRY_PAUSE: Duration = Duration::from_millis(250);
/// The user is told about a delay once it has lasted this long.
const QUIET_PERIOD: Duration = Duration::from_secs(3);

pub(super) struct Cluster<'a> {
    pub(super) admin: &'a AdminClient,
    progress: &'a dyn Progress,
    /// Whether the node has ever responded. Until then, an invalid response is not retried, because
    /// the URL is probably wrong.
    has_responded: AtomicBool,
}

impl<'a> Cluster<'a> {
    pub(super) fn new(admin: &'a AdminClient, progress: &'a dyn Progress) -> Cluster<'a> {
        Cluster {
            admin,
            progress,
            has_responded: AtomicBool::new(false),
        }
    }

    pub(super) fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, RepositoryError> {
        self.retry(|| self.admin.get(path, TIMEOUT))
    }

    pub(super) fn post<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
    ) -> Result<T, RepositoryError> {
        self.retry(|| self.admin.post(path, body, TIMEOUT))
    }

    /// Sends a request, which must be idempotent, until it succeeds or fails permanently.
    pub(super) fn retry<T>(
        &self,
        send: impl Fn() -> Result<T, RequestError>,
    ) -> Result<T, RepositoryError> {
        let (started_at, mut has_explained) = (Instant::now(), false);
        let mut failed_at = None;
        loop {
            let result = send();
            if matches!(result, Ok(_) | Err(RequestError::Rejected { .. })) {
                self.has_responded.store(true, Ordering::Relaxed);
            }
            match result {
                Ok(value) => return Ok(value),
                Err(error)
                    if !self.is_temporary(&error)
                        || failed_at.get_or_insert_with(Instant::now).elapsed() >= RETRY_PERIOD =>
                {
                    return Err(explain(error));
                }
                Err(error) if started_at.elapsed() >= QUIET_PERIOD && !has_explained => {
                    self.progress.note(&format!("Retrying: {error}"));
                    has_explained = true;
                }
                Err(_) => {}
            }
            std::thread::sleep(RETRY_PAUSE);
        }
    }

    fn is_temporary(&self, error: &RequestError) -> bool {
        match error {
            RequestError::Rejected { status, .. } => matches!(status, 429 | 502..=504),
            RequestError::Connect(..)
            | RequestError::Tls(..)
            | RequestError::TimedOut(..)
            | RequestError::ConnectionLost(..) => true,
            RequestError::InvalidResponse(..) => self.has_responded.load(Ordering::Relaxed),
            _ => false,
        }
    }
}

fn explain(error: RequestError) -> RepositoryError {
    match error {
        error if error.to_string().contains(DAMAGED_REPLICA) => {
            // Give the node time to stop, so that the next moment does not include it.
            std::thread::sleep(QUIET_PERIOD);
            RepositoryError::DamagedReplica(error.to_string())
        }
        error => RepositoryError::other(error),
    }
}
