//! Classifies errors from opening the log or the state store and decides how to respond. This
//! module performs no I/O.

use std::io;
use std::time::Duration;

use rustix::io::Errno;
use squorum_log::OpenError;
use squorum_store::StoreError;

/// Number of attempts to read the data before it is treated as lost. The delays between these
/// attempts add up to 15 seconds.
const READS_MIN: u32 = 5;
const PAUSE_MAX: Duration = Duration::from_secs(15);
/// The error codes that file systems return for unreadable sectors and corrupt metadata.
const UNREADABLE: [Errno; 3] = [Errno::IO, Errno::UCLEAN, Errno::BADMSG];

/// A storage fault that the node can recover from if other members have the data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    /// The data could not be read. This may be temporary, for example if the connection to the disk
    /// is down.
    Unreadable,
    /// The data is corrupt or truncated.
    Damaged,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Next {
    /// Exit with the error.
    End,
    TryAgain,
    /// Check whether the other members can serve requests without this node.
    AskOthers,
}

impl Fault {
    /// Classifies an error. Returns `None` if it is not a storage fault, in which case the error
    /// message is reported to the operator as is.
    pub(super) fn of(error: &anyhow::Error) -> Option<Fault> {
        let log = error.downcast_ref::<OpenError>();
        let store = error.downcast_ref::<StoreError>();
        if log.is_some_and(OpenError::is_amnesia)
            || matches!(store, Some(StoreError::Corruption(_)))
        {
            return Some(Fault::Damaged);
        }
        let mut causes = error
            .chain()
            .filter_map(|cause| cause.downcast_ref::<io::Error>());
        let is_unreadable = causes.any(|cause| {
            let errno = Errno::from_io_error(cause);
            errno.is_some_and(|errno| UNREADABLE.contains(&errno))
        });
        let is_device = matches!(store, Some(StoreError::Device(_)));
        (is_unreadable || is_device).then_some(Fault::Unreadable)
    }
}

/// Returns true if opening failed only because the disk is full.
pub(super) fn is_no_space(error: &anyhow::Error) -> bool {
    error.chain().any(|cause| {
        let kind = cause.downcast_ref::<io::Error>().map(io::Error::kind);
        kind == Some(io::ErrorKind::StorageFull)
            || (cause.downcast_ref::<StoreError>()).is_some_and(StoreError::is_no_space)
    })
}

/// Returns the action to take after `attempts` failed attempts.
pub(super) fn next(fault: Option<Fault>, attempts: u32) -> Next {
    match fault {
        None => Next::End,
        Some(Fault::Unreadable) if attempts < READS_MIN => Next::TryAgain,
        Some(_) => Next::AskOthers,
    }
}

/// Returns the delay before the next attempt, which grows exponentially up to a limit.
pub(super) fn pause(attempts: u32) -> Duration {
    let seconds = 1 << attempts.saturating_sub(1).min(8);
    Duration::from_secs(seconds).min(PAUSE_MAX)
}

#[cfg(test)]
mod tests {
    use anyhow::anyhow;

    use super::*;

    #[test]
    fn only_what_others_may_have_is_asked_of_them() {
        let fault = |error: anyhow::Error| Fault::of(&error.context("cannot open it"));
        let reading = |errno: Errno| OpenError::Io {
            action: "reading",
            path: "log/marker".to_owned(),
            source: errno.into(),
        };
        assert_eq!(fault(reading(Errno::IO).into()), Some(Fault::Unreadable));
        assert_eq!(fault(reading(Errno::ACCESS).into()), None);
        assert_eq!(fault(OpenError::Locked.into()), None);
        assert_eq!(
            fault(OpenError::Marker { what: "missing" }.into()),
            Some(Fault::Damaged)
        );
        assert_eq!(
            fault(StoreError::Corruption(String::new()).into()),
            Some(Fault::Damaged)
        );
        assert_eq!(
            fault(StoreError::Device(String::new()).into()),
            Some(Fault::Unreadable)
        );
        assert_eq!(fault(StoreError::Io(String::new()).into()), None);
        assert_eq!(fault(anyhow!("something else")), None);
    }

    #[test]
    fn reading_is_tried_for_a_while_and_damage_stays() {
        assert_eq!(next(None, 1), Next::End);
        assert_eq!(next(Some(Fault::Damaged), 1), Next::AskOthers);
        assert_eq!(next(Some(Fault::Unreadable), READS_MIN - 1), Next::TryAgain);
        assert_eq!(next(Some(Fault::Unreadable), READS_MIN), Next::AskOthers);
        let tried: Duration = (1..READS_MIN).map(pause).sum();
        assert_eq!(tried, Duration::from_secs(15));
        assert_eq!(pause(u32::MAX), PAUSE_MAX);
    }
}
