//! The token that proves who owns a node: it lies in the node's data directory.

use std::io::ErrorKind;
use std::path::Path;

const FILE: &str = "owner-token";

/// The token of the node whose data directory this is; an error says what to do.
pub(crate) fn read_owner_token(data_directory: &Path) -> Result<String, String> {
    let file = data_directory.join(FILE);
    match std::fs::read_to_string(&file) {
        Ok(token) => Ok(token.trim().to_owned()),
        Err(error) if error.kind() == ErrorKind::NotFound => Err(format!(
            "{} is not there: name the data directory of a running node by --data-dir",
            file.display()
        )),
        Err(error) => Err(format!(
            "{} proves that the cluster is yours, and cannot be read: {error}",
            file.display()
        )),
    }
}

/// The token of a node on this machine, if this user can read it.
pub(crate) fn local_owner_token() -> Option<String> {
    let directory = std::env::var_os("SQUORUM_DATA_DIR").filter(|path| !path.is_empty());
    let directory = directory.unwrap_or_else(|| "./squorum-data".into());
    read_owner_token(Path::new(&directory)).ok()
}
