//! `squorum serve --resources`, which creates declared resources and reports how the cluster differs
//! from the file.
//!
//! 1. Only missing resources are created, and each with one idempotent request where possible. All
//!    nodes can therefore do this at the same time. A subscription that exists but is not confirmed
//!    is requested again, which sends its endpoint another confirmation request.
//! 2. The node becomes ready when it has tried to create each of them. While the cluster is
//!    unavailable, as it is during a restore, the node keeps trying.
//! 3. Afterwards, the node retries only what it could not create. A resource that is deleted later is
//!    reported, and is created again at the next start.

mod client;
mod file;
mod findings;

use std::collections::BTreeMap;
use std::time::Duration;

use squorum_admin::{AdminState, DeclaredResources};
use squorum_node::Finding;
use squorum_resources::{Action, Change, Kind, Pairing, RequestFailed, Scope, Target};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use self::client::Clients;
use self::file::ResourcesFile;
use crate::banner::Banner;
use crate::configuration::Configuration;

const STARTUP_INTERVAL: Duration = Duration::from_millis(50);
const UNAVAILABLE_INTERVAL: Duration = Duration::from_millis(500);
const CHECK_INTERVAL_MIN: Duration = Duration::from_secs(3);
const CHECK_INTERVAL_MAX: Duration = Duration::from_secs(300);
/// The pause after a comparison is this many times its duration, so a large file costs little time.
const PAUSE_FACTOR: u32 = 20;
const RETRY_INTERVAL: Duration = Duration::from_secs(15);

/// The reason that each resource could not be created.
type Failures = BTreeMap<(Kind, String), String>;

struct Reconciler {
    file: ResourcesFile,
    clients: Clients,
    failures: Failures,
    /// The time of the last attempt to create resources, if there was one.
    attempted: Option<Instant>,
}

/// The resources file of a node that is starting, if it has one.
pub(crate) struct Declared {
    file: Option<ResourcesFile>,
    public_url: Option<String>,
    state: watch::Sender<DeclaredResources>,
}

impl Declared {
    pub(crate) fn open(configuration: &Configuration) -> anyhow::Result<Declared> {
        let file = configuration
            .resources
            .as_deref()
            .map(ResourcesFile::open)
            .transpose()?;
        let state = watch::Sender::new(DeclaredResources {
            is_pending: file.is_some(),
            findings: Vec::new(),
        });
        Ok(Declared {
            file,
            public_url: configuration.public_url.clone(),
            state,
        })
    }

    pub(crate) fn subscribe(&self) -> watch::Receiver<DeclaredResources> {
        self.state.subscribe()
    }

    /// Runs until the future is dropped, unless the node has no resources file.
    pub(crate) async fn run(self, admin: AdminState, banner: Banner) {
        let Some(file) = self.file else { return };
        let running = loop {
            match admin.running().filter(|it| it.node.health().ready) {
                Some(running) => break running,
                None => sleep(STARTUP_INTERVAL).await,
            }
        };
        let url = self
            .public_url
            .unwrap_or_else(|| banner.url(running.server.local_address()));
        let clients = Clients::new(&running, &file, url.trim_end_matches('/'));
        let mut reconciler = Reconciler {
            file,
            clients,
            failures: Failures::new(),
            attempted: None,
        };
        loop {
            let pause = reconciler.update(&self.state).await;
            sleep(pause).await;
            reconciler.file.reload().await;
        }
    }
}

impl Reconciler {
    /// Publishes the current findings, and returns the time until the next check.
    async fn update(&mut self, state: &watch::Sender<DeclaredResources>) -> Duration {
        let (findings, pause) = match Box::pin(self.check()).await {
            Ok((findings, duration)) => (
                findings,
                (duration * PAUSE_FACTOR).clamp(CHECK_INTERVAL_MIN, CHECK_INTERVAL_MAX),
            ),
            Err(failure) if failure.error.is_transient() => {
                tracing::debug!(%failure, "cannot compare the declared resources yet");
                let is_starting = state.borrow().is_pending;
                return if is_starting {
                    UNAVAILABLE_INTERVAL
                } else {
                    CHECK_INTERVAL_MIN
                };
            }
            Err(failure) => (vec![findings::unreadable(&failure)], RETRY_INTERVAL),
        };
        state.send_replace(DeclaredResources {
            is_pending: false,
            findings,
        });
        pause
    }

    async fn read(&self) -> Result<Target, RequestFailed> {
        let scope = Scope::new(&self.file.account, &self.file.region);
        Target::read(&self.clients.reader, &self.file.resources, Some(scope)).await
    }

    /// Creates what is due. Returns the findings, and the time that it took to read the resources.
    async fn check(&mut self) -> Result<(Vec<Finding>, Duration), RequestFailed> {
        let (started, is_first) = (Instant::now(), self.attempted.is_none());
        let target = self.read().await?;
        let (mut changes, pairings) = (target.changes(), target.short_lived_pairings());
        let duration = started.elapsed();
        let due = Vec::from_iter(changes.iter().filter(|it| self.is_due(it)).cloned());
        if !due.is_empty() {
            self.create(target.through(&self.clients.writer), &due, &pairings)
                .await?;
            changes = self.read().await?.changes();
        }
        if !due.is_empty() || self.attempted.is_none() {
            self.attempted = Some(Instant::now());
        }
        let missing = changes.iter().filter(|it| it.action != Action::Update);
        self.failures = missing
            .filter_map(|it| self.failures.remove_entry(&key(it)))
            .collect();
        Ok((
            findings::all(&self.file, &changes, &self.failures, &pairings, is_first),
            duration,
        ))
    }

    fn is_due(&self, change: &Change) -> bool {
        let is_due = match (self.attempted, self.failures.get(&key(change))) {
            (None, _) => true,
            (Some(_), None) => false,
            (Some(at), Some(_)) => at.elapsed() >= RETRY_INTERVAL,
        };
        is_due && change.action != Action::Update
    }

    async fn create(
        &mut self,
        mut target: Target,
        changes: &[Change],
        pairings: &[Pairing],
    ) -> Result<(), RequestFailed> {
        let mut created = 0;
        for change in changes {
            let pairing = pairings
                .iter()
                .find(|it| change.kind == Kind::Queue && it.queue == change.name);
            let refusal = Box::pin(target.check_references(change)).await.err();
            if let Some(message) = refusal.or_else(|| Some(pairing?.problem.clone())) {
                self.record_failure(change, message);
                continue;
            }
            let Err(failure) = Box::pin(target.make(change)).await else {
                self.failures.remove(&key(change));
                match change.action {
                    Action::Confirm => tracing::info!(
                        name = change.name,
                        "sent the confirmation request of a declared subscription again"
                    ),
                    _ => created += 1,
                }
                continue;
            };
            // If reading still works, the problem is specific to this resource and must not keep the
            // node from becoming ready.
            if failure.error.is_transient() {
                self.read().await?;
                target = target.through(&self.clients.writer.retrying_for(Duration::ZERO));
            }
            self.record_failure(change, failure.error.to_string());
        }
        if created > 0 {
            tracing::info!(count = created, "created declared resources");
        }
        Ok(())
    }

    fn record_failure(&mut self, change: &Change, message: String) {
        if !self.failures.contains_key(&key(change)) {
            tracing::warn!(kind = %change.kind, name = change.name, error = message, "cannot create a declared resource");
        }
        self.failures.insert(key(change), message);
    }
}

fn key(change: &Change) -> (Kind, String) {
    (change.kind, change.name.clone())
}
