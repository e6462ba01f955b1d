//! `squorum backup restore`.

use std::time::{Duration, Instant};

use bytes::Bytes;
use clap::Args;
use serde::{Deserialize, Serialize};
use squorum_admin_api::backup::CHUNK_CONTENT_TYPE;
use squorum_admin_api::queues::QueueList;
use squorum_admin_api::restore::{
    BackupDescription, GroupProgress, RestoreFinished, RestoreNumber, RestoreStatus, RestoreStep,
    RestoredAccessKey, WrappedMasterKey,
};
use squorum_admin_api::topics::TopicList;
use squorum_backup::{Manifest, Outline, manifest};
use squorum_client::admin::AdminClient;
use squorum_client::confirm::ConfirmArguments;
use squorum_client::connection::ConnectionArguments;
use squorum_client::output::complain;
use squorum_client::{RequestError, table};
use squorum_types::GroupId;

use super::catalog::{Catalog, ClusterPrefix};
use super::cluster::{Cluster, TIMEOUT};
use super::interrupt::Interrupt;
use super::progress::Bar;
use super::s3::S3Arguments;
use super::summary::{Summary, count};
use super::{Failure, Report, existing_backups};
use crate::{BackupId, Destination, Location, Progress, Repository, RepositoryError};

/// Maximum number of steps to remove a shard's old rows. Each one removes thousands of rows.
const PREPARE_STEPS_MAX: usize = 1_000_000;
const READY_TIMEOUT: Duration = Duration::from_secs(15);
const READY_INTERVAL: Duration = Duration::from_millis(50);

#[derive(Debug, Args)]
pub(super) struct RestoreArguments {
    /// A directory, or s3://BUCKET/PREFIX
    source: Location,

    /// The backup to restore [default: the one that is being restored, or else the newest one of the only other cluster in the source]
    #[arg(long, value_name = "ID")]
    id: Option<BackupId>,

    /// Restore the newest backup of the cluster whose ID starts with this value
    #[arg(long, value_name = "ID", conflicts_with = "id")]
    cluster: Option<ClusterPrefix>,

    /// Allow a backup without access keys to turn off authentication in the cluster
    #[arg(long)]
    disable_authentication: bool,

    #[command(flatten)]
    confirm: ConfirmArguments,

    #[command(flatten)]
    connection: ConnectionArguments,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct RestoreReport {
    backup: Summary,
    is_resumed: bool,
    duration_ms: u64,
    access_keys: Vec<RestoredAccessKey>,
}

impl Report for RestoreReport {
    fn text(&self) -> String {
        let Summary { id, taken_at, .. } = &self.backup;
        let text = format!(
            "Restored backup {id} in {:.1} s.\nIt was taken at {taken_at} and contains {}.\n{}",
            self.duration_ms as f64 / 1000.0,
            self.backup.contents(),
            self.backup.damage_warning()
        );
        if self.access_keys.is_empty() {
            return text + "The backup has no access keys, so authentication is disabled.";
        }
        let mut keys = table::plain(&["ACCESS KEY", "ACCOUNT", "USER"]);
        for key in &self.access_keys {
            keys.add_row([
                &key.id,
                &key.account,
                key.user.as_deref().unwrap_or("(root)"),
            ]);
        }
        text + "\nThese access keys exist again. Delete any that were revoked after the backup.\n\n"
            + &table::text(&keys)
    }
}

pub(super) fn run(
    arguments: &RestoreArguments,
    s3: &S3Arguments,
) -> Result<RestoreReport, Failure> {
    let (repository, started_at) = (s3.open(&arguments.source)?, Instant::now());
    let ids = existing_backups(&repository, arguments.id.as_ref())?;
    let bar = Bar::of_bytes("Restoring");
    let cluster = Cluster::new(
        arguments
            .connection
            .admin()
            .map_err(RepositoryError::other)?,
        &bar,
    );
    let status: RestoreStatus = cluster.get("/restore")?;
    let id = choose(&repository, ids, arguments, &status)?;
    let manifest = repository.manifest(&id)?;
    let outline = crate::read_outline(&repository, &id, &manifest).map_err(unchanged)?;

    let is_same = status.backup == Some(id.to_string());
    let is_resumed = is_same && status.is_in_progress;
    let loses_authentication = status.is_authentication_enabled && !outline.has_authentication;
    if loses_authentication && !arguments.disable_authentication && !is_same {
        return Err(format!(
            "backup {id} was taken without authentication, so restoring it would open this cluster \
             to anyone who can reach it. To do so, add --disable-authentication, and run `squorum \
             secure` afterwards"
        )
        .into());
    }
    let loss = || loss(cluster.admin, &status, is_same);
    arguments.confirm.ask(&arguments.connection, "yes", loss)?;
    let interrupt = Interrupt::listen("this run has not changed the cluster")?;
    // The first attempt has checked the chunks, and those that it has loaded are no longer needed.
    if !is_resumed {
        check_chunks(&repository, &manifest).map_err(unchanged)?;
    }
    let backup = describe(&id, &manifest, &outline);
    let interrupt = interrupt.defer()?;
    let begun = cluster.post("/restore", &RestoreStep::Begin { backup });
    let RestoreNumber { restore } =
        begun.map_err(|error| match is_same && !status.is_in_progress {
            true => format!("backup {id} has already been restored into this cluster"),
            false => error.to_string(),
        })?;
    let target = Target {
        cluster,
        restore,
        interrupt,
    };
    let loaded = crate::load(&repository, &manifest, &target, &bar);
    let finished = loaded.and_then(|()| target.finish(&manifest)).map_err(|error| {
        format!(
            "{error}\nThe cluster rejects clients until a restore has finished. Run the command again \
             to resume, or choose another backup with --id."
        )
    })?;
    wait_until_ready(
        arguments
            .connection
            .admin()
            .map_err(RepositoryError::other)?,
    );
    Ok(RestoreReport {
        backup: Summary::new(&id, &manifest),
        is_resumed,
        duration_ms: started_at.elapsed().as_millis() as u64,
        access_keys: finished.access_keys,
    })
}

/// Describes what a restore would replace. A restore that has begun has already given that up.
fn loss(
    admin: &AdminClient,
    status: &RestoreStatus,
    is_same: bool,
) -> Result<Option<String>, RequestError> {
    if status.is_in_progress || is_same {
        return Ok(None);
    }
    let queues = admin.get::<QueueList>("/queues?limit=1", TIMEOUT);
    let (queues, topics) =
        match queues.and_then(|it| Ok((it, admin.get::<TopicList>("/topics", TIMEOUT)?))) {
            Err(error) if error.is_denied() => {
                return Ok(Some(
                    "replace all queues, topics, users and access keys".to_owned(),
                ));
            }
            lists => lists?,
        };
    let more = topics.next.map_or("", |_| " or more");
    let (queues, topics) = (queues.queue_count as u64, topics.topics.len() as u64);
    Ok(
        (queues + topics > 0 || status.is_authentication_enabled).then(|| {
            let (queues, topics) = (count(queues, "queue"), count(topics, "topic"));
            format!("replace {queues}, {topics}{more} and all users and access keys")
        }),
    )
}

fn choose(
    repository: &Repository,
    ids: Vec<BackupId>,
    arguments: &RestoreArguments,
    status: &RestoreStatus,
) -> Result<BackupId, Failure> {
    if let Some(id) = &arguments.id {
        return Ok(id.clone());
    }
    let cluster = arguments.cluster.as_ref();
    let is_unfinished =
        |id: &&BackupId| status.is_in_progress && status.backup == Some(id.to_string());
    if let Some(id) = ids.iter().find(is_unfinished) {
        let cluster_id = hex::encode(repository.manifest(id)?.cluster_id);
        if cluster.is_none_or(|cluster| cluster.matches(&cluster_id)) {
            return Ok(id.clone());
        }
    }
    Catalog::read(repository, ids, cluster)?.choose_to_restore(&status.cluster_id)
}

fn check_chunks(repository: &Repository, manifest: &Manifest) -> Result<(), RepositoryError> {
    let bar = Bar::of_bytes("Checking");
    bar.start(manifest::bytes(manifest));
    repository.check_chunks(manifest, |bytes| bar.advance(bytes))
}

fn unchanged(error: RepositoryError) -> String {
    format!(
        "{error}\nThe cluster has not been changed. Fix the problem, or choose another backup with \
         --id."
    )
}

fn describe(id: &BackupId, manifest: &Manifest, outline: &Outline) -> BackupDescription {
    let metadata = manifest::chunks(manifest).filter(|(group, _)| *group == GroupId::META);
    let wrapped_keys = outline.keys.wrapped.iter().map(|key| WrappedMasterKey {
        id: key.id.clone(),
        ciphertext: hex::encode(&key.encrypted),
    });
    BackupDescription {
        id: id.to_string(),
        feature_level: manifest.feature_level,
        shards: outline.cluster.shard_count,
        added_shards: (outline.needs_placement()).then_some(outline.cluster.added_shard_count),
        bytes: manifest::bytes(manifest),
        metadata_bytes: metadata.map(|(_, chunk)| chunk.bytes).sum(),
        master_keys: outline.keys.names.iter().cloned().collect(),
        wrapped_keys: wrapped_keys.collect(),
        kms_cluster_id: outline.keys.kms_cluster_id.to_string(),
        has_access_keys: outline.has_authentication,
    }
}

/// Gives the node time to load the restored keys, so that the next command does not fail. A node that
/// needs authentication does not become ready on a backup without access keys, and says so.
fn wait_until_ready(admin: &AdminClient) {
    let deadline = Instant::now() + READY_TIMEOUT;
    while Instant::now() < deadline {
        match admin.get_raw("/health/ready", READY_TIMEOUT) {
            Ok(it) if it.status == 200 => return,
            Ok(it) if it.text().contains("`squorum secure`") => {
                return complain(format!("squorum: warning: {}", it.text().trim()));
            }
            _ => std::thread::sleep(READY_INTERVAL),
        }
    }
}

struct Target<'a> {
    cluster: Cluster<'a>,
    restore: u32,
    interrupt: Interrupt,
}

impl Target<'_> {
    fn finish(&self, manifest: &Manifest) -> Result<RestoreFinished, RepositoryError> {
        let restore = self.restore;
        for (group, shard) in (0..).zip(&manifest.groups).skip(1) {
            let step = RestoreStep::FinishShard {
                restore,
                group,
                chunks: shard.chunks.len() as u64,
                clock_ms: shard.position.unwrap_or_default().clock_ms,
            };
            self.cluster.post::<RestoreNumber>("/restore", &step)?;
        }
        let chunks = manifest.groups[0].chunks.len() as u64;
        self.cluster
            .post("/restore", &RestoreStep::Finish { restore, chunks })
    }
}

impl Destination for Target<'_> {
    fn prepare(&self, GroupId(group): GroupId) -> Result<u64, RepositoryError> {
        let restore = self.restore;
        for _ in 0..PREPARE_STEPS_MAX {
            let progress: GroupProgress = self
                .cluster
                .post("/restore", &RestoreStep::Prepare { restore, group })?;
            if progress.is_prepared {
                return Ok(progress.chunks);
            }
        }
        Err(RepositoryError::other(
            "the cluster did not finish removing its old rows",
        ))
    }

    fn load(&self, group: GroupId, index: u64, chunk: Bytes) -> Result<(), RepositoryError> {
        self.interrupt.check()?;
        let path = format!(
            "/restore/chunk?restore={}&group={}&index={index}",
            self.restore, group.0
        );
        let send = || {
            self.cluster
                .admin
                .post_bytes(&path, CHUNK_CONTENT_TYPE, chunk.clone(), TIMEOUT)
        };
        match self.cluster.retry::<GroupProgress>(send)?.chunks > index {
            true => Ok(()),
            false => Err(RepositoryError::other(format!(
                "{group} did not accept chunk {index}"
            ))),
        }
    }
}
