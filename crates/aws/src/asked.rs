use bytes::Bytes;
use http::request::Parts;

use crate::iam_call::IamService;
use crate::protocol::Protocol;
use crate::protocol::query::{Notation, Parameter};
use crate::sqs::{self, Action, ApiError};
use crate::{sns, sts};

/// What a request asks for, and of which service.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Asked {
    /// With the request's structure in JSON.
    Sqs(Action, Bytes),
    /// With its parameters.
    Iam(IamService, Notation, Parameter),
    Sns(Parameter),
    Nothing,
}

impl Asked {
    pub(crate) fn read(protocol: Protocol, head: &Parts, body: &Bytes) -> Result<Asked, ApiError> {
        match protocol {
            Protocol::Json => Ok(Asked::Sqs(sqs::action_of(head)?, body.clone())),
            Protocol::Query(notation) => Asked::read_query(notation, head, body),
            Protocol::None => Ok(Asked::Nothing),
        }
    }

    /// Parameters come from the URL's query and from the body; those of the body win.
    fn read_query(notation: Notation, head: &Parts, body: &[u8]) -> Result<Asked, ApiError> {
        let query = head.uri.query().unwrap_or("");
        let parameters = Parameter::read(&[query.as_bytes(), body])?;
        let name = match parameters.text("Action") {
            None | Some("") => return Ok(Asked::Nothing),
            Some(name) => name,
        };
        let service = match parameters.text("Version").unwrap_or("") {
            "" if name == sts::ACTION => Some(IamService::Sts),
            "" if sns::is_link(name) => return Ok(Asked::Sns(parameters)),
            sns::VERSION => return Ok(Asked::Sns(parameters)),
            version => IamService::of_version(version),
        };
        match service {
            Some(service) => Ok(Asked::Iam(service, notation, parameters)),
            None => {
                let (action, body) = sqs::of_query(name, &parameters, head.uri.path())?;
                Ok(Asked::Sqs(action, body))
            }
        }
    }
}
