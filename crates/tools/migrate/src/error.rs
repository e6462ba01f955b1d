//! The errors of a migration.

use squorum_client::aws::CallError;
use squorum_resources::{ApplyError, RequestFailed};
use squorum_types::printable::line;

/// One of the two endpoints.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Side {
    Source,
    Target,
}

impl std::fmt::Display for Side {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Side::Source => "source",
            Side::Target => "target",
        })
    }
}

/// An error that stops the command before it has moved any message.
#[derive(Debug, thiserror::Error)]
pub(crate) enum MigrateError {
    #[error("cannot start: {0}")]
    Start(std::io::Error),
    #[error(transparent)]
    Connection(#[from] squorum_client::RequestError),
    #[error("--queue is a URL of {0}, but --from is {1}; give the queue's name instead")]
    OtherSource(String, String),
    #[error("cannot connect to the {0}: {1}")]
    Connect(Side, CallError),
    #[error("cannot read the {0}: {1}")]
    Read(Side, RequestFailed),
    #[error(transparent)]
    Queue(#[from] QueueError),
    #[error("--from and --to refer to the same cluster; no messages were moved")]
    SameCluster,
    #[error("cannot verify that --from and --to are different clusters: {0}")]
    Probe(QueueError),
    #[error("the source has no queue named {}; check --queue and --from-region", line(.0))]
    UnknownQueue(String),
    #[error(
        "--queue names {0} in another account or region than that of the source; check \
         --from-profile and --from-region"
    )]
    OtherScope(String),
    #[error("the target has no queue named {}; create it, or check --to-region", line(.0))]
    MissingAtTarget(String),
    #[error(
        "copying the definitions would shorten the retention period of {} at the target, which \
         deletes older messages; shorten it there yourself, or use --messages-only to keep the \
         target's definitions",
        line(&.0.join(", "))
    )]
    ShortensRetention(Vec<String>),
    #[error(
        "cannot copy the definitions to the target: {0}; no messages were moved; to change a \
         definition, use `squorum export` and `squorum apply`, and then add --messages-only"
    )]
    Apply(Box<ApplyError>),
}

/// An error that stops one queue. Its remaining messages stay at the source.
#[derive(Debug, thiserror::Error)]
pub(crate) enum QueueError {
    #[error("{action} failed at the {side}: {error}")]
    Call {
        side: Side,
        action: &'static str,
        error: CallError,
    },
    #[error("the {0} did not report how many messages the queue has")]
    Uncounted(Side),
    #[error("the target did not accept a message: {}", line(.0))]
    NotAccepted(String),
    #[error("the target reported a different checksum for message {}", line(.0))]
    Checksum(String),
    #[error("the source does not delete the messages that were sent: {}", line(.0))]
    NotDeleted(String),
    #[error("the target rejected too many messages")]
    TooManyRejected,
}
