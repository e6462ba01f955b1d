use std::io;

use squorum_tls::CertificateError;

/// An error that prevents the benchmark from producing a report. Requests that fail during a run
/// are counted in the report instead.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("{0}")]
    Argument(String),
    #[error(transparent)]
    Certificate(#[from] CertificateError),
    #[error("cannot start the runtime")]
    Runtime(#[source] io::Error),
    #[error("cannot start the pacing thread")]
    Pacer(#[source] io::Error),
    #[error("{action}: {reason}")]
    Queue {
        action: &'static str,
        reason: String,
    },
    #[error(
        "the queue {0} holds messages that may not be from a benchmark, so it was not used; omit \
         --queue to use a temporary queue"
    )]
    QueueInUse(String),
    #[error(
        "stopped because the queue {0} has a message that no benchmark sent; that message was kept, \
         and about {1} messages of this run remain in the queue"
    )]
    Abandoned(String, u64),
    #[error("a connection task failed: {0}")]
    Task(String),
    #[error("cannot serialize the report")]
    Json(#[source] serde_json::Error),
    #[error("cannot print the report")]
    Output(#[source] io::Error),
}
