//! Who may ask what of the admin port.
//!
//! | route | right |
//! |---|---|
//! | `/health/…` | none |
//! | `/metrics` | `squorum:GetMetrics` |
//! | messages of a queue | `squorum:PeekMessages` on the queue |
//! | `/policy/explain` | `squorum:ExplainPolicy` |
//! | `POST /keys` | `squorum:RotateKeys` |
//! | `POST /nodes`, `POST /upgrade` | `squorum:ChangeMembers` |
//! | `/access` | none but the node's owner, who may do everything else, too |
//! | everything else | `squorum:GetStatus` |

use axum::extract::Query;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::header::AUTHORIZATION;
use http::request::Parts;
use http::{HeaderMap, Method, Uri};
use percent_encoding::percent_decode_str;
use squorum_aws::{AccessError, Demand, Knock, Requester};
use squorum_http::Origin;
use squorum_identities::{AccessState, Identities};
use squorum_store::Store;
use squorum_types::{AccountId, Region};

use crate::state::{AdminState, Running};

/// The service that signatures for this port are made for.
pub const SERVICE: &str = "squorum";

/// What a route asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Right {
    Nothing,
    /// To read the node's data directory.
    Ownership,
    Action {
        action: &'static str,
        resource: String,
        account: AccountId,
    },
}

impl Right {
    fn of(head: &Parts) -> Right {
        let path = head.uri.path();
        if path.starts_with("/health/") {
            return Right::Nothing;
        }
        if path == "/access" {
            return Right::Ownership;
        }
        let action = match path {
            "/metrics" => "squorum:GetMetrics",
            "/policy/explain" => "squorum:ExplainPolicy",
            "/keys" if !is_read(&head.method) => "squorum:RotateKeys",
            _ if !is_read(&head.method) => "squorum:ChangeMembers",
            _ if is_peek(head) => "squorum:PeekMessages",
            _ => "squorum:GetStatus",
        };
        // `/queues/{account}/{name}` is about the account's own. The routes decode both.
        let parts = path.strip_prefix("/queues/").unwrap_or_default().split('/');
        let mut parts = parts.map(|part| percent_decode_str(part).decode_utf8_lossy());
        let account = parts.next().and_then(|account| AccountId::parse(&account));
        let name = parts.next().filter(|_| account.is_some());
        let account = account.unwrap_or_default();
        let resource = match name {
            Some(name) => {
                let region = region(&head.uri);
                format!("arn:{}:sqs:{region}:{account}:{name}", region.partition())
            }
            None => format!("arn:aws:squorum:{}:{account}:cluster", Region::DEFAULT),
        };
        Right::Action {
            action,
            resource,
            account,
        }
    }
}

/// The region that the routes look for a queue in.
fn region(uri: &Uri) -> Region {
    let parameters = Query::<Vec<(String, String)>>::try_from_uri(uri);
    let parameters = parameters.map(|Query(parameters)| parameters);
    let mut parameters = parameters.unwrap_or_default().into_iter().rev();
    let region = parameters.find(|(name, _)| name == "region");
    let region = region.and_then(|(_, region)| Region::parse(&region));
    region.unwrap_or_default()
}

pub(crate) fn is_read(method: &Method) -> bool {
    matches!(*method, Method::GET | Method::HEAD)
}

/// What load balancers ask, which know nothing of keys and certificates.
pub(crate) fn is_health(head: &Parts) -> bool {
    Right::of(head) == Right::Nothing
}

/// What tells how a node is, also while it starts or is cut off.
pub(crate) fn is_monitoring(head: &Parts) -> bool {
    is_read(&head.method) && matches!(head.uri.path(), "/status" | "/metrics")
}

/// What shows the content of messages.
pub(crate) fn is_peek(head: &Parts) -> bool {
    let path = head.uri.path();
    path.ends_with("/messages") && !path.starts_with("/topics/")
}

/// Why somebody was not let in, and who he is, if he has proved it.
#[derive(Clone, Debug)]
pub(crate) struct Refusal {
    pub(crate) error: AccessError,
    pub(crate) requester: Option<Box<Requester>>,
}

impl<E: Into<AccessError>> From<E> for Refusal {
    fn from(error: E) -> Refusal {
        Refusal {
            error: error.into(),
            requester: None,
        }
    }
}

/// Who was let in.
#[derive(Clone, Debug)]
pub(crate) enum Visitor {
    /// Nobody had to say who he is.
    Anybody,
    /// Nobody can be asked who he is before there is a node: there is nothing to see but how far it is.
    Early,
    /// Whoever can read the node's data directory.
    Owner,
    Known(Box<Requester>),
}

/// Lets a request in, or says why not.
pub(crate) async fn admit<S: Store>(
    state: &AdminState<S>,
    head: &Parts,
    body: &[u8],
    origin: &Origin,
) -> Result<Visitor, Refusal> {
    let right = Right::of(head);
    if right == Right::Nothing {
        return Ok(Visitor::Anybody);
    }
    if state.owner.is_in(&head.headers) {
        return Ok(Visitor::Owner);
    }
    let Right::Action {
        action,
        resource,
        account,
    } = right
    else {
        return Err(AccessError::NotTheOwner.into());
    };
    let Some(running) = state.running() else {
        return Ok(Visitor::Early);
    };
    let gateway = running.node.gateway();
    // Monitoring goes on without a majority, as long as it needs no key.
    if is_monitoring(head)
        && gateway
            .access_now()
            .is_ok_and(|it| it.state != AccessState::Closed)
    {
        return Ok(Visitor::Anybody);
    }
    let is_change = !is_read(&head.method);
    match gateway.access().await?.state {
        AccessState::Open => return Ok(Visitor::Anybody),
        AccessState::Prepared if !is_change => return Ok(Visitor::Anybody),
        AccessState::Prepared | AccessState::Closed => {}
    }
    let knock = Knock {
        head,
        body,
        origin,
        services: &[SERVICE],
    };
    let requester = Box::new(identify(&running, knock).await?);
    let region = requester.region().cloned().unwrap_or_default();
    let demand = Demand::new(action, &resource, account.as_str(), &region);
    match running.gate.authorize_strictly(&requester, demand) {
        Ok(()) => Ok(Visitor::Known(requester)),
        Err(error) => Err(Refusal {
            error,
            requester: Some(requester),
        }),
    }
}

/// Scrapers of metrics cannot sign: they send key and secret as name and password.
async fn identify<S: Store>(
    running: &Running<S>,
    knock: Knock<'_>,
) -> Result<Requester, AccessError> {
    let gateway = &**running.node.gateway();
    match basic(&knock.head.headers).filter(|_| knock.head.uri.path() == "/metrics") {
        Some((id, secret)) => {
            running
                .gate
                .identify_by_secret(gateway, knock, &id, &secret)
                .await
        }
        None => running.gate.identify_strictly(gateway, knock).await,
    }
}

fn basic(headers: &HeaderMap) -> Option<(String, String)> {
    let value = headers.get(AUTHORIZATION)?.to_str().ok()?;
    let (scheme, encoded) = value.split_once(' ')?;
    if !scheme.eq_ignore_ascii_case("basic") {
        return None;
    }
    let text = String::from_utf8(STANDARD.decode(encoded.trim()).ok()?).ok()?;
    let (id, secret) = text.split_once(':')?;
    Some((id.to_owned(), secret.to_owned()))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    fn right(method: Method, uri: &str) -> String {
        let request = http::Request::builder().method(method).uri(uri).body(());
        match Right::of(&request.unwrap().into_parts().0) {
            Right::Nothing => "nothing".to_owned(),
            Right::Ownership => "ownership".to_owned(),
            Right::Action {
                action, resource, ..
            } => format!("{action} {resource}"),
        }
    }

    #[test]
    fn every_route_asks_for_something_but_health() {
        let cluster = "arn:aws:squorum:us-east-1:000000000000:cluster";
        let queue = "arn:aws:sqs:us-east-1:111122223333:orders";
        for (method, uri, expected) in [
            (Method::GET, "/health/live", "nothing".to_owned()),
            (Method::GET, "/health/ready?x=1", "nothing".to_owned()),
            (
                Method::GET,
                "/healthy",
                format!("squorum:GetStatus {cluster}"),
            ),
            (Method::POST, "/access", "ownership".to_owned()),
            (
                Method::GET,
                "/metrics?names=cloudwatch",
                format!("squorum:GetMetrics {cluster}"),
            ),
            (
                Method::GET,
                "/status",
                format!("squorum:GetStatus {cluster}"),
            ),
            (
                Method::GET,
                "/queues",
                format!("squorum:GetStatus {cluster}"),
            ),
            (
                Method::GET,
                "/queues/111122223333/orders",
                format!("squorum:GetStatus {queue}"),
            ),
            (
                Method::GET,
                "/queues/111122223333/orders/messages",
                format!("squorum:PeekMessages {queue}"),
            ),
            (
                Method::GET,
                "/queues/%3111122223333/ord%65rs/messages",
                format!("squorum:PeekMessages {queue}"),
            ),
            (
                Method::GET,
                "/queues/111122223333/orders/messages?region=eu-west-1&region=cn-north-1",
                "squorum:PeekMessages arn:aws-cn:sqs:cn-north-1:111122223333:orders".to_owned(),
            ),
            (
                Method::HEAD,
                "/status",
                format!("squorum:GetStatus {cluster}"),
            ),
            (
                Method::GET,
                "/policy/explain?anonymous",
                format!("squorum:ExplainPolicy {cluster}"),
            ),
            (
                Method::POST,
                "/nodes",
                format!("squorum:ChangeMembers {cluster}"),
            ),
            (
                Method::POST,
                "/anything",
                format!("squorum:ChangeMembers {cluster}"),
            ),
        ] {
            assert_eq!(right(method, uri), expected, "{uri}");
        }
    }
}
