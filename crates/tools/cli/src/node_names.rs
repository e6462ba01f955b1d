//! Maps node IDs to the names that are shown to the user.

use std::collections::BTreeMap;
use std::time::Duration;

use squorum_admin_api::status::ClusterStatus;
use squorum_client::admin::AdminClient;
use squorum_types::printable;

/// The timeout for looking up node names. We keep it short, because we can always fall back to
/// showing node IDs.
const TIMEOUT: Duration = Duration::from_secs(2);

/// The display name of each member, keyed by node ID.
#[derive(Debug, Default)]
pub(crate) struct NodeNames(BTreeMap<String, String>);

impl NodeNames {
    /// Collects the node names from the cluster status, skipping any name that is not unique.
    ///
    /// Duplicates are common when several nodes run on one machine, because the name defaults to
    /// the host name.
    pub(crate) fn new(status: &ClusterStatus) -> NodeNames {
        let names = status.nodes.iter().filter_map(|node| {
            let name = node.name.as_deref().filter(|name| !name.is_empty())?;
            let namesakes = status.nodes.iter().filter(|other| other.name == node.name);
            (namesakes.count() == 1).then(|| (node.id.clone(), printable::line(name).into_owned()))
        });
        NodeNames(names.collect())
    }

    /// Fetches the names from a node. If the request fails, nodes are shown by ID instead.
    pub(crate) fn fetch(admin: &AdminClient) -> NodeNames {
        let status = admin.get("/status", TIMEOUT);
        status
            .map(|status| NodeNames::new(&status))
            .unwrap_or_default()
    }

    /// Returns the node's name, or its ID if the name is unknown or ambiguous.
    pub(crate) fn get<'a>(&'a self, id: &'a str) -> &'a str {
        self.0.get(id).map_or(id, String::as_str)
    }

    /// Returns a comma-separated list of the nodes' names.
    pub(crate) fn list<'a>(&self, ids: impl IntoIterator<Item = &'a String>) -> String {
        Vec::from_iter(ids.into_iter().map(|id| self.get(id))).join(", ")
    }
}
