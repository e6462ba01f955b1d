//! What the commands share that look at queues and topics.

use std::time::Duration;

use clap::ValueEnum;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::client::{self, AdminArguments, AskError};

/// Longer than the node looks, or waits for a leader.
const TIMEOUT: Duration = Duration::from_secs(15);

#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum Output {
    Table,
    Json,
}

pub(crate) fn ask<T: DeserializeOwned>(admin: &AdminArguments, path: &str) -> Result<T, AskError> {
    let answer = client::get(admin, path, TIMEOUT)?;
    if answer.status != 200 {
        let reason = String::from_utf8_lossy(&answer.body).trim().to_owned();
        return Err(AskError::Rejected(reason));
    }
    serde_json::from_slice(&answer.body).map_err(|error| AskError::Unusable(error.to_string()))
}

pub(crate) fn json(value: &impl Serialize) -> Result<String, AskError> {
    let text = serde_json::to_string(value);
    Ok(text.map_err(|error| AskError::Local(error.to_string()))? + "\n")
}
