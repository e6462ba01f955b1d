//! `squorum backup create`.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::thread::JoinHandle;
use std::time::Instant;

use bytes::Bytes;
use clap::Args;
use indicatif::HumanBytes;
use serde::{Deserialize, Serialize};
use squorum_admin_api::backup::{BackupBegun, BackupEnded, BackupStep, ChunkList};
use squorum_backup::{ChunkReference, Position};
use squorum_client::RequestError;
use squorum_client::connection::ConnectionArguments;
use squorum_client::transport::percent_encode;
use squorum_shares::PacedJob;
use squorum_types::{GroupId, Timestamp};

use super::cluster::{Cluster, TIMEOUT};
use super::interrupt::{Interrupt, NO_BACKUP};
use super::keep_alive::KeepAlive;
use super::progress::Bar;
use super::s3::S3Arguments;
use super::summary::{Summary, count};
use super::{Failure, Report, target};
use crate::{
    Capture, ChunkPage, CreateOptions, Created, Location, Progress, RepositoryError, Source,
};

#[derive(Debug, Args)]
pub(super) struct CreateArguments {
    /// A directory, or s3://BUCKET/PREFIX
    target: Location,

    /// Allow a target that contains no backups, although the cluster has been backed up before or was restored from a backup
    #[arg(long)]
    new_target: bool,

    /// Fail if the target contains no backups, even if this is the cluster's first backup
    #[arg(long, conflicts_with = "new_target")]
    existing: bool,

    /// Write all data, instead of reading and reusing the chunks that the target already has
    #[arg(long)]
    full: bool,

    /// Maximum rate at which the cluster's data is read, or 0 for no limit. The nodes also slow a backup down if it delays client requests
    #[arg(long, value_name = "MIB", default_value_t = 0)]
    max_mib_per_second: u32,

    /// Maximum time for which writes may be paused. Raise it if the disks are slow
    #[arg(long, value_name = "MS", default_value_t = 1000, value_parser = clap::value_parser!(u64).range(10..=3000))]
    max_pause_ms: u64,

    #[command(flatten)]
    connection: ConnectionArguments,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct CreateReport {
    backup: Summary,
    written_bytes: u64,
    replaced_chunks: u64,
    paused_ms: u64,
    duration_ms: u64,
    /// Explains why the cluster's backup age was not updated.
    warning: Option<String>,
}

impl Report for CreateReport {
    fn text(&self) -> String {
        let warning = self
            .warning
            .as_ref()
            .map(|warning| format!("Warning: {warning}."));
        let replaced = match self.replaced_chunks {
            0 => String::new(),
            chunks => format!(
                "Replaced {} in the target. Check the older backups with `squorum backup verify \
                 --all`.\n",
                count(chunks, "damaged or unreadable chunk")
            ),
        };
        format!(
            "Created backup {} with {}.\nWrote {} in {:.1} s. Writes were paused for at most {} ms.\n{replaced}{}\n{}{}",
            self.backup.id,
            self.backup.contents(),
            HumanBytes(self.written_bytes),
            self.duration_ms as f64 / 1000.0,
            self.paused_ms,
            self.backup.encryption_advice(),
            self.backup.damage_warning(),
            warning.unwrap_or_default(),
        )
    }
}

pub(super) fn run(arguments: &CreateArguments, s3: &S3Arguments) -> Result<CreateReport, Failure> {
    let started_at = Instant::now();
    let bar = Bar::of_items("Backing up", "messages");
    let rate = u64::from(arguments.max_mib_per_second) << 20;
    let mut source = LiveSource {
        cluster: Cluster::new(
            arguments
                .connection
                .admin()
                .map_err(RepositoryError::other)?,
            &bar,
        ),
        max_pause_ms: arguments.max_pause_ms,
        limit: (rate > 0).then(|| PacedJob::fixed(rate)),
        begun: None,
        keep_alives: Vec::new(),
        next_page: None,
    };
    let created = write(arguments, s3, &mut source, &bar);
    let created = created.inspect_err(|_| source.abandon())?;
    let warning = source.complete().err();
    let warning = warning
        .map(|error| format!("the metric squorum_backup_age_seconds was not updated: {error}"));
    Ok(CreateReport {
        backup: Summary::new(&created.id, &created.manifest),
        written_bytes: created.written_bytes,
        replaced_chunks: created.replaced_chunks,
        paused_ms: source.begun()?.paused_ms,
        duration_ms: started_at.elapsed().as_millis() as u64,
        warning,
    })
}

fn write(
    arguments: &CreateArguments,
    s3: &S3Arguments,
    source: &mut dyn Source,
    progress: &dyn Progress,
) -> Result<Created, Failure> {
    let location = &arguments.target;
    // The target is listed in any case, so that wrong settings are not reported as a failure to lock.
    let is_unexpected = target::is_new(location, s3)? && !arguments.new_target;
    if is_unexpected && arguments.existing {
        let remedy = "omit --existing to create the first backup";
        return Err(target::refusal(location, remedy));
    }
    let interrupt = Interrupt::listen(NO_BACKUP)?.defer()?;
    let mut source = interrupt.guard(source);
    let mut options = CreateOptions {
        is_full: arguments.full,
        capture: None,
    };
    if is_unexpected {
        options.capture = Some(source.capture()?);
        if crate::has_earlier_backup(&mut source)? {
            let remedy = "add --new-target, which is required because the cluster already has a \
                          backup elsewhere";
            return Err(target::refusal(location, remedy));
        }
        target::warn_of_new(location);
    }
    let repository = s3.create(location)?;
    Ok(crate::create(&repository, &mut source, options, progress)?)
}

/// A key that follows all rows. Reading from it renews a snapshot, and returns an empty chunk.
const END_KEY: &[u8] = &[u8::MAX];

/// Reads a running cluster through the admin API.
struct LiveSource<'a> {
    cluster: Cluster<'a>,
    max_pause_ms: u64,
    limit: Option<PacedJob>,
    begun: Option<BackupBegun>,
    keep_alives: Vec<KeepAlive>,
    /// The path of the page that a node lists while the previous page is being copied.
    next_page: Option<(String, JoinHandle<Result<ChunkList, RequestError>>)>,
}

impl LiveSource<'_> {
    fn begun(&self) -> Result<&BackupBegun, RepositoryError> {
        self.begun
            .as_ref()
            .ok_or_else(|| RepositoryError::other("the backup has not begun"))
    }

    fn path(&self, route: &str, group: GroupId, start: &[u8]) -> Result<String, RepositoryError> {
        let begun = self.begun()?;
        let node = percent_encode(&begun.groups[group.0 as usize].node);
        let (snapshot, start) = (percent_encode(&begun.snapshot), hex::encode(start));
        Ok(format!(
            "{route}?snapshot={snapshot}&node={node}&group={}&start={start}",
            group.0
        ))
    }

    /// Starts to renew the snapshot on each node that holds a part of it.
    fn keep_alive(&self) -> Result<Vec<KeepAlive>, RepositoryError> {
        let nodes = self.begun()?.groups.iter().map(|group| &group.node);
        let group_of_each_node = BTreeMap::from_iter(nodes.zip((0..).map(GroupId)));
        let start = |group| {
            let path = self.path("/backup/chunk", group, END_KEY)?;
            KeepAlive::start(self.cluster.admin.clone(), path).map_err(RepositoryError::other)
        };
        group_of_each_node.into_values().map(start).collect()
    }

    /// Returns a page of chunks, and requests the next one.
    fn page(&mut self, group: GroupId, start: &[u8]) -> Result<ChunkList, RepositoryError> {
        let (admin, path) = (
            self.cluster.admin,
            self.path("/backup/chunks", group, start)?,
        );
        let early = Cell::new(self.next_page.take().filter(|(it, _)| *it == path));
        let page: ChunkList = self.cluster.retry(|| {
            let early = early.take().and_then(|(_, thread)| thread.join().ok());
            early.unwrap_or_else(|| admin.get(&path, TIMEOUT))
        })?;
        let bytes = page.chunks.iter().map(|chunk| chunk.bytes).sum();
        std::thread::sleep(self.limit.as_ref().map_or_default(|it| it.charge(bytes)));
        if let Some(Ok(next)) = page.next.as_ref().map(hex::decode) {
            let (admin, path) = (admin.clone(), self.path("/backup/chunks", group, &next)?);
            let requested = path.clone();
            let thread = std::thread::spawn(move || admin.get(&requested, TIMEOUT));
            self.next_page = Some((path, thread));
        }
        Ok(page)
    }

    fn complete(&self) -> Result<BackupEnded, RepositoryError> {
        let begun = self.begun()?;
        let (snapshot, taken_at_ms) = (begun.snapshot.clone(), Some(begun.taken_at_ms));
        self.cluster.post(
            "/backup",
            &BackupStep::End {
                snapshot,
                taken_at_ms,
            },
        )
    }

    /// Makes one attempt to release the snapshot. If it fails, the snapshot expires.
    fn abandon(&self) {
        if let Some(begun) = &self.begun {
            let (snapshot, taken_at_ms) = (begun.snapshot.clone(), None);
            let end = BackupStep::End {
                snapshot,
                taken_at_ms,
            };
            let _ = self
                .cluster
                .admin
                .post::<BackupEnded>("/backup", &end, TIMEOUT);
        }
    }
}

impl Source for LiveSource<'_> {
    fn capture(&mut self) -> Result<Capture, RepositoryError> {
        self.abandon();
        let max_pause_ms = self.max_pause_ms;
        let begun = self
            .cluster
            .post("/backup", &BackupStep::Begin { max_pause_ms })?;
        self.begun = Some(begun);
        self.keep_alives = self.keep_alive()?;
        let begun = self.begun()?;
        let positions = begun.groups.iter().map(|group| Position {
            term: group.term,
            index: group.index,
            clock_ms: group.clock_ms,
        });
        Ok(Capture {
            taken_at: Timestamp(begun.taken_at_ms),
            is_salvaged: false,
            messages: begun.messages,
            positions: positions.collect(),
        })
    }

    fn list(&mut self, group: GroupId, start: &Bytes) -> Result<ChunkPage, RepositoryError> {
        let page = self.page(group, start)?;
        let decode = |text: &String| {
            hex::decode(text)
                .map(Bytes::from)
                .map_err(RepositoryError::other)
        };
        let chunks = page.chunks.iter().map(|chunk| {
            let reference = ChunkReference {
                digest: decode(&chunk.digest)?,
                bytes: chunk.bytes,
                table: chunk.table,
                messages: chunk.messages,
                stubs: chunk.stubs,
            };
            Ok((decode(&chunk.start)?, reference))
        });
        Ok(ChunkPage {
            chunks: chunks.collect::<Result<_, RepositoryError>>()?,
            next: page.next.as_ref().map(decode).transpose()?,
            is_outdated: page.is_outdated,
        })
    }

    fn read(&mut self, group: GroupId, start: &Bytes) -> Result<Bytes, RepositoryError> {
        let (admin, path) = (
            self.cluster.admin,
            self.path("/backup/chunk", group, start)?,
        );
        self.cluster
            .retry(|| admin.successful(admin.get_raw(&path, TIMEOUT)?))
    }
}
