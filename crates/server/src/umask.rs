//! Makes the files that this process creates private.
//!
//! RocksDB and the library that writes backups have no option for the mode of a file. The umask
//! covers them, as well as every other place that creates a file.

use rustix::fs::Mode;

/// Gives new files the mode 0600 and new directories the mode 0700, whatever umask was inherited.
pub(crate) fn restrict() {
    rustix::process::umask(Mode::RWXG | Mode::RWXO);
}
