//! The handler for `POST …/messages/delete`, `…/release` and `…/redrive`.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::{FromRequest, Query, Request};
use axum::response::Response;
use squorum_admin_api::message_actions::{MessageResults, MessageSelection, POSITIONS_MAX};
use squorum_management::ManagedNode;
use squorum_management::{MessageAddress, Selection};
use squorum_pipeline::{AccessError, Call};
use squorum_proto::queue::MessageAction;
use squorum_types::Region;
use squorum_types::service::{Authorized, QueueInfo};

use super::audit::results_response;
use super::destinations::Destinations;
use super::outcomes::Explained;
use super::position::Position;
use super::{RequestError, invalid, queue_of, queue_or_backlog_of};
use crate::routes::Target;
use crate::routes::request::JsonBody;

/// The permissions that `StartMessageMoveTask` requires on its source queue.
pub(in crate::routes) const REDRIVE_PERMISSIONS: &[&str] = &[
    "sqs:StartMessageMoveTask",
    "sqs:ReceiveMessage",
    "sqs:DeleteMessage",
    "sqs:GetQueueAttributes",
];

#[derive(Debug, thiserror::Error)]
pub(super) enum ActionError {
    #[error(transparent)]
    Request(#[from] RequestError),
    #[error(transparent)]
    Access(#[from] AccessError),
}

pub(in crate::routes) async fn act(
    call: &Call<'_>,
    mut request: Request,
    action: MessageAction,
) -> Result<Response, AccessError> {
    let target = request.extensions_mut().remove::<Authorized<Target>>();
    let (target, query) = (target.ok_or(AccessError::Internal)?, check_query(&request));
    let node = request.extensions_mut().remove::<Arc<ManagedNode>>();
    let node = &*node.ok_or(AccessError::Unavailable)?;
    let body = match JsonBody::<MessageSelection>::from_request(request, &()).await {
        Ok(JsonBody(body)) => body,
        Err(response) => return Ok(response),
    };
    let results = async {
        query?;
        let positions = check_body(&body, action)?;
        let queue = target.try_map(|target| match action {
            MessageAction::Delete => queue_or_backlog_of(&target).cloned(),
            _ => queue_of(&target).cloned(),
        })?;
        let addresses = positions.into_iter().map(|it| it.address_in(&queue));
        let addresses: Vec<_> = addresses.collect();
        let (ids, mut outcomes) = identify(call, node, &queue, &addresses).await;
        let own = addresses.iter().flatten().copied();
        let own = own.filter(|it| !outcomes.contains_key(it)).collect();
        outcomes.extend(perform(call, node, &queue, action, &body, own).await?);
        let results = body.positions.iter().zip(addresses).map(|(text, address)| {
            let outcome = address.and_then(|address| outcomes.get(&address).cloned());
            (outcome.unwrap_or_else(Explained::of_other_queue)).for_position(text.clone())
        });
        Ok((results.collect(), ids))
    };
    match results.await {
        Ok((results, ids)) => Ok(results_response(&MessageResults { results }, &ids)),
        Err(ActionError::Request(error)) => Ok(error.into_response()),
        Err(ActionError::Access(error)) => Err(error),
    }
}

/// Rejects any parameter except `region`, so that a filter cannot be mistaken for part of the
/// selection.
fn check_query(request: &Request) -> Result<(), RequestError> {
    let parameters = Query::<Vec<(String, String)>>::try_from_uri(request.uri());
    for (name, value) in parameters.map_err(|_| invalid("invalid query string"))?.0 {
        if name != "region" {
            return Err(RequestError::Invalid(format!("unknown parameter {name}")));
        }
        Region::parse(&value).ok_or(invalid("invalid region name"))?;
    }
    Ok(())
}

fn check_body(
    body: &MessageSelection,
    action: MessageAction,
) -> Result<Vec<Position>, RequestError> {
    if !(1..=POSITIONS_MAX).contains(&body.positions.len()) {
        let reason = format!("positions must have 1 to {POSITIONS_MAX} entries");
        return Err(RequestError::Invalid(reason));
    }
    if body.destination.is_some() && action != MessageAction::Redrive {
        return Err(invalid("only a redrive takes a destination"));
    }
    let positions = body.positions.iter().enumerate().map(|(index, text)| {
        let reason = || format!("positions[{index}] is not the Position of a peeked message");
        Position::decode(text).ok_or_else(|| RequestError::Invalid(reason()))
    });
    positions.collect()
}

/// Records the ID of each message in the audit event, before the action removes the message. Returns
/// the IDs, and the outcomes of the messages that must be left alone because they were not found.
async fn identify(
    call: &Call<'_>,
    node: &ManagedNode,
    queue: &QueueInfo,
    addresses: &[Option<MessageAddress>],
) -> (Vec<Option<String>>, BTreeMap<MessageAddress, Explained>) {
    if !call.has_audit_log() {
        return Default::default();
    }
    let own = Vec::from_iter(addresses.iter().flatten().copied());
    let found = node.inspector.ids_of(queue, &own).await;
    let id_of = |address: &Option<_>| found.get(address.as_ref()?)?.clone().ok()?;
    let ids = Vec::from_iter(addresses.iter().map(id_of));
    call.audit_parameter("messageIds", ids.clone().into());
    let skipped = own.iter().filter_map(|address| match found.get(address) {
        Some(Ok(_)) => None,
        Some(Err(error)) => Some((*address, Err(error.clone()).into())),
        None => Some((*address, Explained::not_found())),
    });
    (ids, skipped.collect())
}

async fn perform(
    call: &Call<'_>,
    node: &ManagedNode,
    queue: &Authorized<Arc<QueueInfo>>,
    action: MessageAction,
    body: &MessageSelection,
    addresses: Vec<MessageAddress>,
) -> Result<BTreeMap<MessageAddress, Explained>, ActionError> {
    let mut selection = Selection {
        action,
        messages: addresses.iter().map(|address| (*address, None)).collect(),
        include_in_flight: body.include_in_flight,
    };
    let mut outcomes = BTreeMap::new();
    if action == MessageAction::Redrive {
        node.gateway().refresh_quotas().await;
        let finder = Destinations {
            call,
            node,
            source: queue,
        };
        let destinations = match &body.destination {
            Some(arn) => vec![finder.named(arn).await?; addresses.len()],
            None => finder.original(&addresses).await?,
        };
        for (address, destination) in addresses.into_iter().zip(destinations) {
            match destination {
                Ok(destination) => {
                    selection.messages.insert(address, Some(destination));
                }
                Err(outcome) => {
                    selection.messages.remove(&address);
                    outcomes.insert(address, outcome);
                }
            }
        }
    }
    let results = node.inspector.act_on_messages(queue, &selection).await;
    outcomes.extend(
        results
            .into_iter()
            .map(|(address, result)| (address, result.into())),
    );
    Ok(outcomes)
}
