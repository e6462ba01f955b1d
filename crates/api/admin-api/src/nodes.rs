//! `POST /nodes`: members come, go and are replaced.

use serde::{Deserialize, Serialize};
use squorum_types::NodeId;

/// What `POST /nodes` is asked. Members go by their id or name, nodes that wait by their id.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "change")]
pub enum NodeChange {
    Add { node: String },
    Replace { lost: String, with: Option<String> },
    Drain { node: String },
    Remove { node: String },
}

/// The answer of `POST /nodes`, once the change is decided.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeChanged {
    /// The node that comes or goes.
    pub node: String,
    /// Set if the remaining members tolerate no failure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
}

/// 16 hexadecimal digits, as everything prints it.
pub fn node_id(text: &str) -> Result<NodeId, String> {
    let is_id = text.len() == 16 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    let id = is_id.then(|| u64::from_str_radix(text, 16).ok());
    let id = id.flatten().map(NodeId);
    id.ok_or_else(|| "a node's id has 16 hexadecimal digits; `squorum status` shows it".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_are_what_status_shows() {
        let id = NodeId(0xab);
        assert_eq!(node_id(&id.to_string()), Ok(id));
        for wrong in ["", "ab", "00000000000000zz", "+0000000000000ab"] {
            assert!(node_id(wrong).is_err(), "{wrong}");
        }
    }
}
