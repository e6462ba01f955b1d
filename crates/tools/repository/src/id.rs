use std::fmt;
use std::str::FromStr;

use squorum_backup::Digest;
use squorum_types::Timestamp;
use squorum_types::calendar::iso_8601_with_milliseconds;
use thiserror::Error;

const DIGEST_CHARACTERS: usize = 8;
const CHARACTERS_MAX: usize = 64;

/// The name of a backup, such as `20260131T120000123Z-1a2b3c4d`. It consists of the time and the start
/// of the manifest's digest, so IDs sort by age.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct BackupId(String);

#[derive(Debug, Error)]
#[error("must be an ID that `squorum backup list` shows")]
pub struct BackupIdError;

impl BackupId {
    pub(crate) fn new(taken_at: Timestamp, manifest: &[u8]) -> BackupId {
        let digest = Digest::of(manifest).to_string();
        BackupId(format!(
            "{}-{}",
            compact(taken_at),
            &digest[..DIGEST_CHARACTERS]
        ))
    }

    pub(crate) fn is_before(&self, time: Timestamp) -> bool {
        self.0 < compact(time)
    }
}

fn compact(time: Timestamp) -> String {
    let mut text = iso_8601_with_milliseconds(time.to_utc_or_epoch());
    text.retain(|character| character.is_ascii_alphanumeric());
    text
}

impl FromStr for BackupId {
    type Err = BackupIdError;

    fn from_str(text: &str) -> Result<BackupId, BackupIdError> {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
        match (1..=CHARACTERS_MAX).contains(&text.len()) && text.bytes().all(is_allowed) {
            true => Ok(BackupId(text.to_owned())),
            false => Err(BackupIdError),
        }
    }
}

impl fmt::Display for BackupId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}
