//! Determines the action of a request from its method and path.

use http::request::Parts;
use squorum_aws_protocol::Response;
use squorum_aws_protocol::rest::{Query, decode};
use squorum_pipeline::{Category, Permission, Signature};
use squorum_sigv4::is_normal_path;

use super::{LambdaError, SERVICE};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    CreateEventSourceMapping,
    GetEventSourceMapping,
    UpdateEventSourceMapping,
    DeleteEventSourceMapping,
    ListEventSourceMappings,
    ListTags,
    TagResource,
    UntagResource,
    GetFunction,
    GetFunctionConfiguration,
}

#[derive(Debug)]
pub struct Route {
    pub(super) action: Action,
    /// The decoded UUID, ARN or function name in the path, or an empty string if there is none.
    pub(super) resource: String,
    pub(super) query: Query,
}

/// Returns `true` if the path starts with the version of a Lambda API, such as `/2015-03-31/`. The
/// path of a queue URL starts with an account ID instead.
#[inline]
pub fn matches(head: &Parts) -> bool {
    let path = head.uri.path().as_bytes();
    matches!(
        path,
        [b'/', b'2', b'0', _, _, b'-', _, _, b'-', _, _, b'/', ..]
    )
}

impl Route {
    pub fn resolve(head: &Parts) -> Result<Route, Box<Response>> {
        const VERSION: &str = "2015-03-31";
        const MAPPINGS: &str = "event-source-mappings";
        let path = head.uri.path();
        let segments = Vec::from_iter(path.trim_matches('/').splitn(5, '/'));
        let (action, resource) = match (head.method.as_str(), &segments[..]) {
            _ if !is_normal_path(path) => return Err(Box::new(Response::unknown_operation())),
            ("POST", [VERSION, MAPPINGS]) => (Action::CreateEventSourceMapping, ""),
            ("GET", [VERSION, MAPPINGS]) => (Action::ListEventSourceMappings, ""),
            ("GET", [VERSION, MAPPINGS, uuid]) => (Action::GetEventSourceMapping, *uuid),
            ("PUT", [VERSION, MAPPINGS, uuid]) => (Action::UpdateEventSourceMapping, *uuid),
            ("DELETE", [VERSION, MAPPINGS, uuid]) => (Action::DeleteEventSourceMapping, *uuid),
            ("GET", ["2017-03-31", "tags", arn]) => (Action::ListTags, *arn),
            ("POST", ["2017-03-31", "tags", arn]) => (Action::TagResource, *arn),
            ("DELETE", ["2017-03-31", "tags", arn]) => (Action::UntagResource, *arn),
            ("GET", [VERSION, "functions", name]) => (Action::GetFunction, *name),
            ("GET", [VERSION, "functions", name, "configuration"]) => {
                (Action::GetFunctionConfiguration, *name)
            }
            _ => return Err(Box::new(LambdaError::Unsupported.response())),
        };
        Ok(Route {
            action,
            resource: decode(resource),
            query: Query::of(head),
        })
    }
}

impl Action {
    pub(super) fn declaration(self) -> squorum_pipeline::Action<'static> {
        use Category::{Read, Write};
        let (permission, category) = match self {
            Action::CreateEventSourceMapping => ("lambda:CreateEventSourceMapping", Write),
            Action::GetEventSourceMapping => ("lambda:GetEventSourceMapping", Read),
            Action::UpdateEventSourceMapping => ("lambda:UpdateEventSourceMapping", Write),
            Action::DeleteEventSourceMapping => ("lambda:DeleteEventSourceMapping", Write),
            Action::ListEventSourceMappings => ("lambda:ListEventSourceMappings", Read),
            Action::ListTags => ("lambda:ListTags", Read),
            Action::TagResource => ("lambda:TagResource", Write),
            Action::UntagResource => ("lambda:UntagResource", Write),
            Action::GetFunction => ("lambda:GetFunction", Read),
            Action::GetFunctionConfiguration => ("lambda:GetFunctionConfiguration", Read),
        };
        squorum_pipeline::Action {
            service: SERVICE,
            name: &permission[SERVICE.len() + 1..],
            permission: Permission::Policy(permission),
            signature: Signature::Required,
            category,
        }
    }
}
