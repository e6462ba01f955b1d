//! Determines the service and action of a request.

use bytes::Bytes;
use http::request::Parts;
use squorum_aws_control::{iam, lambda, sts};
use squorum_aws_protocol::query::{Parameters, ResponseFormat};
use squorum_aws_protocol::{Protocol, Response, protocol_of};

use super::other_services::PROVIDED;
use crate::sqs::ApiError;
use crate::{scheduler, sns, sqs};

#[derive(Debug)]
pub(super) enum Route {
    /// An SQS action and its parameters. The parameters are in AWS JSON, regardless of the protocol
    /// that the client used.
    Sqs(sqs::Action, Bytes),
    Sns(sns::Action, Parameters),
    Iam(iam::Action, ResponseFormat, Parameters),
    Sts(sts::Action, ResponseFormat, Parameters),
    Lambda(lambda::Route),
    Scheduler(scheduler::Route),
    SigningCertificate,
}

impl Route {
    /// Determines the route of a request. Returns an error response if the request does not specify
    /// a known action.
    pub(super) fn resolve(
        protocol: Protocol,
        head: &Parts,
        body: &Bytes,
        request_id: &str,
    ) -> Result<Route, Box<Response>> {
        if lambda::matches(head) {
            return lambda::Route::resolve(head).map(Route::Lambda);
        }
        if is_for_scheduler(head) {
            return scheduler::Route::resolve(head).map(Route::Scheduler);
        }
        let sqs_error = |error: ApiError| Box::new(error.response(protocol, request_id));
        let format = match protocol {
            Protocol::Json => {
                let action = sqs::action_of(head).map_err(sqs_error)?;
                return Ok(Route::Sqs(action, body.clone()));
            }
            Protocol::Query(format) => format,
            Protocol::None => return Route::without_action(head),
        };
        // Parameters in the body take precedence over those in the URL.
        let query = head.uri.query().unwrap_or("");
        let parameters = Parameters::read(&[query.as_bytes(), body]);
        let parameters = parameters.map_err(|error| sqs_error(error.into()))?;
        let Some(name) = parameters.text("Action").filter(|name| !name.is_empty()) else {
            return Route::without_action(head);
        };
        let version = match parameters.text("Version").unwrap_or("") {
            "" if name == sts::Action::GetCallerIdentity.as_str() => sts::VERSION,
            "" if sns::is_link(name) => sns::VERSION,
            version => version,
        };
        let unknown = |version, namespace| {
            let fault = iam::IamError::unknown_action(name, version).fault();
            Box::new(format.error_response(namespace, &fault, request_id))
        };
        match version {
            sns::VERSION => match sns::Action::parse(name) {
                Some(action) => Ok(Route::Sns(action, parameters)),
                None => Err(Box::new(sns::unknown_action(name, request_id))),
            },
            iam::VERSION => match iam::Action::parse(name) {
                Some(action) => Ok(Route::Iam(action, format, parameters)),
                None => Err(unknown(iam::VERSION, iam::NAMESPACE)),
            },
            sts::VERSION => match sts::Action::parse(name) {
                Some(action) => Ok(Route::Sts(action, format, parameters)),
                None => Err(unknown(sts::VERSION, sts::NAMESPACE)),
            },
            _ => {
                let translated = sqs::from_query(name, &parameters, head.uri.path());
                let (action, body) = translated.map_err(sqs_error)?;
                Ok(Route::Sqs(action, body))
            }
        }
    }

    fn without_action(head: &Parts) -> Result<Route, Box<Response>> {
        match sns::GetCertificate::matches(head) {
            true => Ok(Route::SigningCertificate),
            false => Err(Box::new(Response::unknown_operation())),
        }
    }
}

/// Returns `true` if a request is for EventBridge Scheduler. The path is not enough to tell, because
/// an SQS client may send its request to the URL of a queue named `schedules`, and many other AWS
/// services have the path `/tags/`.
pub(super) fn is_for_scheduler(head: &Parts) -> bool {
    if !scheduler::has_path(head) {
        return false;
    }
    let claim = squorum_sigv4::read_claim(head).ok().flatten();
    match claim.as_ref().map(|it| &*it.service) {
        Some(scheduler::SERVICE) => true,
        Some(service) if !PROVIDED.contains(&service) => false,
        _ => protocol_of(head) == Protocol::None,
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use squorum_sigv4::{Credentials, sign};

    use super::*;

    #[test]
    fn scheduler_paths_do_not_capture_other_requests() {
        const FORM: &str = "application/x-www-form-urlencoded";
        const JSON: &str = "application/json";
        let credentials = Credentials {
            access_key_id: "test".to_owned(),
            secret: "test".to_owned(),
            token: None,
        };
        for (uri, content_type, service, expected) in [
            ("/schedules/daily", JSON, "", true),
            ("/schedules/daily", FORM, "scheduler", true),
            ("/schedule-groups/a", JSON, "sqs", true),
            ("/tags/arn", JSON, "scheduler", true),
            ("/tags/arn", JSON, "eks", false),
            ("/schedules", FORM, "sqs", false),
            ("/schedules", "application/x-amz-json-1.0", "", false),
            ("/schedules?Action=ReceiveMessage", JSON, "", false),
            ("/000000000000/schedules", JSON, "", false),
            ("/schedules2", JSON, "", false),
        ] {
            let request = http::Request::post(uri).header("Host", "localhost");
            let request = request.header("Content-Type", content_type);
            let (mut head, ()) = request.body(()).unwrap().into_parts();
            if !service.is_empty() {
                sign(&mut head, b"", &credentials, "us-east-1", service, 0);
            }
            assert_eq!(is_for_scheduler(&head), expected, "{uri} {service}");
        }
    }
}
