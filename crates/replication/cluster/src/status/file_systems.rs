//! Reports the members whose data directories are on unsupported file systems.

use std::collections::BTreeMap;

use super::build::StatusInput;
use super::names::short_list;
use super::{Finding, FindingKind};
use crate::file_system::{FileSystemDrawback, FileSystemType};

/// Returns one finding for each unsupported type of file system.
pub(super) fn findings(input: &StatusInput<'_>) -> impl Iterator<Item = Finding> {
    let mut nodes = BTreeMap::<_, Vec<_>>::new();
    for member in input.members {
        if let Some(file_system) = member.report.as_ref().and_then(|it| it.file_system) {
            nodes
                .entry(file_system)
                .or_default()
                .push(input.names.label(member.node));
        }
    }
    nodes
        .into_iter()
        .filter_map(|(file_system, nodes)| finding(file_system, nodes))
}

fn finding(file_system: FileSystemType, nodes: Vec<String>) -> Option<Finding> {
    let (name, drawback) = file_system.unsupported()?;
    let what = match &nodes[..] {
        [node] => format!("the data directory of node {node} is on {name}"),
        _ => format!(
            "the data directories of nodes {} are on {name}",
            short_list(nodes)
        ),
    };
    let finding = Finding::new(
        FindingKind::FileSystemUnsupported,
        what,
        format!("This file system is not supported in production: {drawback}."),
        "Stop one node at a time, move its data directory to ext4 or XFS, and start it again.",
    );
    Some(finding.escalate_if(drawback == FileSystemDrawback::Volatile))
}
