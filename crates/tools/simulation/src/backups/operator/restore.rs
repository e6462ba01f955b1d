//! Restores a backup as `squorum backup restore` does. The simulated command is sometimes killed
//! and started again, and it sometimes sends a step twice.

use std::rc::Rc;
use std::sync::Arc;

use futures::future::join_all;
use squorum_backup::manifest;
use squorum_management::ManagedNode;
use squorum_management::backup::{BackupError, RestorePlan, WrappedKey};
use squorum_types::GroupId;

use super::Client;
use crate::backups::keys::{Encryption, OLD_KEY};
use crate::backups::record::Backup;
use crate::machine::CrashKind;
use crate::oracle::Rule;
use crate::world::{DiskFaultKind, Fault};

/// The reason why an attempt to restore has ended early.
enum Stop {
    Killed,
    Rejected(String),
}

impl Client {
    /// Returns once the backup has been restored, or `false` if the cluster wrongly rejects it.
    pub(crate) async fn restore(&mut self, backup: &Rc<Backup>) -> bool {
        let first = Rc::clone(&self.record().backups[0]);
        if first.id != backup.id && self.random.once_in(4) {
            // The operator starts with the wrong backup, and notices before the last step.
            let is_loaded = self.load(&first).await.is_ok();
            self.record().count("abandoned restores", is_loaded.into());
        }
        loop {
            let Err(stop) = self.try_restore(backup).await else {
                return true;
            };
            if self.is_restored(backup).await {
                return true;
            }
            self.record().count("restarted restores", 1);
            if let Stop::Rejected(reason) = stop
                && !self.resolve(backup, &reason)
            {
                self.violate(Rule::Restore, format!("the restore was rejected: {reason}"));
                return false;
            }
            self.back_off().await;
        }
    }

    /// Does what the operator would do about a rejection. Returns `false` if it is not justified.
    fn resolve(&self, backup: &Backup, reason: &str) -> bool {
        let cluster = &self.shared;
        let mut needed = backup.manifest.master_keys.iter();
        let names_key = needed.any(|name| name.starts_with(OLD_KEY) && reason.contains(name));
        if names_key && cluster.plan.encryption == Encryption::KeyFile {
            if !cluster.is_old_key_added.replace(true) {
                self.record().count("restores rejected for a key", 1);
                let (crash_kind, down_ms) = (CrashKind::Kill, 0);
                let restart = Fault::RestartAll {
                    crash_kind,
                    down_ms,
                };
                cluster.requested_faults.borrow_mut().push(restart);
            }
            return true;
        }
        // A disk may be full, and the first step of an abandoned restore may be applied late.
        reason.contains("has space for only") || reason.contains("another restore has replaced")
    }

    async fn is_restored(&mut self, backup: &Backup) -> bool {
        loop {
            match self
                .administer(async |node| node.backups.restore_state().await)
                .await
            {
                Some(Ok(state)) => return !state.is_in_progress() && state.backup == backup.id,
                _ => self.back_off().await,
            }
        }
    }

    async fn try_restore(&mut self, backup: &Rc<Backup>) -> Result<(), Stop> {
        let number = self.load(backup).await?;
        // Give the workers a chance to act on the restored shards too early.
        self.pause(400).await;
        let chunks = backup.chunks[0].len() as u64;
        let finish =
            async move |node: Arc<ManagedNode>| node.backups.finish_restore(number, chunks).await;
        self.step("finish", finish).await.map(|_| ())
    }

    /// Runs every step but the last one, and returns the number of the restore.
    async fn load(&mut self, backup: &Rc<Backup>) -> Result<u32, Stop> {
        let plan = plan(backup);
        let begin = async move |node: Arc<ManagedNode>| node.backups.begin_restore(plan).await;
        let number = self.step("begin", begin).await?;
        let loads = (0..backup.chunks.len() as u32).map(|group| {
            let mut loader = self.fork();
            async move { loader.load_group(backup, number, GroupId(group)).await }
        });
        join_all(loads).await.into_iter().try_for_each(|it| it)?;
        self.finish_shards(backup, number).await?;
        Ok(number)
    }

    async fn finish_shards(&mut self, backup: &Backup, number: u32) -> Result<(), Stop> {
        let mut saboteur = self.fork();
        let shards = (0..).map(GroupId).zip(&backup.manifest.groups).skip(1);
        let finishes = shards.map(|(group, shard)| {
            let chunks = shard.chunks.len() as u64;
            let clock_ms = shard.position.unwrap_or_default().clock_ms;
            let finish = async move |node: Arc<ManagedNode>| {
                node.backups
                    .finish_shard(number, group, chunks, clock_ms)
                    .await
            };
            let mut client = self.fork();
            async move { client.step(&format!("finish {group}"), finish).await }
        });
        let ((), results) = futures::join!(saboteur.interrupt_commit(), join_all(finishes));
        results.into_iter().try_for_each(|it| it)
    }

    /// Sometimes stops a node while entries are replicated but not committed. A new leader then
    /// assigns timestamps before it has applied those entries.
    async fn interrupt_commit(&mut self) {
        if self.random.once_in(2) {
            let (kind, for_ms) = (DiskFaultKind::Slow { sync_ms: 50 }, 1_000);
            self.inject(Fault::AllDisks { kind, for_ms });
            self.pause(60).await;
            let (node, crash_kind, down_ms) = (self.node, CrashKind::Kill, 600);
            self.inject(Fault::Restart {
                node,
                crash_kind,
                down_ms,
            });
        }
    }

    async fn load_group(
        &mut self,
        backup: &Backup,
        number: u32,
        group: GroupId,
    ) -> Result<(), Stop> {
        let loaded = loop {
            let prepare =
                async move |node: Arc<ManagedNode>| node.backups.prepare_group(number, group).await;
            let progress = self.step(&format!("prepare {group}"), prepare).await?;
            if progress.is_prepared {
                break progress.chunks;
            }
        };
        let chunks = (0..).zip(backup.chunks[group.0 as usize].clone());
        for (index, contents) in chunks.skip(loaded as usize) {
            let load = async move |node: Arc<ManagedNode>| {
                node.backups
                    .load_chunk(number, group, index, contents)
                    .await
            };
            let what = format!("load chunk {index} of {group}");
            if self.step(&what, load).await?.chunks <= index {
                return Err(Stop::Rejected(format!("{group} ignored chunk {index}")));
            }
        }
        Ok(())
    }

    /// Repeats a step until it succeeds or is rejected.
    async fn step<T: Send + 'static>(
        &mut self,
        what: &str,
        step: impl AsyncFnOnce(Arc<ManagedNode>) -> Result<T, BackupError> + Clone + Send + 'static,
    ) -> Result<T, Stop> {
        self.maybe_inject(50);
        loop {
            let (mut other, is_repeated) = (self.fork(), self.random.once_in(4));
            self.record().count("repeated steps", is_repeated.into());
            let repeat = async {
                if is_repeated {
                    other.pause(4).await;
                    other.administer(step.clone()).await;
                }
            };
            let (result, ()) = futures::join!(self.administer(step.clone()), repeat);
            let outcome = result.as_ref().map(|result| result.as_ref().map(|_| ()));
            self.event(format_args!("restore: {what}: {outcome:?}"));
            match result {
                _ if self.random.once_in(80) => return Err(Stop::Killed),
                Some(Ok(value)) => return Ok(value),
                Some(Err(error @ (BackupError::Rejected(_) | BackupError::PlaintextSecrets))) => {
                    return Err(Stop::Rejected(error.to_string()));
                }
                Some(Err(BackupError::Unavailable(_))) => self.back_off().await,
                None => {}
            }
        }
    }
}

fn plan(backup: &Backup) -> RestorePlan {
    let Backup {
        manifest, outline, ..
    } = backup;
    let wrapped_keys = outline.keys.wrapped.iter().map(|key| WrappedKey {
        id: key.id.clone(),
        ciphertext: key.encrypted.clone(),
    });
    RestorePlan {
        backup: backup.id.clone(),
        feature_level: manifest.feature_level,
        shard_count: outline.cluster.shard_count,
        added_shard_count: outline.cluster.added_shard_count,
        bytes: manifest::bytes(manifest),
        metadata_bytes: backup.chunks[0].iter().map(|it| it.len() as u64).sum(),
        master_keys: outline.keys.names.iter().cloned().collect(),
        wrapped_keys: wrapped_keys.collect(),
        kms_cluster_id: outline.keys.kms_cluster_id.to_string(),
    }
}
