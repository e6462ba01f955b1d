//! Determines the service and action of a request.

use bytes::Bytes;
use http::request::Parts;

use crate::iam::IamError;
use crate::protocol::query::{Parameters, ResponseFormat};
use crate::protocol::{Protocol, Response};
use crate::sqs::ApiError;
use crate::{iam, lambda, sns, sqs, sts};

#[derive(Debug)]
pub(super) enum Route {
    /// An SQS action and its parameters. The parameters are in AWS JSON, regardless of the protocol
    /// that the client used.
    Sqs(sqs::Action, Bytes),
    Sns(sns::Action, Parameters),
    Iam(iam::Action, ResponseFormat, Parameters),
    Sts(sts::Action, ResponseFormat, Parameters),
    Lambda(lambda::Route),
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
            let fault = IamError::unknown_action(name, version).fault();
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
