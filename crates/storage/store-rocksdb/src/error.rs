use std::path::Path;

use rocksdb::ErrorKind;
use squorum_store::StoreError;

pub(crate) fn store_error(error: rocksdb::Error) -> StoreError {
    let kind = error.kind();
    let message = error.into_string();
    match kind {
        ErrorKind::Corruption => StoreError::Corruption(message),
        ErrorKind::ShutdownInProgress => StoreError::Closed,
        _ => io_error(message),
    }
}

/// Classifies an I/O error by its message, because RocksDB does not expose the OS error code.
fn io_error(message: String) -> StoreError {
    if message.contains("No space left on device") || is_quota(&message) {
        return StoreError::NoSpace(message);
    }
    // The last two are the errors that file systems return for corrupt metadata.
    let unreadable = [
        "Input/output error",
        "Structure needs cleaning",
        "Bad message",
    ];
    if unreadable.iter().any(|text| message.contains(text)) {
        return StoreError::Device(message);
    }
    StoreError::Io(message)
}

pub(crate) fn is_quota(message: &str) -> bool {
    message.contains("Disk quota exceeded")
}

/// Converts an error that RocksDB returned while opening a database. This recognizes a few extra
/// cases, such as a locked directory or a missing file.
pub(crate) fn open_error(path: &Path, error: rocksdb::Error) -> StoreError {
    let kind = error.kind();
    let message = error.to_string();
    // RocksDB reports "While lock file: …/LOCK: Resource temporarily unavailable" if another
    // process holds the lock, and "lock hold by current process" if this process does.
    if kind == ErrorKind::IOError && message.contains("/LOCK: ") {
        return StoreError::InUse {
            path: path.into(),
            reason: message,
        };
    }
    // Treat a missing file as corruption. We know that the directory and its `CURRENT` file exist,
    // so the database must be referring to a file that has been lost.
    if kind == ErrorKind::IOError && message.contains("No such file or directory") {
        return StoreError::Corruption(message);
    }
    match kind {
        ErrorKind::InvalidArgument | ErrorKind::NotSupported => StoreError::Incompatible {
            path: path.into(),
            reason: message,
        },
        _ => store_error(error),
    }
}

pub(crate) fn file_error(action: &str, path: &Path, error: &std::io::Error) -> StoreError {
    io_error(format!("could not {action} {}: {error}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn os_errors_are_classified_by_their_message() {
        let error =
            |message: &str| io_error(format!("While fdatasync: /d/state/000123.log: {message}"));
        assert!(matches!(
            error("No space left on device"),
            StoreError::NoSpace(_)
        ));
        assert!(matches!(error("Input/output error"), StoreError::Device(_)));
        assert!(matches!(error("Permission denied"), StoreError::Io(_)));
        let path = Path::new("/d/state");
        let unreadable = std::io::Error::from_raw_os_error(5);
        let error = file_error("read", path, &unreadable);
        assert!(matches!(error, StoreError::Device(_)), "{error}");
    }
}
