//! Reads and writes resources through the AWS APIs. All settings in this module hold real ARNs.

mod attributes;
pub(crate) mod identities;
pub(crate) mod mappings;
mod queue_tags;
pub(crate) mod queues;
pub(crate) mod schedules;
pub(crate) mod subscriptions;
pub(crate) mod topics;

use futures::stream::{self, StreamExt, TryStreamExt};
use squorum_client::aws::CallError;

pub use self::queues::queue_urls;
use crate::model::Settings;

/// Maximum number of pages in a list. Pages hold at least 100 items.
const PAGES_MAX: usize = 10_000;
pub(crate) const CONCURRENT_REQUESTS: usize = 32;

/// A resource that exists at an endpoint.
#[derive(Clone, Debug, Default)]
pub(crate) struct Existing {
    /// The queue URL, topic ARN, subscription ARN, mapping UUID or other name that requests use.
    pub(crate) id: String,
    pub(crate) arn: String,
    pub(crate) settings: Settings,
}

#[derive(Debug, thiserror::Error)]
#[error("{request} failed: {error}")]
pub struct RequestFailed {
    /// The action, and the resource if the action has one.
    pub request: String,
    pub error: CallError,
}

fn failed(action: &str, resource: &str) -> impl FnOnce(CallError) -> RequestFailed + use<> {
    let request = match resource {
        "" => action.to_owned(),
        _ => format!("{action} for {}", squorum_types::printable::line(resource)),
    };
    move |error| RequestFailed { request, error }
}

fn too_many_pages(action: &str) -> RequestFailed {
    failed(action, "")(CallError::InvalidResponse(format!(
        "the list has more than {PAGES_MAX} pages"
    )))
}

/// Returns `None` for a resource that does not exist, which includes one that was just deleted.
pub(crate) fn found<T>(result: Result<T, RequestFailed>) -> Result<Option<T>, RequestFailed> {
    match result {
        Err(failure) if failure.error.is_not_found() => Ok(None),
        result => result.map(Some),
    }
}

/// Runs reads a few at a time, and returns their results in order.
pub(crate) async fn read_all<T>(
    reads: Vec<impl Future<Output = Result<T, RequestFailed>>>,
) -> Result<Vec<Option<T>>, RequestFailed> {
    let results = stream::iter(reads).buffered(CONCURRENT_REQUESTS);
    results.map(found).try_collect().await
}
