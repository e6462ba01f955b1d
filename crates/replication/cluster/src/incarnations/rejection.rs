//! The rules that decide whether a process is the member that it claims to be.

use squorum_peer::Incarnation;
use squorum_types::GroupId;
use thiserror::Error;

/// The reason that a process was rejected as a copy or an old backup of a member.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum IdentityConflict {
    #[error(
        "its data directory is an old backup or a copy, made before the member was last \
         restarted"
    )]
    Outdated,
    #[error(
        "its data directory is an old backup or a copy: it is missing entry {index} of \
         {group}, which the member had already acknowledged"
    )]
    MissingEntry { group: GroupId, index: u64 },
    #[error("its data directory is a copy, and the original is running at {address}")]
    OriginalRunning { address: String },
    #[error(
        "its history of {group} does not match that of another member, because a majority of the \
         members were restored from older copies"
    )]
    Forked { group: GroupId },
}

/// Checks whether a process that claims to be a member is genuine.
///
/// `known` is the last incarnation of the member that we admitted. `missing_entry` is the first
/// entry that the member has acknowledged but the process does not have, if any.
pub(super) fn verify(
    known: Incarnation,
    claimed: Incarnation,
    missing_entry: Option<(GroupId, u64)>,
) -> Result<(), IdentityConflict> {
    if claimed == known {
        return Ok(());
    }
    if claimed.boot_count <= known.boot_count {
        return Err(IdentityConflict::Outdated);
    }
    // When a copy of the data directory is started for the first time, it has the same boot counter
    // that the real member would have after a restart. We can only recognize the copy by checking
    // whether it is missing any log entries.
    match missing_entry {
        Some((group, index)) => Err(IdentityConflict::MissingEntry { group, index }),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_later_incarnation_with_a_complete_log_is_accepted() {
        let incarnation = |count, number| Incarnation {
            boot_count: count,
            nonce: number,
        };
        let known = incarnation(8, 1);
        let missing_entry = Some((GroupId(1), 7));
        assert_eq!(verify(known, known, missing_entry), Ok(()));
        assert_eq!(verify(known, incarnation(9, 2), None), Ok(()));
        assert_eq!(
            verify(known, incarnation(8, 2), None),
            Err(IdentityConflict::Outdated)
        );
        assert_eq!(
            verify(known, incarnation(7, 2), None),
            Err(IdentityConflict::Outdated)
        );
        let less = verify(known, incarnation(9, 2), missing_entry)
            .map_err(|rejection| rejection.to_string());
        assert!(less.is_err_and(|rejection| rejection.contains("missing entry 7 of shard-0")));
    }
}
