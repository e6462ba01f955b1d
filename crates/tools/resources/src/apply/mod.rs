//! Makes an endpoint match a set of definitions.

mod losses;
mod preflight;
mod read;
mod target;
mod undeclared;

use squorum_client::aws::Client;

pub use self::target::Target;
pub(crate) use self::undeclared::{UNCHECKED, Undeclared};
use crate::model::Resources;
use crate::plan::Change;
use crate::remote::RequestFailed;
use crate::scope::Scope;

#[derive(Clone, Copy, Debug, Default)]
pub struct ApplyOptions {
    /// Report the changes without making them.
    pub dry_run: bool,
    /// Permit changes that make messages expire earlier.
    pub allow_shorter_retention: bool,
    /// Send the confirmation requests of unconfirmed subscriptions again.
    pub request_confirmations: bool,
}

#[derive(Debug)]
pub struct Report {
    /// The endpoint's account and region, unless it has no resource from which to learn them.
    pub scope: Option<Scope>,
    pub changes: Vec<Change>,
    /// The number of declared resources that already matched.
    pub unchanged: usize,
    pub warnings: Vec<String>,
}

#[derive(Debug, thiserror::Error)]
pub enum ApplyError {
    #[error("{0}; nothing was changed")]
    Read(#[from] RequestFailed),
    #[error(
        "shortening the retention period of {} deletes older messages; nothing was changed; add --yes to confirm",
        .0.join(", ")
    )]
    ShortensRetention(Vec<String>),
    #[error("the function {0} does not exist at the endpoint; nothing was changed")]
    MissingFunction(String),
    #[error("cannot apply {} {}: {reason}; nothing was changed", .change.kind, squorum_types::printable::line(&.change.name))]
    Rejected { change: Box<Change>, reason: String },
    /// Some other changes may have been made, and applying again makes the rest.
    #[error("cannot apply {} {}: {error}", .failed.kind, squorum_types::printable::line(&.failed.name))]
    Stopped {
        failed: Box<Change>,
        error: RequestFailed,
    },
}

/// Creates the resources that are missing and changes the settings that differ.
pub async fn apply(
    client: &Client,
    resources: &Resources,
    options: ApplyOptions,
) -> Result<Report, ApplyError> {
    let mut target = Box::pin(Target::read(client, resources, None)).await?;
    let changes = Box::pin(target.plan(options.request_confirmations)).await?;
    if !options.dry_run {
        let shortened = Vec::from_iter(
            changes
                .iter()
                .filter(|it| it.shortens_retention())
                .map(|it| it.name.clone()),
        );
        if !shortened.is_empty() && !options.allow_shorter_retention {
            return Err(ApplyError::ShortensRetention(shortened));
        }
        Box::pin(target.make_all(&changes, |_| {})).await?;
    }
    Ok(Report {
        unchanged: target.unchanged(&changes),
        scope: target.scope,
        changes,
        warnings: target.warnings,
    })
}
