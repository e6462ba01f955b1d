//! Detects that a backup would start a new target.
//!
//! A target without backups looks the same as a missing mount or a mistyped path.

use squorum_client::output::complain;

use super::Failure;
use super::s3::S3Arguments;
use crate::Location;

/// Returns `true` if the target has no backups yet. This changes nothing.
pub(super) fn is_new(location: &Location, s3: &S3Arguments) -> Result<bool, Failure> {
    let is_missing =
        matches!(location, Location::Directory(path) if path.try_exists().is_ok_and(|it| !it));
    Ok(is_missing || s3.open(location)?.backups()?.is_empty())
}

/// Returns the error for a new target that is not allowed. `remedy` tells the user how to allow it.
pub(super) fn refusal(location: &Location, remedy: &str) -> Failure {
    let advice = advice(location);
    format!("{location} contains no backups; {advice}, or {remedy}").into()
}

pub(super) fn warn_of_new(location: &Location) {
    complain(format!(
        "Warning: {location} contains no backups, so a new target is created. If you expected it \
         to exist, {}.",
        advice(location)
    ));
}

fn advice(location: &Location) -> &'static str {
    match location {
        Location::Directory(_) => "check the path and that its file system is mounted",
        Location::S3 { .. } => "check the bucket and the prefix",
    }
}
