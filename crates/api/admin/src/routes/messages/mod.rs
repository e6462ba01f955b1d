//! `GET /queues/{account}/{name}/messages`: shows messages as JSON without receiving them.
//!
//! | parameter | |
//! |---|---|
//! | `state` | `visible` (default), `in-flight` or `delayed` |
//! | `limit` | messages of one answer, 10 if not given, 1,000 at most |
//! | `token` | of the page before |
//! | `body` | only messages with this text in their bodies |
//! | `attribute.NAME` | only messages whose attribute NAME has this value; any number of these |
//! | `region` | of the queue |

mod convert;
mod filter;
mod token;

use std::sync::Arc;
use std::time::Duration;

use axum::Extension;
use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use squorum_admin_api::messages::{LIMIT, LIMIT_DEFAULT, MessagesPage, ShownUnreadable};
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

/// An answer is given after this time, or so many messages and bytes, with what was found.
const LOOK_TIME_MAX: Duration = Duration::from_secs(2);
const LOOKED_AT_MAX: usize = 50_000;
const UNREADABLE_MAX: usize = 1_000;
const ANSWER_BYTES_MAX: usize = 2 << 20;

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
        return rejection(StatusCode::SERVICE_UNAVAILABLE, &state.waits_for());
    };
    let Some(queue) = &target.queue else {
        return rejection(StatusCode::NOT_FOUND, "the queue does not exist");
    };
    match request.answer(running.node.gateway(), queue).await {
        Ok(answer) => json(&answer),
        Err(PeekError::Token) => rejection(
            StatusCode::BAD_REQUEST,
            "the token is none of this queue and state",
        ),
        Err(PeekError::Service(ServiceError::QueueDoesNotExist)) => {
            rejection(StatusCode::NOT_FOUND, "the queue does not exist")
        }
        Err(PeekError::Service(error @ ServiceError::Internal { .. })) => {
            tracing::error!(%error, "messages cannot be shown");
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
    /// `Err` says what is wrong.
    fn parse(
        account: &str,
        name: &str,
        parameters: Vec<(String, String)>,
    ) -> Result<PeekRequest, String> {
        AccountId::parse(account).ok_or("an account has 12 digits")?;
        QueueName::parse(name).map_err(|_| "no queue can have this name")?;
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
                    _ => return Err("state is visible, in-flight or delayed".to_owned()),
                }
            }
            "limit" => {
                let limit = value.parse().ok().filter(|limit| LIMIT.contains(limit));
                self.limit = limit.ok_or("limit is a number from 1 to 1000")?;
            }
            "token" => self.token = Some(Token::decode(&value).ok_or("this is no token")?),
            "region" => {
                Region::parse(&value).ok_or("no region can have this name")?;
            }
            "body" => self.filter.body = Some(value),
            _ => match parameter.strip_prefix("attribute.") {
                Some(name) => self.filter.attributes.push((name.to_owned(), value)),
                None => return Err(format!("there is no parameter {parameter}")),
            },
        }
        Ok(())
    }

    async fn answer<S: Store>(
        self,
        gateway: &Gateway<S>,
        queue: &Arc<QueueInfo>,
    ) -> Result<MessagesPage, PeekError> {
        let mut position = self.begin(queue)?;
        let mut look = Look::new(&self);
        let deadline = Instant::now() + LOOK_TIME_MAX;
        let next = loop {
            let page = gateway
                .peek(queue, self.state, position, self.limit)
                .await?;
            look.answer.looked_at += page.looked_at;
            let rest = look.take(&page.messages)?;
            look.take_unreadable(page.unreadable, rest);
            if rest.is_some() {
                break rest;
            }
            let Some(next) = page.next else { break None };
            position = next;
            if look.is_full() || Instant::now() >= deadline {
                break Some(next);
            }
        };
        look.answer.next_token = next.map(|position| {
            let (queue, state) = (queue.id, self.state);
            let token = Token {
                queue,
                state,
                position,
            };
            token.encode()
        });
        Ok(look.answer)
    }

    /// Where the page begins.
    fn begin(&self, queue: &Arc<QueueInfo>) -> Result<PeekPosition, PeekError> {
        match self.token {
            None => Ok(PeekPosition::default()),
            Some(token) if token.queue == queue.id && token.state == self.state => {
                Ok(token.position)
            }
            Some(_) => Err(PeekError::Token),
        }
    }
}

/// An answer that is being gathered.
struct Look<'a> {
    request: &'a PeekRequest,
    answer: MessagesPage,
    bytes: usize,
}

impl<'a> Look<'a> {
    fn new(request: &'a PeekRequest) -> Look<'a> {
        Look {
            request,
            answer: MessagesPage::default(),
            bytes: 0,
        }
    }

    fn is_full(&self) -> bool {
        self.answer.messages.len() >= self.request.limit
            || self.answer.unreadable.len() >= UNREADABLE_MAX
            || self.bytes >= ANSWER_BYTES_MAX
            || self.answer.looked_at >= LOOKED_AT_MAX
    }

    /// Adds the unreadable messages that come before `rest`, where the next page begins.
    fn take_unreadable(&mut self, messages: Vec<UnreadableMessage>, rest: Option<PeekPosition>) {
        let messages = messages.into_iter();
        let before = messages.filter(|it| rest.is_none_or(|rest| it.position.place < rest.place));
        self.answer
            .unreadable
            .extend(before.map(|message| ShownUnreadable {
                message_id: message.id.map(|id| id.to_string()),
                reason: message.reason,
            }));
    }

    /// Adds the messages that pass the filter. Returns the position of the first one that has no room.
    fn take(
        &mut self,
        messages: &[squorum_types::service::PeekedMessage],
    ) -> Result<Option<PeekPosition>, ServiceError> {
        let filter = &self.request.filter;
        for message in messages {
            let has_room =
                self.answer.messages.len() < self.request.limit && self.bytes < ANSWER_BYTES_MAX;
            if !has_room {
                return Ok(Some(message.position));
            }
            if !filter.takes_body(message) {
                continue;
            }
            let shown = to_message(message).map_err(|error| ServiceError::Internal {
                reason: error.to_string(),
            })?;
            if filter.takes_attributes(&shown) {
                self.bytes += message.body.len() + message.attributes.len();
                self.answer.messages.push(shown);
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
    fn parameters() {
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
        for wrong in [
            ("state", "all"),
            ("limit", "0"),
            ("limit", "1001"),
            ("limit", "x"),
            ("token", "x"),
            ("region", ""),
            ("Body", "x"),
            ("attribute", "x"),
        ] {
            assert!(parse(&[wrong]).is_err(), "{wrong:?}");
        }
        assert!(PeekRequest::parse("1", "jobs", Vec::new()).is_err());
        assert!(PeekRequest::parse("000000000000", "a b", Vec::new()).is_err());
    }
}
