//! Types for `POST /nodes`, which changes the cluster's membership.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use squorum_types::NodeId;

/// The body of `POST /nodes`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", tag = "change")]
pub enum NodeChange {
    /// Adds a node that is waiting to join.
    Add {
        /// The ID of the joining node.
        node: String,
    },
    /// Replaces a lost member with a node that is waiting to join.
    Replace {
        /// The name or ID of the lost member.
        lost: String,
        /// The ID of the joining node. Required only if several nodes are waiting to join.
        with: Option<String>,
    },
    /// Decommissions a running member.
    Drain {
        /// The name or ID of the member.
        node: String,
        /// Allows the change even if fewer members remain than the replication factor.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        allow_fewer_replicas: bool,
    },
    /// Removes a lost member without replacing it.
    Remove {
        /// The name or ID of the lost member.
        node: String,
        /// Allows the change even if fewer members remain than the replication factor.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        allow_fewer_replicas: bool,
    },
}

/// The response to `POST /nodes`, which is sent once the change has been committed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct NodeChanged {
    /// The ID of the node that is joining or leaving.
    pub node: String,
    /// A warning that is included if too few members remain for the cluster to tolerate a failure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
}

/// Parses a node ID, which is written as exactly 16 hexadecimal digits.
pub fn parse_node_id(text: &str) -> Result<NodeId, String> {
    let is_id = text.len() == 16 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    let id = is_id.then(|| u64::from_str_radix(text, 16).ok());
    id.flatten().map(NodeId).ok_or_else(|| {
        "a node ID must be 16 hexadecimal digits; run `squorum status` to list the IDs".to_owned()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_ids_in_display_format_are_accepted() {
        let id = NodeId(0xab);
        assert_eq!(parse_node_id(&id.to_string()), Ok(id));
        for invalid in ["", "ab", "00000000000000zz", "+0000000000000ab"] {
            assert!(parse_node_id(invalid).is_err(), "{invalid}");
        }
    }
}
