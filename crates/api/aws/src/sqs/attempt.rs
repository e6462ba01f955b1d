//! Identifies requests that are retries of the same SDK call.
//!
//! AWS SDKs send an invocation ID and an attempt number in the request headers. If an SDK gets no
//! response, it resends the request with the same invocation ID and a higher attempt number.
//!
//! We only track retries for actions that modify a queue. Actions on messages do not need this,
//! because their retries are handled with receipt handles and deduplication IDs.

use http::request::Parts;
use serde::Deserialize;
use sha2::{Digest, Sha256};
use squorum_aws_protocol::parse;
use squorum_pipeline::Category;
use squorum_types::{Attempt, Caller};

use crate::shape::Text;
use crate::sqs::generated::Action;
use crate::sqs::validation::QueueAddress;

const ID: &str = "amz-sdk-invocation-id";
/// The header that carries the attempt number, as in `attempt=2; max=3`. Its fields can appear in
/// any order.
const REQUEST: &str = "amz-sdk-request";
/// We do not track retries of requests whose body is larger than this, because tracking requires
/// parsing the body a second time to find the queue. Only requests that modify a queue are tracked,
/// and valid ones are never this large.
const BODY_BYTES_MAX: usize = 1 << 20;

/// The request parameters that can name the queue being modified. Each action uses at most one of
/// them.
#[derive(Default, Deserialize)]
struct QueueParameters<'a> {
    #[serde(borrow, rename = "QueueUrl")]
    queue_url: Option<Text<'a>>,
    #[serde(borrow, rename = "QueueName")]
    queue_name: Option<Text<'a>>,
    #[serde(borrow, rename = "SourceArn")]
    source_arn: Option<Text<'a>>,
    #[serde(borrow, rename = "TaskHandle")]
    task_handle: Option<Text<'a>>,
}

/// Returns the call ID and attempt number of a request. Returns `None` if the action does not
/// modify a queue or the client did not send the retry headers.
pub(crate) fn from_request(
    action: Action,
    head: &Parts,
    body: &[u8],
    caller: &Caller,
) -> Option<Attempt> {
    if action.declaration().category != Category::Write || body.len() > BODY_BYTES_MAX {
        return None;
    }
    let id = head.headers.get(ID).filter(|id| !id.is_empty())?;
    let number = number(head)?;
    let queue = parse::<QueueParameters<'_>>(body).ok()?.text(head, caller);
    let parts = [
        caller.principal.as_bytes(),
        caller.account.as_str().as_bytes(),
        caller.region.as_str().as_bytes(),
        action.as_str().as_bytes(),
        id.as_bytes(),
        queue.as_bytes(),
    ];
    // Join the parts with zero bytes. This is unambiguous, because only the last part can itself
    // contain a zero byte.
    let digest: [u8; 32] = Sha256::digest(parts.join(&0)).into();
    let mut call = [0; 16];
    call.copy_from_slice(&digest[..16]);
    Some(Attempt { call, number })
}

/// Returns the attempt number of a request, which starts at 1.
pub(crate) fn number(head: &Parts) -> Option<u32> {
    let request = head.headers.get(REQUEST)?.to_str().ok()?;
    let mut parts = request.split(';').map(str::trim);
    let number = parts.find_map(|part| part.strip_prefix("attempt="))?;
    number.parse().ok().filter(|number| *number > 0)
}

impl QueueParameters<'_> {
    /// Returns a string that identifies the queue, independent of the host and format of its URL.
    fn text(self, head: &Parts, caller: &Caller) -> String {
        let given = self.queue_name.or(self.source_arn).or(self.task_handle);
        if let Some(given) = given {
            return given.into_string();
        }
        let address = QueueAddress::from_request(self.queue_url.as_ref(), head.uri.path());
        address.map_or_else(
            |_| String::new(),
            |QueueAddress { account, name }| {
                let account = account.as_ref().unwrap_or(&caller.account);
                format!("{account}/{name}")
            },
        )
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::net::IpAddr;

    use super::*;

    const URL: &str = r#"{"QueueUrl":"http://one:9324/000000000000/orders"}"#;

    fn attempt(action: Action, headers: &[(&str, &str)], body: &str) -> Option<Attempt> {
        let request = http::Request::post("/");
        let request = headers.iter().fold(request, |request, (name, value)| {
            request.header(*name, *value)
        });
        let (head, ()) = request.body(()).unwrap().into_parts();
        let caller =
            squorum_pipeline::unverified_caller(&head, IpAddr::from([127, 0, 0, 1]), String::new());
        from_request(action, &head, body.as_bytes(), &caller)
    }

    fn purge(id: &str, request: &str, body: &str) -> Option<Attempt> {
        attempt(Action::PurgeQueue, &[(ID, id), (REQUEST, request)], body)
    }

    #[test]
    fn attempts_are_numbered_by_two_headers() {
        for (request, number) in [
            ("attempt=1; max=3", Some(1)),
            ("ttl=20260101T000000Z; attempt=12; max=3", Some(12)),
            ("attempt=2", Some(2)),
            ("attempt=0; max=3", None),
            ("attempt=-1", None),
            ("attempt=", None),
            ("max=3", None),
        ] {
            let found = purge("id", request, URL).map(|attempt| attempt.number);
            assert_eq!(found, number, "{request}");
        }
        assert_eq!(purge("", "attempt=1", URL), None);
        assert_eq!(attempt(Action::PurgeQueue, &[(ID, "id")], URL), None);
        let number = [(REQUEST, "attempt=1")];
        assert_eq!(attempt(Action::PurgeQueue, &number, URL), None);
        let headers = [(ID, "id"), (REQUEST, "attempt=1")];
        assert_eq!(attempt(Action::SendMessage, &headers, URL), None);
    }

    #[test]
    fn a_call_is_identified_by_its_id_caller_action_and_queue() {
        let first = purge("id", "attempt=1", URL).unwrap().call;
        let elsewhere = URL.replace("one:9324", "two");
        assert_eq!(purge("id", "attempt=2", &elsewhere).unwrap().call, first);
        let short = r#"{"QueueUrl":"orders"}"#;
        assert_eq!(purge("id", "attempt=2", short).unwrap().call, first);

        let headers = [(ID, "id"), (REQUEST, "attempt=1")];
        let other_caller = "Credential=111122223333/20260101/us-east-1/sqs/aws4_request";
        let signed = [&headers[..], &[("Authorization", other_caller)]].concat();
        let others = [
            purge("di", "attempt=1", URL),
            purge("id", "attempt=1", &URL.replace("orders", "others")),
            attempt(Action::DeleteQueue, &headers, URL),
            attempt(Action::PurgeQueue, &signed, URL),
        ];
        for other in others {
            assert_ne!(other.unwrap().call, first);
        }
    }

    #[test]
    fn the_call_id_depends_on_the_queue_parameter() {
        let headers = [(ID, "id"), (REQUEST, "attempt=1")];
        for (action, parameter) in [
            (Action::CreateQueue, "QueueName"),
            (Action::StartMessageMoveTask, "SourceArn"),
            (Action::CancelMessageMoveTask, "TaskHandle"),
            (Action::TagQueue, "QueueUrl"),
        ] {
            let call = |value: &str| {
                let body = format!(r#"{{"{parameter}":"{value}"}}"#);
                attempt(action, &headers, &body).unwrap().call
            };
            assert_ne!(call("a"), call("b"), "{parameter}");
        }
    }
}
