//! The handlers that read the messages of a queue without receiving them, and that act on selected
//! messages.

mod actions;
mod audit;
mod causes;
mod convert;
mod destinations;
mod filter;
mod groups;
mod outcomes;
mod page;
mod pattern;
mod position;
mod request;
mod subscriptions;
mod token;

use std::sync::Arc;

use axum::Extension;
use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use squorum_types::service::{Authorized, QueueInfo, ServiceError};
use squorum_types::{AccountId, QueueName};

pub(super) use self::actions::{REDRIVE_PERMISSIONS, act};
pub(super) use self::audit::search;
use self::groups::GroupsRequest;
use self::request::PeekRequest;
use super::Target;
use super::response::rejection;
use crate::running::Running;
use crate::state::AdminState;

pub(super) async fn messages(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
    Query(parameters): Query<Vec<(String, String)>>,
) -> Response {
    let page = async {
        let request = PeekRequest::parse(parameters).map_err(RequestError::Invalid)?;
        let (queue, running) = (queue_or_backlog_of(&target)?, running(&state)?);
        let mut page = page::read(&running.node.inspector, queue, &request).await?;
        if queue.name.is_internal() {
            page.messages.clear();
        }
        Ok::<_, RequestError>(page)
    };
    page.await.map_or_else(RequestError::into_response, |page| {
        audit::messages_response(&page)
    })
}

pub(super) async fn causes(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
    Query(parameters): Query<Vec<(String, String)>>,
) -> Response {
    let page = async {
        let mut names = parameters.iter().map(|(name, _)| name.as_str());
        if let Some(name) = names.find(|it| !["region", "token", "time_limit_ms"].contains(it)) {
            return Err(RequestError::Invalid(format!("unknown parameter {name}")));
        }
        let request = PeekRequest::parse(parameters).map_err(RequestError::Invalid)?;
        let (queue, running) = (queue_of(&target)?, running(&state)?);
        causes::read(&running.node, queue, &request).await
    };
    page.await.map_or_else(RequestError::into_response, |page| {
        audit::causes_response(&page)
    })
}

pub(super) async fn groups(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
    Query(parameters): Query<Vec<(String, String)>>,
) -> Response {
    let page = async {
        let request = GroupsRequest::parse(parameters).map_err(RequestError::Invalid)?;
        let (queue, running) = (queue_of(&target)?, running(&state)?);
        request.read_page(&running.node.inspector, queue).await
    };
    page.await.map_or_else(RequestError::into_response, |page| {
        audit::groups_response(&page)
    })
}

fn running(state: &AdminState) -> Result<Running, RequestError> {
    let starting = || RequestError::Other(StatusCode::SERVICE_UNAVAILABLE, state.startup_status());
    state.running().ok_or_else(starting)
}

/// Returns the queue that the path names.
fn queue_of(target: &Target) -> Result<&Arc<QueueInfo>, RequestError> {
    QueueName::parse(&target.name).map_err(|_| invalid("invalid queue name"))?;
    queue_or_backlog_of(target)
}

/// Also accepts the internal queue of a subscription, whose damaged messages must be deletable.
fn queue_or_backlog_of(target: &Target) -> Result<&Arc<QueueInfo>, RequestError> {
    AccountId::parse(&target.account).ok_or(invalid("the account ID must be 12 digits"))?;
    QueueName::parse_stored(&target.name).map_err(|_| invalid("invalid queue name"))?;
    Ok(target
        .queue
        .as_ref()
        .ok_or(ServiceError::QueueDoesNotExist)?)
}

/// The reason that a request failed as a whole.
#[derive(Debug, thiserror::Error)]
enum RequestError {
    #[error("{0}")]
    Invalid(String),
    #[error(transparent)]
    Service(#[from] ServiceError),
    #[error("{1}")]
    Other(StatusCode, String),
}

fn invalid(reason: &str) -> RequestError {
    RequestError::Invalid(reason.to_owned())
}

impl RequestError {
    fn into_response(self) -> Response {
        let status = match &self {
            RequestError::Invalid(_) => StatusCode::BAD_REQUEST,
            RequestError::Other(status, _) => *status,
            RequestError::Service(ServiceError::QueueDoesNotExist) => {
                return rejection(StatusCode::NOT_FOUND, "the queue does not exist");
            }
            RequestError::Service(error @ ServiceError::Internal { .. }) => {
                tracing::error!(%error, "could not read messages for an admin request");
                StatusCode::INTERNAL_SERVER_ERROR
            }
            RequestError::Service(_) => StatusCode::SERVICE_UNAVAILABLE,
        };
        rejection(status, &self.to_string())
    }
}
