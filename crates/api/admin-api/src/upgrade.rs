//! `POST /upgrade`: an update of the cluster is finished.

use clap::Subcommand;
use serde::{Deserialize, Serialize};

/// What `POST /upgrade` is asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Subcommand, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "step")]
pub enum UpgradeStep {
    /// Switch on what is new, now that every node has the new version. The older one cannot come back then.
    Finish,
}

/// The answer of `POST /upgrade`, once the end of the update is decided.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Upgraded {
    pub feature_level: u32,
}
