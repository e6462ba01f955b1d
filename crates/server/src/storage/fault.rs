//! Classifies errors from opening the log or the state store and decides how to respond. This
//! module performs no I/O.

use std::io;
use std::time::Duration;

use rustix::io::Errno;
use squorum_log::OpenError;
use squorum_store::StoreError;

/// How many times we try to read the data before treating it as lost. Including the delays between
/// them, these attempts take 15 seconds in total.
const READ_ATTEMPTS: u32 = 5;
const RETRY_DELAY_MAX: Duration = Duration::from_secs(15);
/// The error codes that file systems return for unreadable sectors and corrupt metadata.
const UNREADABLE: [Errno; 3] = [Errno::IO, Errno::UCLEAN, Errno::BADMSG];

/// A storage fault that the node can recover from if other members have the data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    /// The data could not be read. This may be temporary, for example if the connection to the disk
    /// is down.
    Unreadable,
    /// The data is corrupt or truncated.
    Corrupt,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Recovery {
    /// Exit with the error.
    Exit,
    Retry,
    /// Check whether the other members can serve requests without this node.
    CheckPeers,
}

impl Fault {
    /// Classifies an error. Returns `None` if it is not a storage fault, in which case the error
    /// message is reported to the operator as is.
    pub(super) fn classify(error: &anyhow::Error) -> Option<Fault> {
        let log = error.downcast_ref::<OpenError>();
        let store = error.downcast_ref::<StoreError>();
        if log.is_some_and(OpenError::is_data_loss)
            || matches!(store, Some(StoreError::Corruption(_)))
        {
            return Some(Fault::Corrupt);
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

/// Returns true if opening failed only because the disk is full or a quota is exceeded.
pub(super) fn is_no_space(error: &anyhow::Error) -> bool {
    error.chain().any(|cause| {
        let kind = cause.downcast_ref::<io::Error>().map(io::Error::kind);
        matches!(
            kind,
            Some(io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
        ) || (cause.downcast_ref::<StoreError>()).is_some_and(StoreError::is_no_space)
    })
}

/// Decides what to do after the storage has failed to open `attempts` times.
pub(super) fn recovery(fault: Option<Fault>, attempts: u32) -> Recovery {
    match fault {
        None => Recovery::Exit,
        Some(Fault::Unreadable) if attempts < READ_ATTEMPTS => Recovery::Retry,
        Some(_) => Recovery::CheckPeers,
    }
}

/// Returns the delay before the next attempt, which grows exponentially up to a limit.
pub(super) fn retry_delay(attempts: u32) -> Duration {
    let seconds = 1 << attempts.saturating_sub(1).min(8);
    Duration::from_secs(seconds).min(RETRY_DELAY_MAX)
}

#[cfg(test)]
mod tests {
    use anyhow::anyhow;

    use super::*;

    #[test]
    fn only_corruption_and_read_errors_are_storage_faults() {
        let fault = |error: anyhow::Error| Fault::classify(&error.context("cannot open it"));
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
            Some(Fault::Corrupt)
        );
        assert_eq!(
            fault(StoreError::Corruption(String::new()).into()),
            Some(Fault::Corrupt)
        );
        assert_eq!(
            fault(StoreError::Device(String::new()).into()),
            Some(Fault::Unreadable)
        );
        assert_eq!(fault(StoreError::Io(String::new()).into()), None);
        assert_eq!(fault(anyhow!("something else")), None);
    }

    #[test]
    fn read_errors_are_retried_but_corruption_is_not() {
        assert_eq!(recovery(None, 1), Recovery::Exit);
        assert_eq!(recovery(Some(Fault::Corrupt), 1), Recovery::CheckPeers);
        assert_eq!(
            recovery(Some(Fault::Unreadable), READ_ATTEMPTS - 1),
            Recovery::Retry
        );
        assert_eq!(
            recovery(Some(Fault::Unreadable), READ_ATTEMPTS),
            Recovery::CheckPeers
        );
        let tried: Duration = (1..READ_ATTEMPTS).map(retry_delay).sum();
        assert_eq!(tried, Duration::from_secs(15));
        assert_eq!(retry_delay(u32::MAX), RETRY_DELAY_MAX);
    }
}
