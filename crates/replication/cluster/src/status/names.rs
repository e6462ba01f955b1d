//! Chooses how findings refer to nodes.

use std::collections::BTreeMap;

use squorum_meta::ClusterMembership;
use squorum_types::NodeId;

use crate::ObservedMember;

/// Maximum number of items that a finding lists by name.
const LISTED_MAX: usize = 8;

/// The human-readable names of the cluster's members.
#[derive(Clone, Debug)]
pub struct NodeNames(BTreeMap<NodeId, String>);

impl NodeNames {
    /// Collects the name that each member reports, falling back to the name in `membership`.
    pub(crate) fn new(members: &[ObservedMember], membership: &ClusterMembership) -> NodeNames {
        let names = members.iter().filter_map(|member| {
            let reported = member.report.as_ref().map(|report| &report.name);
            let stored = membership.member(member.node).map(|stored| &stored.name);
            let mut names = reported.into_iter().chain(stored);
            Some((member.node, names.find(|name| !name.is_empty())?.clone()))
        });
        NodeNames(names.collect())
    }

    /// Returns the name of `node`, if known.
    pub(super) fn name(&self, node: NodeId) -> Option<&str> {
        self.0.get(&node).map(String::as_str)
    }

    /// Returns the text that identifies `node` in a finding or in a `squorum node` command.
    ///
    /// This is the node's name if the name is unambiguous, and its ID otherwise. Names default to
    /// the host name, so several nodes on one machine often share a name.
    pub fn label(&self, node: NodeId) -> String {
        let is_unique = |name: &&str| self.0.values().filter(|other| other == name).count() == 1;
        let name = self.name(node).filter(is_unique);
        let name = name.filter(|name| is_valid_argument(name));
        name.map_or_else(|| node.to_string(), str::to_owned)
    }

    /// Replaces each member ID in an error message with the member's [label](Self::label).
    pub fn replace_ids(&self, message: &str) -> String {
        self.0.keys().fold(message.to_owned(), |message, node| {
            message.replace(&node.to_string(), &self.label(*node))
        })
    }
}

/// Returns `true` if `name` can be used on a command line without quoting, and cannot be mistaken
/// for a flag or a node ID.
pub(super) fn is_valid_argument(name: &str) -> bool {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
    let looks_like_id = name.len() == 16 && name.chars().all(|c| c.is_ascii_hexdigit());
    name.chars().all(is_plain) && !name.starts_with('-') && !looks_like_id
}

/// Joins `items` with commas. A long list is cut short and ends with the number of omitted items.
pub(super) fn short_list(items: impl IntoIterator<Item = String>) -> String {
    let items = Vec::from_iter(items);
    match items.split_at_checked(LISTED_MAX) {
        Some((listed, rest)) if rest.len() > 1 => {
            format!("{} and {} more", listed.join(", "), rest.len())
        }
        _ => items.join(", "),
    }
}

/// Returns `count` followed by `noun` in the singular or the plural.
pub(super) fn counted(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}
