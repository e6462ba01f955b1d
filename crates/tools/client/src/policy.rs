//! Validates an access policy before a command stores it.
//!
//! Like AWS, a node does not say what is wrong with a queue's policy, and it stores some invalid
//! policies while authentication is disabled.

use squorum_policy::{Policy, PolicyKind};
use squorum_types::parse_cost;

use crate::reference::Kind;

/// Returns the cause if `text` is not a valid policy. An empty text removes a policy, so it is valid.
pub fn check(text: &str, kind: Kind) -> Result<(), String> {
    if text.is_empty() {
        return Ok(());
    }
    parse_cost::check(text.as_bytes(), parse_cost::SETTINGS_BYTES_MAX)
        .map_err(|error| error.to_string())?;
    Policy::check(text, PolicyKind::Resource)
        .map_err(|cause| format!("the {kind}'s policy is invalid: {cause}"))
}
