//! Reads the data directories of stopped nodes for `squorum backup salvage`.

mod copy;
mod coverage;

use std::collections::BTreeMap;

use anyhow::{Context, bail};
use bytes::Bytes;
use squorum_management::backup::salvage::{SalvageOptions, salvage};
use squorum_repository::commands::{SalvageRequest, Salvaged, SalvagedGroup};
use squorum_repository::{Capture, ChunkPage, LocalSource, Progress, RepositoryError, Source};
use squorum_store::StateStore;
use squorum_types::GroupId;
use tempfile::TempDir;

use self::copy::PrivateCopy;
use self::coverage::{has_every_write, missing_shards};

pub(crate) fn read_survivors(
    request: &SalvageRequest,
    progress: &dyn Progress,
) -> Result<Salvaged, String> {
    read(request, progress).map_err(|error| format!("{error:#}"))
}

fn read(request: &SalvageRequest, progress: &dyn Progress) -> anyhow::Result<Salvaged> {
    let parent = request.scratch.display();
    let scratch = copy::private_directory(&request.scratch)
        .with_context(|| format!("cannot create a temporary directory in {parent}"))?;
    let (mut nodes, mut survivors, mut locks) = (BTreeMap::new(), Vec::new(), Vec::new());
    let (mut skipped_logs, mut ids) = (BTreeMap::new(), Vec::new());
    let mut options = SalvageOptions {
        quarantined: Vec::new(),
        skips_damaged_shards: request.skips_damaged_shards,
    };
    for (index, directory) in request.directories.iter().enumerate() {
        let path = scratch.path().join(index.to_string());
        let copy = PrivateCopy::open(directory, &path, request.skips_damaged_logs)?;
        skipped_logs.extend(
            copy.lacks_log
                .then(|| (copy.node, copy.survivor.name.clone())),
        );
        if let Some(other) = nodes.insert(copy.node, directory) {
            bail!(
                "{} and {} belong to the same node",
                other.display(),
                directory.display()
            );
        }
        ids.push(copy.node);
        survivors.push(copy.survivor);
        options.quarantined.extend(copy.quarantined);
        locks.push(copy.lock);
    }
    let salvaged = salvage(&survivors, &options, |group, groups| match group {
        0 => progress.start(groups.into()),
        _ => progress.advance(1),
    });
    for survivor in &survivors {
        survivor.log.clone().close()?;
    }
    let salvaged = salvaged?;

    let groups = (0..).map(GroupId).zip(&salvaged.groups);
    let is_intact = |index: usize| Some(ids[index]).filter(|it| !skipped_logs.contains_key(it));
    let has_every_write = has_every_write(&salvaged, is_intact);
    let groups = groups.filter_map(|(id, group)| {
        Some(SalvagedGroup {
            name: id.to_string(),
            directory: survivors[group.survivor?].name.clone(),
            term: group.position.term,
            index: group.position.index,
        })
    });
    let capture = Capture {
        taken_at: salvaged.last_write_at,
        is_salvaged: true,
        messages: salvaged.messages,
        positions: salvaged.groups.iter().map(|group| group.position).collect(),
    };
    let stores = salvaged.groups.iter().map(|group| group.store.clone());
    Ok(Salvaged {
        groups: groups.collect(),
        members: salvaged.membership.active().count(),
        missing_shards: missing_shards(&salvaged),
        has_every_write,
        skipped_logs: skipped_logs.into_values().collect(),
        source: Box::new(Survivors {
            source: LocalSource::new(capture, stores.collect()),
            _locks: locks,
            _scratch: scratch,
        }),
        effects: salvaged.effects,
    })
}

/// Keeps the private copies for as long as they are being read. The fields are dropped in order, so
/// the stores are closed before their files are deleted.
struct Survivors {
    source: LocalSource<StateStore>,
    _locks: Vec<Option<std::fs::File>>,
    _scratch: TempDir,
}

impl Source for Survivors {
    fn capture(&mut self) -> Result<Capture, RepositoryError> {
        self.source.capture()
    }

    fn list(&mut self, group: GroupId, start: &Bytes) -> Result<ChunkPage, RepositoryError> {
        self.source.list(group, start)
    }

    fn read(&mut self, group: GroupId, start: &Bytes) -> Result<Bytes, RepositoryError> {
        self.source.read(group, start)
    }
}
