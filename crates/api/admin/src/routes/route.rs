//! Types for declaring a route and its access rule.

use std::collections::{BTreeSet, HashSet};
use std::pin::Pin;
use std::sync::Arc;

use axum::extract::Request;
use axum::handler::Handler;
use axum::response::Response;
use http::{Method, Uri};
use schemars::{JsonSchema, SchemaGenerator};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use squorum_admin_api::SERVICE;
use squorum_admin_api::session::SessionCaller;
use squorum_pipeline::{AccessError, Action, Call, Category, Permission, Signature};
use squorum_types::service::QueueInfo;
use squorum_types::{AccountId, QueueId, Region};

use super::description::Description;
use crate::hosts::Hosts;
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
    /// Like `Cluster`, but a caller who has the permission only for some topics sees those topics.
    Topics(&'static str),
    /// The caller must have the given permission for the schedules of an account in a region.
    Schedules(&'static str),
    /// The caller must have the given permission for the schedule that is named in the path.
    Schedule(&'static str),
}

/// The resource that a request path identifies. Handlers receive it as an
/// `Extension<Authorized<Target>>`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Target {
    /// The decoded `{account}` path segment. If the route's path has no `{account}` and `{name}`
    /// segments, both this field and `name` are empty.
    pub(crate) account: String,
    pub(crate) name: String,
    /// The decoded `{group}` path segment, or empty if the path has none.
    pub(crate) group: String,
    /// The account and the region of a request for schedules or topics, or `None` if either is invalid.
    pub(crate) scope: Option<(AccountId, Region)>,
    /// The identity that signed the request. It is only set for [`Rule::Session`].
    pub(crate) caller: Option<SessionCaller>,
    /// The queue that is named in the path. This is `None` if the route does not operate on a queue
    /// or if the queue does not exist.
    pub(crate) queue: Option<Arc<QueueInfo>>,
    /// The only queues that the caller may see, if the route lists queues and it may not see them all.
    pub(crate) visible_queues: Option<HashSet<QueueId>>,
    /// The same for the ARNs of topics.
    pub(crate) visible_topics: Option<BTreeSet<String>>,
    /// Whether the caller may take a backup only if it contains no secret in plaintext.
    pub(crate) hides_secrets: bool,
}

/// A response extension that the audit log records instead of the response's body.
#[derive(Clone, Debug)]
pub(crate) struct AuditedResponse(pub(crate) Value);

type Reply = Pin<Box<dyn Future<Output = Response> + Send>>;
type CheckedReply<'a> = Pin<Box<dyn Future<Output = Result<Response, AccessError>> + Send + 'a>>;
pub(super) type CallHandler = for<'a> fn(&'a Call<'a>, Request) -> CheckedReply<'a>;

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
    pub(crate) audited_parameters: fn(&Uri, &[u8]) -> Option<Value>,
    pub(crate) handler: RouteHandler,
    /// The SQS permissions that the caller needs on the queue, in addition to those of the rule.
    pub(crate) sqs_permissions: &'static [&'static str],
    pub(crate) hosts: Hosts,
    /// Whether the route needs no quorum while authentication is disabled. Such a route reports the
    /// state of the cluster and its queues, and never the contents of a message.
    needs_no_quorum: bool,
    /// Whether the response omits the queues that the caller may not see.
    filters_queues: bool,
    pub(crate) description: Description,
}

impl Route {
    fn new(method: Method, path: &'static str, rule: Rule, handler: RouteHandler) -> Route {
        use Rule::{Metrics, Queue, Queues, Status};
        Route {
            is_read_only: method == Method::GET,
            method,
            path,
            rule,
            audited_parameters: |_, _| None,
            handler,
            sqs_permissions: &[],
            hosts: Hosts::Allowed,
            needs_no_quorum: matches!(rule, Status(_) | Metrics(_) | Queues(_) | Queue(_)),
            filters_queues: matches!(rule, Queues(_)),
            description: Description::default(),
        }
    }

    pub(crate) fn get<T: 'static>(
        path: &'static str,
        rule: Rule,
        handler: impl Handler<T, AdminState>,
    ) -> Route {
        Route::new(Method::GET, path, rule, plain(handler))
    }

    pub(crate) fn post<T: 'static>(
        path: &'static str,
        rule: Rule,
        handler: impl Handler<T, AdminState>,
    ) -> Route {
        Route::new(Method::POST, path, rule, plain(handler))
    }

    pub(super) fn post_with_call(
        path: &'static str,
        rule: Rule,
        sqs_permissions: &'static [&'static str],
        handler: CallHandler,
    ) -> Route {
        Route {
            sqs_permissions,
            ..Route::new(Method::POST, path, rule, RouteHandler::WithCall(handler))
        }
    }

    /// Declares the type of the JSON request body, which the audit log then records.
    pub(super) fn request<B: DeserializeOwned + Serialize + JsonSchema>(self) -> Route {
        self.audited_as(parameters_of::<B>)
            .describe(|it| it.request.schemas.push(SchemaGenerator::subschema_for::<B>))
    }

    /// Sets the function that describes a request in the audit log.
    pub(super) fn audited_as(mut self, parameters: fn(&Uri, &[u8]) -> Option<Value>) -> Route {
        self.audited_parameters = parameters;
        self
    }

    /// Marks a POST route that changes nothing, so that it is authorized and audited like a GET route.
    pub(super) fn read_only(mut self) -> Route {
        self.is_read_only = true;
        self
    }

    pub(crate) fn hosts(self, hosts: Hosts) -> Route {
        Route { hosts, ..self }
    }

    /// Marks a route that needs no quorum while authentication is disabled.
    pub(super) fn without_quorum(mut self) -> Route {
        self.needs_no_quorum = true;
        self
    }

    /// Marks a route that omits the queues for which the caller's policies deny its permission.
    pub(super) fn filters_queues(mut self) -> Route {
        self.filters_queues = true;
        self
    }

    pub(crate) fn works_without_quorum(&self) -> bool {
        self.needs_no_quorum && self.is_read_only
    }

    /// If the route lists queues, returns the permission that decides which of them the caller sees.
    pub(crate) fn queue_list_permission(&self) -> Option<&'static str> {
        match self.rule {
            Rule::Queues(it) | Rule::Cluster(it) if self.filters_queues => Some(it),
            _ => None,
        }
    }

    /// Returns the description of this route that the request pipeline needs to authorize and audit
    /// a request. `name` is the event name for the audit log.
    pub(crate) fn action<'a>(&self, name: &'a str) -> Action<'a> {
        use Rule::{Cluster, Messages, Metrics, Owner, Public, Queue, Schedule, Schedules, Status};
        let (signature, category) = match self.rule {
            Public => (Signature::Link, Category::Health),
            Rule::Session => (Signature::Optional, Category::Monitoring),
            Messages(_) if self.is_read_only => (Signature::Required, Category::Peek),
            Status(_) | Metrics(_) => (Signature::Required, Category::Monitoring),
            // The response contains the schedule's input, so it is audited like `GetSchedule`.
            Schedule(_) if self.is_read_only => (Signature::Required, Category::Read),
            _ if self.is_read_only => (Signature::Required, Category::Report),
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
                Schedules(it) | Schedule(it) | Rule::Topics(it) => Permission::Policy(it),
            },
            signature,
            category,
        }
    }
}

fn plain<T: 'static>(handler: impl Handler<T, AdminState>) -> RouteHandler {
    RouteHandler::Plain(Box::new(move |request, state| {
        Box::pin(handler.clone().call(request, state))
    }))
}

fn parameters_of<B: DeserializeOwned + Serialize>(_: &Uri, body: &[u8]) -> Option<Value> {
    let body = Some(body).filter(|body| body.len() <= super::request::JSON_BYTES_MAX)?;
    serde_json::to_value(serde_json::from_slice::<B>(body).ok()?).ok()
}
