//! The query parameters of a peek.

use std::time::Duration;

use squorum_admin_api::messages::{LIMIT, LIMIT_DEFAULT, TIME_LIMIT_MS};
use squorum_management::IdStart;
use squorum_types::service::{MessageState, PeekPosition, QueueInfo};
use squorum_types::{MessageId, Region};

use super::causes::is_group_id;
use super::filter::Filter;
use super::token::Token;
use super::{RequestError, invalid};

#[derive(Debug)]
pub(super) struct PeekRequest {
    /// The state of the messages, or `None` for any state.
    pub(super) state: Option<MessageState>,
    pub(super) id: Option<MessageId>,
    /// The first characters of the ID, if it is not complete.
    pub(super) id_start: Option<String>,
    pub(super) limit: usize,
    pub(super) time_limit: Duration,
    pub(super) token: Option<Token>,
    pub(super) filter: Filter,
}

impl PeekRequest {
    /// Parses the query parameters. On failure, returns an error message that can be sent to the
    /// client.
    pub(super) fn parse(parameters: Vec<(String, String)>) -> Result<PeekRequest, String> {
        let has_id = parameters.iter().any(|(name, _)| name == "id");
        let mut request = PeekRequest {
            state: (!has_id).then_some(MessageState::Visible),
            id: None,
            id_start: None,
            limit: LIMIT_DEFAULT,
            time_limit: Duration::from_millis(*TIME_LIMIT_MS.end()),
            token: None,
            filter: Filter::default(),
        };
        for (parameter, value) in parameters {
            request.set(&parameter, value)?;
        }
        Ok(request)
    }

    /// Returns the position at which the page starts.
    pub(super) fn start(&self, queue: &QueueInfo) -> Result<PeekPosition, RequestError> {
        match self.token {
            None => Ok(PeekPosition::default()),
            Some(token) if token.queue == queue.id && token.state == self.state => {
                Ok(token.position)
            }
            Some(_) => Err(invalid(
                "the token was issued for a different queue or message state",
            )),
        }
    }

    /// Returns the token of the page that starts at `position`.
    pub(super) fn token_for(&self, queue: &QueueInfo, position: PeekPosition) -> String {
        let token = Token {
            queue: queue.id,
            state: self.state,
            position,
        };
        token.encode()
    }

    fn set(&mut self, parameter: &str, value: String) -> Result<(), String> {
        match parameter {
            "state" => {
                self.state = match value.as_str() {
                    "visible" => Some(MessageState::Visible),
                    "in-flight" => Some(MessageState::InFlight),
                    "delayed" => Some(MessageState::Delayed),
                    "all" => None,
                    _ => return Err("state must be visible, in-flight, delayed or all".to_owned()),
                }
            }
            "id" => {
                IdStart::parse(&value)
                    .ok_or("id must be a message ID, or at least its first eight characters")?;
                self.id = parse_id(&value);
                self.id_start = self.id.is_none().then_some(value);
            }
            "limit" => {
                let limit = value.parse().ok().filter(|limit| LIMIT.contains(limit));
                self.limit = limit.ok_or("limit must be a number from 1 to 1000")?;
            }
            "time_limit_ms" => {
                let limit = value.parse().ok().filter(|it| TIME_LIMIT_MS.contains(it));
                let limit = limit.ok_or("time_limit_ms must be a number from 50 to 2000")?;
                self.time_limit = Duration::from_millis(limit);
            }
            "token" => self.token = Some(Token::decode(&value).ok_or("invalid pagination token")?),
            "region" => {
                Region::parse(&value).ok_or("invalid region name")?;
            }
            "cause" if is_group_id(&value) => self.filter.cause = Some(value),
            "cause" => {
                return Err("cause must be an ID that `squorum queue causes` lists".to_owned());
            }
            "body" => self.filter.body = Some(value),
            "search" => self.filter.search = Some(value),
            _ => match parameter.strip_prefix("attribute.") {
                Some(name) => self.filter.attributes.push((name.to_owned(), value)),
                None => return Err(format!("unknown parameter {parameter}")),
            },
        }
        Ok(())
    }
}

fn parse_id(text: &str) -> Option<MessageId> {
    let mut id = [0; 16];
    hex::decode_to_slice(text.replace('-', ""), &mut id).ok()?;
    Some(MessageId(id))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    fn parse(parameters: &[(&str, &str)]) -> Result<PeekRequest, String> {
        let parameters = parameters.iter();
        let parameters = parameters.map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        PeekRequest::parse(parameters.collect())
    }

    #[test]
    fn parameters_are_parsed_and_validated() {
        let request = parse(&[]).unwrap();
        assert_eq!(
            (request.state, request.limit),
            (Some(MessageState::Visible), LIMIT_DEFAULT)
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
            (Some(MessageState::InFlight), 1000)
        );
        let attributes = [("kind", "order"), ("MessageGroupId", "g")];
        let attributes = attributes.map(|(name, value)| (name.to_owned(), value.to_owned()));
        assert_eq!(
            request.filter,
            Filter {
                body: Some("a b".to_owned()),
                attributes: attributes.to_vec(),
                ..Filter::default()
            }
        );
        for invalid in [
            ("state", "any"),
            ("id", "17"),
            ("time_limit_ms", "49"),
            ("time_limit_ms", "2001"),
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
    }

    #[test]
    fn a_search_by_id_covers_all_states_unless_one_is_given() {
        let id = ("id", "11111111-1111-1111-1111-111111111111");
        let request = parse(&[id]).unwrap();
        assert_eq!(
            (request.state, request.id),
            (None, Some(MessageId([0x11; 16])))
        );
        let request = parse(&[("state", "delayed"), id]).unwrap();
        assert_eq!(request.state, Some(MessageState::Delayed));
    }
}
