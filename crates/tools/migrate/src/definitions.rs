//! Selects the definitions at the source and copies them to the target.

use std::collections::BTreeSet;

use squorum_client::aws::Client;
use squorum_resources::{
    ApplyError, ApplyOptions, Change, Export, ExportOptions, Resources, apply, export,
};

use crate::arguments::MigrateArguments;
use crate::error::{MigrateError, Side};

/// Reads the definitions that the arguments select, including the dead-letter queues that they need.
pub(crate) async fn read(
    source: &Client,
    arguments: &MigrateArguments,
) -> Result<Export, MigrateError> {
    let options = ExportOptions {
        topics: arguments.queues.is_empty() && !arguments.no_topics && !arguments.messages_only,
        mappings: arguments.with_mappings,
        // A copied schedule would run at both endpoints.
        schedules: false,
        skips_denied: false,
    };
    let exported = Box::pin(export(source, options)).await;
    let mut export = exported.map_err(|error| MigrateError::Read(Side::Source, error))?;
    if arguments.queues.is_empty() {
        return Ok(export);
    }
    let (queues, mut needed) = (&mut export.resources.queues, BTreeSet::new());
    for name in arguments.queues.iter().map(|it| &it.name) {
        if !queues.contains_key(name) {
            return Err(MigrateError::UnknownQueue(name.clone()));
        }
        let mut next = name.as_str();
        while let Some(queue) = queues.get(next).filter(|_| needed.insert(next.to_owned())) {
            next = queue.text("dead-letter-queue");
        }
    }
    queues.retain(|name, _| needed.contains(name));
    let unselected = needed.iter().filter(|name| !arguments.selects(name));
    export.warnings.extend(unselected.map(|name| {
        format!("the dead-letter queue {name} is not selected, so its messages stay at the source")
    }));
    Ok(export)
}

/// Makes the target match the definitions, and returns the changes.
pub(crate) async fn copy(
    target: &Client,
    resources: &Resources,
    dry_run: bool,
) -> Result<Vec<Change>, MigrateError> {
    let options = ApplyOptions {
        request_confirmations: false,
        dry_run,
        allow_shorter_retention: false,
    };
    match Box::pin(apply(target, resources, options)).await {
        Ok(report) if dry_run => check_retention(report.changes),
        Ok(report) => Ok(report.changes),
        Err(ApplyError::ShortensRetention(queues)) => Err(MigrateError::ShortensRetention(queues)),
        Err(ApplyError::Read(error)) => Err(MigrateError::Read(Side::Target, error)),
        Err(error) => Err(MigrateError::Apply(Box::new(error))),
    }
}

/// Makes a dry run fail in the same way as the real one would.
fn check_retention(changes: Vec<Change>) -> Result<Vec<Change>, MigrateError> {
    let shortened = changes.iter().filter(|it| it.shortens_retention());
    let queues = Vec::from_iter(shortened.map(|it| it.name.clone()));
    match queues.is_empty() {
        true => Ok(changes),
        false => Err(MigrateError::ShortensRetention(queues)),
    }
}
