use std::fmt;
use std::str::FromStr;

use squorum_backup::Digest;
use squorum_types::Timestamp;
use thiserror::Error;

const DIGEST_CHARACTERS: usize = 8;
const CHARACTERS_MAX: usize = 64;

/// The name of a backup, such as `20260131T120000123Z-1a2b3c4d`. It consists of the time and the start
/// of the manifest's digest, so IDs sort by age.
///
/// A user can also copy or rename a manifest. Such a name says nothing about the backup's age, so it
/// sorts before all generated IDs.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct BackupId {
    is_generated: bool,
    text: String,
}

#[derive(Debug, Error)]
#[error("must be an ID that `squorum backup list` shows")]
pub struct BackupIdError;

impl BackupId {
    pub(crate) fn new(taken_at: Timestamp, manifest: &[u8]) -> BackupId {
        let digest = Digest::of(manifest).to_string();
        BackupId {
            is_generated: true,
            text: format!("{}-{}", compact(taken_at), &digest[..DIGEST_CHARACTERS]),
        }
    }

    pub(crate) fn is_generated(&self) -> bool {
        self.is_generated
    }

    pub(crate) fn is_before(&self, time: Timestamp) -> bool {
        self.text < compact(time)
    }
}

fn compact(time: Timestamp) -> String {
    let mut text = time.iso_8601_with_milliseconds();
    text.retain(|character| character.is_ascii_alphanumeric());
    text
}

fn has_generated_form(text: &str) -> bool {
    const FORM: &str = "00000000T000000000Z-xxxxxxxx";
    let is_match = |(byte, expected): (u8, u8)| match expected {
        b'0' => byte.is_ascii_digit(),
        b'x' => byte.is_ascii_hexdigit(),
        _ => byte == expected,
    };
    text.len() == FORM.len() && text.bytes().zip(FORM.bytes()).all(is_match)
}

impl FromStr for BackupId {
    type Err = BackupIdError;

    fn from_str(text: &str) -> Result<BackupId, BackupIdError> {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
        match (1..=CHARACTERS_MAX).contains(&text.len()) && text.bytes().all(is_allowed) {
            true => Ok(BackupId {
                is_generated: has_generated_form(text),
                text: text.to_owned(),
            }),
            false => Err(BackupIdError),
        }
    }
}

impl fmt::Display for BackupId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}
