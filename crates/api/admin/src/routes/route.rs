//! Types for declaring a route and its access rule.

use std::pin::Pin;
use std::sync::Arc;

use axum::extract::Request;
use axum::handler::Handler;
use axum::response::Response;
use http::Method;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use squorum_admin_api::SERVICE;
use squorum_pipeline::{Action, Category, Permission, Signature};
use squorum_store::Store;
use squorum_types::service::QueueInfo;

use crate::state::AdminState;

/// Determines who may call a route. Where a variant contains a string, it is the name of the
/// permission that the caller needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Rule {
    /// Allows any caller, even over plain HTTP on a node that requires TLS.
    Public,
    /// Requires the owner token from the node's data directory. The token also grants access to
    /// every other route.
    Owner,
    /// The caller must have the given permission for the cluster as a whole.
    Cluster(&'static str),
    /// Like `Cluster`, but the route is also available while the node is starting. If
    /// authentication is disabled, the route does not need a quorum either.
    Status(&'static str),
    /// Like `Status`, but the route also accepts HTTP Basic authentication.
    Metrics(&'static str),
    /// The caller must have the given permission for the queue that is named in the path.
    Queue(&'static str),
    /// Like `Queue`, but used for a route that returns the contents of messages.
    Messages(&'static str),
}

/// The resource that a request path identifies. Handlers receive it as an
/// `Extension<Authorized<Target>>`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Target {
    /// The decoded `{account}` path segment. If the route's path has no `{account}` and `{name}`
    /// segments, both this field and `name` are empty.
    pub(crate) account: String,
    pub(crate) name: String,
    /// The queue that is named in the path. This is `None` if the route does not operate on a queue
    /// or if the queue does not exist.
    pub(crate) queue: Option<Arc<QueueInfo>>,
}

type Reply = Pin<Box<dyn Future<Output = Response> + Send>>;

pub(crate) struct Route<S> {
    pub(crate) method: Method,
    pub(crate) path: &'static str,
    pub(crate) rule: Rule,
    /// Decodes the request body for the audit log, using the same type as the handler.
    pub(crate) parameters: fn(&[u8]) -> Option<Value>,
    pub(crate) handler: Box<dyn Fn(Request, AdminState<S>) -> Reply + Send + Sync>,
}

impl<S: Store> Route<S> {
    pub(crate) fn get<T: 'static>(
        path: &'static str,
        rule: Rule,
        handler: impl Handler<T, AdminState<S>>,
    ) -> Route<S> {
        Route {
            method: Method::GET,
            path,
            rule,
            parameters: |_| None,
            handler: Box::new(move |request, state| Box::pin(handler.clone().call(request, state))),
        }
    }

    /// Creates a POST route whose JSON body has the type `B`.
    pub(crate) fn post<B: DeserializeOwned + Serialize, T: 'static>(
        path: &'static str,
        rule: Rule,
        handler: impl Handler<T, AdminState<S>>,
    ) -> Route<S> {
        Route {
            method: Method::POST,
            parameters: |body| {
                let body =
                    Some(body).filter(|body| body.len() <= super::request::JSON_BYTES_MAX)?;
                serde_json::to_value(serde_json::from_slice::<B>(body).ok()?).ok()
            },
            ..Route::get(path, rule, handler)
        }
    }

    /// Returns the description of this route that the request pipeline needs to authorize and audit
    /// a request. `name` is the event name for the audit log.
    pub(crate) fn action<'a>(&self, name: &'a str) -> Action<'a> {
        use Rule::{Cluster, Messages, Metrics, Owner, Public, Queue, Status};
        let (signature, category) = match self.rule {
            Public => (Signature::Link, Category::Monitoring),
            Messages(_) => (Signature::Required, Category::Peek),
            _ if self.method == Method::GET => (Signature::Required, Category::Monitoring),
            _ => (Signature::RequiredOncePrepared, Category::Write),
        };
        Action {
            service: SERVICE,
            name,
            permission: match self.rule {
                Public => Permission::None,
                Owner => Permission::Owner,
                Cluster(it) | Status(it) | Metrics(it) | Queue(it) | Messages(it) => {
                    Permission::Policy(it)
                }
            },
            signature,
            category,
        }
    }
}
