//! Tells the audit log which messages a request touched, without revealing their contents.
//!
//! The `responseElements` of a peek or a list of groups have the `count` and the `messageIds`.
//! Those of a delete, release or redrive have `results`, and its `requestParameters` have the
//! `positions`, the corresponding `messageIds` and any `destination`. A search lists the compared
//! attributes in `attributeNames`.

use axum::extract::Query;
use axum::response::Response;
use http::Uri;
use serde_json::{Map, Value, json};
use squorum_admin_api::causes::CausesPage;
use squorum_admin_api::groups::GroupsPage;
use squorum_admin_api::message_actions::MessageResults;
use squorum_admin_api::messages::MessagesPage;

use super::request::PeekRequest;
use crate::routes::AuditedResponse;
use crate::routes::response::json;

/// Maximum number of attribute names to record. This leaves room for the IDs of a full page.
const ATTRIBUTE_NAMES_MAX: usize = 16;

/// Returns the parameters of a valid peek. The values of attributes are left out, and the audit log
/// hides `body`, `search` and `token`.
pub(in crate::routes) fn search(uri: &Uri, _body: &[u8]) -> Option<Value> {
    let Query(query) = Query::<Vec<(String, String)>>::try_from_uri(uri).ok()?;
    let attributes = PeekRequest::parse(query.clone()).ok()?.filter.attributes;
    let others = query
        .into_iter()
        .filter(|it| !it.0.starts_with("attribute."));
    let mut parameters = Map::from_iter(others.map(|(name, value)| (name, value.into())));
    if !attributes.is_empty() {
        let names = attributes.into_iter().take(ATTRIBUTE_NAMES_MAX);
        let names = names.map(|(name, _)| name).collect();
        parameters.insert("attributeNames".to_owned(), names);
    }
    Some(parameters.into())
}

pub(super) fn messages_response(page: &MessagesPage) -> Response {
    let ids = Vec::from_iter(page.messages.iter().map(|it| &it.message_id));
    audited(json(page), json!({"count": ids.len(), "messageIds": ids}))
}

pub(super) fn causes_response(page: &CausesPage) -> Response {
    let ids = Vec::from_iter(page.causes.iter().map(|it| &it.id));
    audited(json(page), json!({"count": page.scanned, "causeIds": ids}))
}

pub(super) fn groups_response(page: &GroupsPage) -> Response {
    let ids = Vec::from_iter(page.groups.iter().map(|it| &it.head_message_id));
    audited(json(page), json!({"count": ids.len(), "messageIds": ids}))
}

/// `ids` has one entry for each result.
pub(super) fn results_response(results: &MessageResults, ids: &[Option<String>]) -> Response {
    let entries = results.results.iter().zip(ids).map(|(result, id)| {
        let mut entry = json!(result);
        entry["messageId"] = json!(id);
        entry
    });
    audited(json(results), json!({"results": Value::from_iter(entries)}))
}

fn audited(mut response: Response, summary: Value) -> Response {
    response.extensions_mut().insert(AuditedResponse(summary));
    response
}
