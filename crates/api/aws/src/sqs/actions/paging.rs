//! Pagination for actions that list queues.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use squorum_types::limits::LIST_QUEUES_MAX;
use squorum_types::service::{Page, QueueList};
use squorum_types::{AccountId, QueueName};

use crate::shape::{Integer, List, Text};
use crate::sqs::context::Context;
use crate::sqs::error::ApiError;
use crate::sqs::validation::check_max_results;

/// The validated pagination parameters of a request.
#[derive(Debug)]
pub(super) struct Paging {
    pub(super) page: Page,
    /// Whether the request set `MaxResults`. A `NextToken` is returned only if it did.
    wants_token: bool,
}

impl Paging {
    pub(super) fn new(
        max_results: Option<Integer>,
        next_token: Option<&str>,
    ) -> Result<Paging, ApiError> {
        let count_max = check_max_results(max_results)?;
        let after = match next_token {
            None | Some("") => None,
            Some(_) if count_max.is_none() => {
                return Err(ApiError::ParameterRejected(
                    "MaxResults is a mandatory parameter when you provide a value for NextToken.",
                ));
            }
            Some(token) => Some(decode_token(token)?),
        };
        Ok(Paging {
            page: Page {
                after,
                count_max: count_max.unwrap_or(LIST_QUEUES_MAX),
            },
            wants_token: count_max.is_some(),
        })
    }

    /// Returns the queue URLs on this page and the token for the next page, if any.
    pub(super) fn render(
        &self,
        context: &Context<'_>,
        account: &AccountId,
        list: &QueueList,
    ) -> (List<Text<'static>>, Option<Text<'static>>) {
        let last = list.queues.last();
        let last = last.filter(|_| self.wants_token && list.has_more);
        let url = |(_, name): &(_, _)| Text::from(context.queue_url(account, name));
        let urls = Vec::from_iter(list.queues.iter().map(url));
        let token = last.map(|(_, name)| encode_token(name).into());
        (urls.into(), token)
    }
}

fn encode_token(last: &QueueName) -> String {
    URL_SAFE_NO_PAD.encode(last.as_str())
}

fn decode_token(token: &str) -> Result<QueueName, ApiError> {
    let bytes = URL_SAFE_NO_PAD.decode(token).ok();
    let name = bytes.and_then(|bytes| String::from_utf8(bytes).ok());
    let name = name.and_then(|name| QueueName::parse(&name).ok());
    name.ok_or(ApiError::ParameterRejected(
        "Invalid or expired next token.",
    ))
}
