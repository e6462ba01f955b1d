//! Types for `POST /upgrade`, which finishes a rolling upgrade.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The body of `POST /upgrade`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", tag = "step")]
pub enum UpgradeStep {
    /// Raises the cluster's feature level. Every member must be running the new version.
    Finish,
}

/// The response to `POST /upgrade`, which is sent once the new feature level has been committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Upgraded {
    /// The cluster's new feature level.
    pub feature_level: u32,
}
