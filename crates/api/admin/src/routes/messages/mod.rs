//! The handler for `GET /queues/{account}/{name}/messages`, which reads messages without receiving
//! them.

mod convert;
mod filter;
mod token;

use std::sync::Arc;
use std::time::Duration;

use axum::Extension;
use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use squorum_admin_api::messages::{LIMIT, LIMIT_DEFAULT, MessagesPage, UndecryptableMessage};
use squorum_node::Gateway;
use squorum_store::Store;
use squorum_types::service::Authorized;
use squorum_types::service::{
    MessageState, PeekPosition, QueueInfo, ServiceError, UnreadableMessage,
};
use squorum_types::{AccountId, QueueName, Region};
use tokio::time::Instant;

use self::convert::to_message;
use self::filter::Filter;
use self::token::Token;
use super::Target;
use super::response::{json, rejection};
use crate::state::AdminState;

/// Limits on the work done for one page. When any limit is reached, the handler returns the
/// messages found so far and a token for the next page.
const SCAN_TIME_MAX: Duration = Duration::from_secs(2);
const SCANNED_MAX: usize = 50_000;
const UNREADABLE_MAX: usize = 1_000;
const RESPONSE_BYTES_MAX: usize = 2 << 20;

pub(crate) async fn messages<S: Store>(
    State(state): State<AdminState<S>>,
    Extension(target): Extension<Authorized<Target>>,
    Query(parameters): Query<Vec<(String, String)>>,
) -> Response {
    let request = match PeekRequest::parse(&target.account, &target.name, parameters) {
        Ok(request) => request,
        Err(reason) => return rejection(StatusCode::BAD_REQUEST, &reason),
    };
    let Some(running) = state.running() else {
        return rejection(StatusCode::SERVICE_UNAVAILABLE, &state.startup_status());
    };
    let Some(queue) = &target.queue else {
        return rejection(StatusCode::NOT_FOUND, "the queue does not exist");
    };
    match request.read_page(running.node.gateway(), queue).await {
        Ok(page) => json(&page),
        Err(PeekError::Token) => rejection(
            StatusCode::BAD_REQUEST,
            "the token was issued for a different queue or message state",
        ),
        Err(PeekError::Service(ServiceError::QueueDoesNotExist)) => {
            rejection(StatusCode::NOT_FOUND, "the queue does not exist")
        }
        Err(PeekError::Service(error @ ServiceError::Internal { .. })) => {
            tracing::error!(%error, "could not peek at messages");
            rejection(StatusCode::INTERNAL_SERVER_ERROR, &error.to_string())
        }
        Err(PeekError::Service(error)) => {
            rejection(StatusCode::SERVICE_UNAVAILABLE, &error.to_string())
        }
    }
}

enum PeekError {
    Token,
    Service(ServiceError),
}

impl From<ServiceError> for PeekError {
    fn from(error: ServiceError) -> PeekError {
        PeekError::Service(error)
    }
}

#[derive(Debug)]
struct PeekRequest {
    state: MessageState,
    limit: usize,
    token: Option<Token>,
    filter: Filter,
}

impl PeekRequest {
    /// Parses the path segments and query parameters. On failure, returns an error message that can
    /// be sent to the client.
    fn parse(
        account: &str,
        name: &str,
        parameters: Vec<(String, String)>,
    ) -> Result<PeekRequest, String> {
        AccountId::parse(account).ok_or("the account ID must be 12 digits")?;
        QueueName::parse(name).map_err(|_| "invalid queue name")?;
        let mut request = PeekRequest {
            state: MessageState::Visible,
            limit: LIMIT_DEFAULT,
            token: None,
            filter: Filter::default(),
        };
        for (parameter, value) in parameters {
            request.set(&parameter, value)?;
        }
        Ok(request)
    }

    fn set(&mut self, parameter: &str, value: String) -> Result<(), String> {
        match parameter {
            "state" => {
                self.state = match value.as_str() {
                    "visible" => MessageState::Visible,
                    "in-flight" => MessageState::InFlight,
                    "delayed" => MessageState::Delayed,
                    _ => return Err("state must be visible, in-flight or delayed".to_owned()),
                }
            }
            "limit" => {
                let limit = value.parse().ok().filter(|limit| LIMIT.contains(limit));
                self.limit = limit.ok_or("limit must be a number from 1 to 1000")?;
            }
            "token" => self.token = Some(Token::decode(&value).ok_or("invalid pagination token")?),
            "region" => {
                Region::parse(&value).ok_or("invalid region name")?;
            }
            "body" => self.filter.body = Some(value),
            _ => match parameter.strip_prefix("attribute.") {
                Some(name) => self.filter.attributes.push((name.to_owned(), value)),
                None => return Err(format!("unknown parameter {parameter}")),
            },
        }
        Ok(())
    }

    async fn read_page<S: Store>(
        self,
        gateway: &Gateway<S>,
        queue: &Arc<QueueInfo>,
    ) -> Result<MessagesPage, PeekError> {
        let mut position = self.start_position(queue)?;
        let mut builder = PageBuilder::new(&self);
        let deadline = Instant::now() + SCAN_TIME_MAX;
        let next = loop {
            let page = gateway
                .peek(queue, self.state, position, self.limit)
                .await?;
            builder.page.scanned += page.scanned;
            let rest = builder.add(&page.messages)?;
            builder.add_unreadable(page.unreadable, rest);
            if rest.is_some() {
                break rest;
            }
            let Some(next) = page.next else { break None };
            position = next;
            if builder.is_full() || Instant::now() >= deadline {
                break Some(next);
            }
        };
        builder.page.next_token = next.map(|position| {
            let (queue, state) = (queue.id, self.state);
            let token = Token {
                queue,
                state,
                position,
            };
            token.encode()
        });
        Ok(builder.page)
    }

    /// Returns the position at which the page starts. Fails if the pagination token was issued for
    /// a different queue or a different message state.
    fn start_position(&self, queue: &Arc<QueueInfo>) -> Result<PeekPosition, PeekError> {
        match self.token {
            None => Ok(PeekPosition::default()),
            Some(token) if token.queue == queue.id && token.state == self.state => {
                Ok(token.position)
            }
            Some(_) => Err(PeekError::Token),
        }
    }
}

/// Accumulates the messages of one response page.
struct PageBuilder<'a> {
    request: &'a PeekRequest,
    page: MessagesPage,
    bytes: usize,
}

impl<'a> PageBuilder<'a> {
    fn new(request: &'a PeekRequest) -> PageBuilder<'a> {
        PageBuilder {
            request,
            page: MessagesPage::default(),
            bytes: 0,
        }
    }

    fn is_full(&self) -> bool {
        self.page.messages.len() >= self.request.limit
            || self.page.unreadable.len() >= UNREADABLE_MAX
            || self.bytes >= RESPONSE_BYTES_MAX
            || self.page.scanned >= SCANNED_MAX
    }

    /// Adds entries to the page for the messages that could not be decrypted.
    ///
    /// If the page is already full, `rest` is the position at which the next page starts. Messages
    /// at or after that position are skipped, because the next page will report them.
    fn add_unreadable(&mut self, messages: Vec<UnreadableMessage>, rest: Option<PeekPosition>) {
        let messages = messages.into_iter();
        let before = messages.filter(|it| rest.is_none_or(|rest| it.position.place < rest.place));
        self.page
            .unreadable
            .extend(before.map(|message| UndecryptableMessage {
                message_id: message.id.map(|id| id.to_string()),
                reason: message.reason,
            }));
    }

    /// Adds the messages that match the filter. If the page fills up, returns the position of the
    /// first message that did not fit.
    fn add(
        &mut self,
        messages: &[squorum_types::service::PeekedMessage],
    ) -> Result<Option<PeekPosition>, ServiceError> {
        let filter = &self.request.filter;
        for message in messages {
            let has_capacity =
                self.page.messages.len() < self.request.limit && self.bytes < RESPONSE_BYTES_MAX;
            if !has_capacity {
                return Ok(Some(message.position));
            }
            if !filter.matches_body(message) {
                continue;
            }
            let converted = to_message(message).map_err(|error| ServiceError::Internal {
                reason: error.to_string(),
            })?;
            if filter.matches_attributes(&converted) {
                self.bytes += message.body.len() + message.attributes.len();
                self.page.messages.push(converted);
            }
        }
        Ok(None)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    fn parse(parameters: &[(&str, &str)]) -> Result<PeekRequest, String> {
        let parameters = parameters.iter();
        let parameters = parameters.map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        PeekRequest::parse("000000000000", "jobs", parameters.collect())
    }

    #[test]
    fn parameters_are_parsed_and_validated() {
        let request = parse(&[]).unwrap();
        assert_eq!(
            (request.state, request.limit),
            (MessageState::Visible, LIMIT_DEFAULT)
        );
        let request = parse(&[
            ("state", "in-flight"),
            ("limit", "1000"),
            ("region", "eu-west-1"),
            ("body", "a b"),
            ("attribute.kind", "order"),
            ("attribute.MessageGroupId", "g"),
        ])
        .unwrap();
        assert_eq!(
            (request.state, request.limit),
            (MessageState::InFlight, 1000)
        );
        let attributes = [("kind", "order"), ("MessageGroupId", "g")];
        let attributes = attributes.map(|(name, value)| (name.to_owned(), value.to_owned()));
        assert_eq!(
            request.filter,
            Filter {
                body: Some("a b".to_owned()),
                attributes: attributes.to_vec(),
            }
        );
        for invalid in [
            ("state", "all"),
            ("limit", "0"),
            ("limit", "1001"),
            ("limit", "x"),
            ("token", "x"),
            ("region", ""),
            ("Body", "x"),
            ("attribute", "x"),
        ] {
            assert!(parse(&[invalid]).is_err(), "{invalid:?}");
        }
        assert!(PeekRequest::parse("1", "jobs", Vec::new()).is_err());
        assert!(PeekRequest::parse("000000000000", "a b", Vec::new()).is_err());
    }
}
