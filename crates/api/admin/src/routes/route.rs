//! The declaration of a route.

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

/// The access rule of a route. The strings are the permissions that policies must allow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Rule {
    /// Anyone, even over plain HTTP on a node that requires TLS.
    Public,
    /// Only a caller that can read the node's data directory. That caller may use all other routes too.
    Owner,
    /// Needs the permission on the cluster.
    Cluster(&'static str),
    /// Like `Cluster`, but also works during startup, and without a quorum while authentication is off.
    Status(&'static str),
    /// Like `Status`, and also accepts HTTP Basic authentication.
    Metrics(&'static str),
    /// Needs the permission on the queue in the path.
    Queue(&'static str),
    /// Like `Queue`, for a route that returns message content.
    Messages(&'static str),
}

/// The resource that a path names. Handlers get it as an `Extension<Authorized<Target>>`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Target {
    /// The decoded `{account}` and `{name}` segments. They are empty if the route has none.
    pub(crate) account: String,
    pub(crate) name: String,
    /// The queue, if the route's rule is about one and it exists.
    pub(crate) queue: Option<Arc<QueueInfo>>,
}

type Reply = Pin<Box<dyn Future<Output = Response> + Send>>;

pub(crate) struct Route<S> {
    pub(crate) method: Method,
    pub(crate) path: &'static str,
    pub(crate) rule: Rule,
    /// Decodes the body as the handler does, for the audit log.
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

    /// `B` is the type of the JSON body.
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

    /// Returns the route's declaration. `name` is the event name in the audit log.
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
