//! Types for `POST /nodes`, which changes the cluster's membership, and for
//! `POST /nodes/prepare-stop`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use squorum_types::NodeId;

/// The body of `POST /nodes`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", tag = "change")]
pub enum NodeChange {
    /// Adds a node that is waiting to join.
    Add {
        /// The name or ID of the joining node.
        node: String,
    },
    /// Replaces a lost member with a node that is waiting to join.
    Replace {
        /// The name or ID of the lost member.
        lost: String,
        /// The name or ID of the joining node. Required only if several nodes are waiting to join.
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
    /// Makes a member that is being decommissioned join again.
    CancelDrain {
        /// The name or ID of the member.
        node: String,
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

/// The body of `POST /nodes/prepare-stop`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PrepareStop {
    /// The name or ID of the member. Defaults to the responding node.
    #[serde(default)]
    pub node: Option<String>,
    /// The action to take. Defaults to `permit`.
    #[serde(default)]
    pub action: StopAction,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum StopAction {
    /// Checks whether the member may stop, and grants it a stop permit unless it has to wait.
    #[default]
    Permit,
    /// Checks whether the member may stop, and records nothing.
    Check,
    /// Ends the member's stop permit.
    Cancel,
}

/// The response to `POST /nodes/prepare-stop`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StopPrepared {
    /// The ID of the member.
    pub node: String,
    /// Whether the member may stop.
    pub outcome: StopOutcome,
    /// Whether this request granted a stop permit. That needs a majority.
    pub has_permit: bool,
    /// The Raft group that the outcome is about, unless it is `safe` or `canceled`.
    pub group: Option<String>,
    /// The ID of the member to wait for, if the outcome is `wait`.
    pub waiting_for: Option<String>,
    /// An explanation for the operator, in complete sentences.
    pub message: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum StopOutcome {
    /// Every Raft group of the member keeps a working majority without it.
    Safe,
    /// A group needs the member at the moment.
    Wait,
    /// A group has fewer than three voters, so the stop interrupts it. Waiting does not help.
    TooFewVoters,
    /// A group has already lost its majority, and no other group needs the member.
    NoMajority,
    /// The member holds no stop permit anymore.
    Canceled,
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
