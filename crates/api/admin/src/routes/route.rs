//! Types for declaring a route and its access rule.

use std::collections::HashSet;
use std::pin::Pin;
use std::sync::Arc;

use axum::extract::Request;
use axum::handler::Handler;
use axum::response::Response;
use http::{Method, Uri};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use squorum_admin_api::SERVICE;
use squorum_admin_api::message_actions::MessageSelection;
use squorum_admin_api::session::SessionCaller;
use squorum_pipeline::{AccessError, Action, Call, Category, Permission, Signature};
use squorum_types::QueueId;
use squorum_types::service::QueueInfo;

use crate::state::AdminState;

/// Determines who may call a route. Where a variant contains a string, it is the name of the
/// permission that the caller needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Rule {
    /// Allows any caller, even over plain HTTP on a node that requires TLS.
    Public,
    /// Needs no credentials and no permission, but verifies a signature if the request has one.
    Session,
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
    /// Like `Cluster`, but a caller who has the permission only for some queues sees those queues.
    Queues(&'static str),
    /// The caller must have the given permission for the queue that is named in the path.
    Queue(&'static str),
    /// Like `Queue`, but used for a route that returns the contents of messages or acts on them.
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
    /// The identity that signed the request. It is only set for [`Rule::Session`].
    pub(crate) caller: Option<SessionCaller>,
    /// The queue that is named in the path. This is `None` if the route does not operate on a queue
    /// or if the queue does not exist.
    pub(crate) queue: Option<Arc<QueueInfo>>,
    /// The only queues that the caller may see, if the route lists queues and it may not see them all.
    pub(crate) visible_queues: Option<HashSet<QueueId>>,
}

/// A response extension that the audit log records instead of the response's body.
#[derive(Clone, Debug)]
pub(crate) struct AuditedResponse(pub(crate) Value);

type Reply = Pin<Box<dyn Future<Output = Response> + Send>>;
type CheckedReply<'a> = Pin<Box<dyn Future<Output = Result<Response, AccessError>> + Send + 'a>>;
type CallHandler = for<'a> fn(&'a Call<'a>, Request) -> CheckedReply<'a>;

pub(crate) enum RouteHandler {
    Plain(Box<dyn Fn(Request, AdminState) -> Reply + Send + Sync>),
    /// A handler that authorizes access to resources other than the one in the path.
    WithCall(CallHandler),
}

pub(crate) struct Route {
    pub(crate) method: Method,
    pub(crate) path: &'static str,
    pub(crate) rule: Rule,
    /// Whether the route changes nothing. This is true for every GET route.
    pub(crate) is_read_only: bool,
    /// Decodes the request's query or body for the audit log, in the same way as the handler.
    pub(crate) parameters: fn(&Uri, &[u8]) -> Option<Value>,
    pub(crate) handler: RouteHandler,
    /// The SQS permissions that the caller needs on the queue, in addition to those of the rule.
    pub(crate) sqs_permissions: &'static [&'static str],
}

impl Route {
    pub(crate) fn get<T: 'static>(
        path: &'static str,
        rule: Rule,
        handler: impl Handler<T, AdminState>,
    ) -> Route {
        Route {
            method: Method::GET,
            path,
            rule,
            is_read_only: true,
            parameters: |_, _| None,
            handler: RouteHandler::Plain(Box::new(move |request, state| {
                Box::pin(handler.clone().call(request, state))
            })),
            sqs_permissions: &[],
        }
    }

    /// Creates a POST route whose JSON body has the type `B`.
    pub(crate) fn post<B: DeserializeOwned + Serialize, T: 'static>(
        path: &'static str,
        rule: Rule,
        handler: impl Handler<T, AdminState>,
    ) -> Route {
        Route {
            method: Method::POST,
            is_read_only: false,
            parameters: parameters_of::<B>,
            ..Route::get(path, rule, handler)
        }
    }

    /// Creates a POST route that acts on the messages that the caller selected from a peek.
    ///
    /// The caller must be allowed to peek, because positions can be guessed. Otherwise, a consumer
    /// with `sqs:DeleteMessage` could delete messages that it never received.
    pub(crate) fn on_messages(
        path: &'static str,
        sqs_permissions: &'static [&'static str],
        handler: CallHandler,
    ) -> Route {
        Route {
            method: Method::POST,
            path,
            is_read_only: false,
            rule: Rule::Messages(super::PEEK_MESSAGES),
            parameters: parameters_of::<MessageSelection>,
            handler: RouteHandler::WithCall(handler),
            sqs_permissions,
        }
    }

    /// Sets the function that describes a request in the audit log.
    pub(crate) fn audited_as(self, parameters: fn(&Uri, &[u8]) -> Option<Value>) -> Route {
        Route { parameters, ..self }
    }

    /// Marks a POST route that changes nothing, so that it is authorized and audited like a GET route.
    pub(crate) fn read_only(mut self) -> Route {
        self.is_read_only = true;
        self
    }

    /// Returns `true` if the route needs no quorum while authentication is disabled. These routes
    /// report the state of the cluster and its queues, and never the contents of a message.
    pub(crate) fn works_without_quorum(&self) -> bool {
        match self.rule {
            Rule::Status(_) | Rule::Metrics(_) | Rule::Queues(_) | Rule::Queue(_) => {
                self.is_read_only
            }
            _ => matches!(self.path, "/problems" | "/history" | "/rebalance") && self.is_read_only,
        }
    }

    /// If the route lists queues, returns the permission that decides which of them the caller sees.
    pub(crate) fn queue_list_permission(&self) -> Option<&'static str> {
        match (self.rule, self.path) {
            (Rule::Queues(it), _) | (Rule::Cluster(it), "/problems") => Some(it),
            _ => None,
        }
    }

    /// Returns the description of this route that the request pipeline needs to authorize and audit
    /// a request. `name` is the event name for the audit log.
    pub(crate) fn action<'a>(&self, name: &'a str) -> Action<'a> {
        use Rule::{Cluster, Messages, Metrics, Owner, Public, Queue, Status};
        let (signature, category) = match self.rule {
            Public => (Signature::Link, Category::Monitoring),
            Rule::Session => (Signature::Optional, Category::Monitoring),
            Messages(_) if self.is_read_only => (Signature::Required, Category::Peek),
            _ if self.is_read_only => (Signature::Required, Category::Monitoring),
            _ => (Signature::RequiredOncePrepared, Category::Write),
        };
        Action {
            service: SERVICE,
            name,
            permission: match self.rule {
                Public | Rule::Session => Permission::None,
                // `visible_queues` evaluates the policies instead of the pipeline.
                Rule::Queues(_) => Permission::None,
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

fn parameters_of<B: DeserializeOwned + Serialize>(_: &Uri, body: &[u8]) -> Option<Value> {
    let body = Some(body).filter(|body| body.len() <= super::request::JSON_BYTES_MAX)?;
    serde_json::to_value(serde_json::from_slice::<B>(body).ok()?).ok()
}
