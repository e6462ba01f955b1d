//! `squorum queue peek`: shows messages of a queue without receiving them.

use std::time::{Duration, Instant};

use clap::Args;
use squorum_admin_api::messages::{LIMIT, LIMIT_DEFAULT, MessagesPage};
use squorum_client::RequestError;
use squorum_client::admin::AdminClient;
use squorum_client::output::{Output, render};
use squorum_client::transport::{TIMEOUT, percent_encode};

use super::duration::now;
use super::{QueueNameArguments, messages_table};
use crate::filter::{ContentFilter, StateFilter};
use crate::message_id::{CHARACTERS_MIN, IdError};
use crate::resource::Resource;

/// Maximum time to spend fetching pages in search of matching messages.
const SCAN_TIME_MAX: Duration = Duration::from_secs(60);

const EXAMPLES: &str = "\
Examples:
  squorum queue peek jobs --state all --search 'order 17'
  squorum queue peek jobs-dead --cause 3f9a1c07b2
  squorum queue peek jobs --id 7dad9613-ce0b-4fb1-8f95-6af628cee6d5 -o json";

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct PeekArguments {
    #[command(flatten)]
    queue: QueueNameArguments,

    /// State of the messages to show [default: visible, or all with --id]
    #[arg(long, value_enum)]
    state: Option<StateFilter>,

    /// Maximum number of messages to show, up to 1,000
    #[arg(long, value_name = "N", default_value_t = LIMIT_DEFAULT, value_parser = parse_limit)]
    limit: usize,

    /// Show the next page of results, using the token that was printed with the previous page
    #[arg(long)]
    token: Option<String>,

    /// Find the message with this ID, or with these first eight characters of an ID
    #[arg(long)]
    id: Option<String>,

    #[command(flatten)]
    content: ContentFilter,
}

fn parse_limit(text: &str) -> Result<usize, String> {
    let limit = text.parse().ok().filter(|limit| LIMIT.contains(limit));
    limit.ok_or_else(|| "must be a number from 1 to 1000".to_owned())
}

pub(super) fn run(
    admin: &AdminClient,
    arguments: &PeekArguments,
    output: Output,
) -> Result<String, RequestError> {
    let page = arguments
        .queue
        .inspect(admin, |queue| fetch_messages(admin, queue, arguments))?;
    output.choose(&page, || {
        render(&page, |page| messages_table::text(page, now()))
    })
}

/// Fetches pages until we have enough messages, reach the end of the queue, or run out of time. A
/// filtered search may need many pages, because most of them can be empty.
fn fetch_messages(
    admin: &AdminClient,
    queue: &Resource,
    arguments: &PeekArguments,
) -> Result<MessagesPage, RequestError> {
    let start = Instant::now();
    let mut result = MessagesPage {
        next_token: arguments.token.clone(),
        ..MessagesPage::default()
    };
    if let Some(id) = arguments.id.as_ref().filter(|id| id.len() < CHARACTERS_MIN) {
        return Err(RequestError::other(IdError(id.clone())));
    }
    let wanted = arguments.id.as_ref().map_or(arguments.limit, |_| 1);
    loop {
        let limit = wanted - result.messages.len();
        let path = path(queue, arguments, limit, result.next_token.as_deref());
        let page: MessagesPage = admin.get(&path, TIMEOUT)?;
        result.messages.extend(page.messages);
        result.unreadable.extend(page.unreadable);
        result.scanned += page.scanned;
        result.next_token = page.next_token;
        let is_enough = result.messages.len() >= wanted;
        if is_enough && arguments.id.is_some() {
            result.next_token = None;
        }
        if is_enough || result.next_token.is_none() || start.elapsed() >= SCAN_TIME_MAX {
            return Ok(result);
        }
    }
}

fn path(queue: &Resource, arguments: &PeekArguments, limit: usize, token: Option<&str>) -> String {
    let state = arguments.state.unwrap_or(match arguments.id {
        Some(_) => StateFilter::All,
        None => StateFilter::Visible,
    });
    let mut path = format!(
        "{}&state={}&limit={limit}",
        queue.path("/messages"),
        state.name()
    );
    for (name, value) in [("token", token), ("id", arguments.id.as_deref())] {
        path.extend(value.map(|value| format!("&{name}={}", percent_encode(value))));
    }
    path + &arguments.content.query()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use clap::Parser;
    use squorum_client::admin::testing::{http, serve};
    use squorum_client::reference::Kind;

    use super::*;

    #[derive(Parser)]
    struct Cli {
        #[command(flatten)]
        arguments: PeekArguments,
    }

    fn jobs() -> Resource {
        Resource::parse(Kind::Queue, "000000000000/us-east-1/jobs").unwrap()
    }

    fn arguments(extra: &[&str]) -> Result<PeekArguments, clap::Error> {
        let words = ["peek", "jobs"].iter().chain(extra);
        Cli::try_parse_from(words).map(|cli| cli.arguments)
    }

    #[test]
    fn pages_are_fetched_until_the_limit_is_reached() {
        let message = r#"{"MessageId": "m", "MD5OfBody": "", "Attributes": {}, "Partition": 0,
            "State": "visible"}"#;
        let page = |messages: &str, token: &str| {
            let body =
                format!(r#"{{"messages": [{messages}], "next_token": {token}, "scanned": 5}}"#);
            http("200 OK", &body)
        };
        let (admin, server) = serve(&[
            &page("", "\"A\""),
            &page(message, "\"B\""),
            &page(&format!("{message},{message}"), "\"C\""),
        ]);
        let extra = ["--limit", "3", "--body", "a b"];
        let found = fetch_messages(&admin, &jobs(), &arguments(&extra).unwrap()).unwrap();
        assert_eq!((found.messages.len(), found.scanned), (3, 15));
        assert_eq!(found.next_token.as_deref(), Some("C"));
        let prefix = "GET /queues/000000000000/jobs/messages?region=us-east-1&state=visible";
        assert_eq!(
            server.join().unwrap(),
            [
                format!("{prefix}&limit=3&body=a%20b HTTP/1.1"),
                format!("{prefix}&limit=3&token=A&body=a%20b HTTP/1.1"),
                format!("{prefix}&limit=2&token=B&body=a%20b HTTP/1.1"),
            ]
        );
    }

    #[test]
    fn filters_are_sent_as_query_parameters() {
        let extra = [
            ["--state", "in-flight"],
            ["--attribute", "kind=a=b"],
            ["--attribute", "MessageGroupId=g"],
        ];
        let arguments = arguments(extra.as_flattened()).unwrap();
        let path = path(&jobs(), &arguments, 10, None);
        let conditions = "state=in-flight&limit=10&attribute.kind=a%3Db&attribute.MessageGroupId=g";
        assert!(path.ends_with(conditions), "{path}");
    }

    #[test]
    fn invalid_arguments_are_rejected() {
        for invalid in [
            ["--limit", "0"],
            ["--limit", "1001"],
            ["--state", "any"],
            ["--attribute", "kind"],
            ["--attribute", "=order"],
        ] {
            assert!(arguments(&invalid).is_err(), "{invalid:?}");
        }
    }
}
