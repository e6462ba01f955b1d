use std::io;
use std::path::{Path, PathBuf};

/// An error that prevents a verdict. Problems that arise after the workload has started are recorded
/// in the history instead.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Error {
    #[error("{0}")]
    Argument(String),
    #[error("cannot {verb} {}: {source}", path.display())]
    File {
        verb: &'static str,
        path: PathBuf,
        source: io::Error,
    },
    #[error("{} is not a valid {kind}: {reason}", path.display())]
    Format {
        kind: &'static str,
        path: PathBuf,
        reason: String,
    },
    #[error("cannot start the test: {0}")]
    Io(#[from] io::Error),
    #[error("cannot start the test: {0}")]
    Connection(#[from] squorum_client::RequestError),
    #[error("cannot start the test: {0}")]
    Setup(String),
}

impl Error {
    pub(crate) fn file(verb: &'static str, path: &Path) -> impl FnOnce(io::Error) -> Error {
        move |source| Error::File {
            verb,
            path: path.to_owned(),
            source,
        }
    }
}
