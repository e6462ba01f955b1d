//! Checks whether the systemd sandbox prevents the node from writing to the paths it needs, and
//! tells the operator how to allow them.

use std::path::Path;

use rustix::fs::{Access, access};
use rustix::io::Errno;

use crate::configuration::Configuration;

/// When running as a systemd service, checks that the data directory and the audit log are
/// writable. If they are not, the error explains how to fix the unit.
pub(crate) fn check_writable(configuration: &Configuration) -> anyhow::Result<()> {
    if std::env::var_os("NOTIFY_SOCKET").is_none() {
        return Ok(());
    }
    let data_dir = &configuration.data_dir;
    check("data-dir", data_dir, data_dir)?;
    let audit_log = configuration.audit_log.as_deref();
    match audit_log.filter(|file| file.as_os_str() != "-") {
        Some(file) => check("audit-log", file, file.parent().unwrap_or(file)),
        None => Ok(()),
    }
}

/// Checks that `path` is writable. If it is not, the error advises adding `directory` to
/// `ReadWritePaths`.
fn check(setting: &str, path: &Path, directory: &Path) -> anyhow::Result<()> {
    // The node creates missing paths, so check the nearest ancestor that exists.
    let mut results = path.ancestors().map(|path| access(path, Access::WRITE_OK));
    let nearest = results.find(|result| *result != Err(Errno::NOENT));
    let Some(Err(error @ (Errno::ROFS | Errno::ACCESS))) = nearest else {
        return Ok(());
    };
    anyhow::bail!(
        "{setting} {path} is not writable: {error}. The packaged systemd unit allows \
         writes only to /var/lib/squorum and /var/log/squorum. To use {directory}, create \
         it and make the service's user its owner. Then run `systemctl edit squorum` and \
         add `ReadWritePaths={directory}` under [Service]. If the directory is under \
         /home, also add `ProtectHome=read-only`",
        path = path.display(),
        directory = directory.display(),
    )
}
