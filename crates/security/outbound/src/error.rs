//! The reasons that a request gets no response.

use std::error::Error;

use thiserror::Error;

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ExchangeError {
    /// The URI, the proxy variable or the system's CA certificates are invalid.
    #[error("{0}")]
    Invalid(String),
    #[error("cannot connect: {0}")]
    Connect(String),
    #[error("TLS handshake failed: {0}")]
    Tls(String),
    #[error("connection lost: {0}")]
    ConnectionLost(String),
    #[error("incomplete response: {0}")]
    Incomplete(String),
    #[error("the response is larger than {0} bytes")]
    TooLarge(usize),
}

impl ExchangeError {
    /// Returns `true` if the request was not sent, so the server cannot have processed it.
    pub fn is_unsent(&self) -> bool {
        matches!(self, Self::Invalid(_) | Self::Connect(_) | Self::Tls(_))
    }

    /// Converts an error of the pool, which wraps the errors of the connector.
    pub(crate) fn of(error: &(dyn Error + 'static)) -> ExchangeError {
        let of_connector = chain(error).find_map(<dyn Error>::downcast_ref).cloned();
        of_connector.unwrap_or_else(|| ExchangeError::ConnectionLost(root_cause(error)))
    }
}

fn chain<'a>(error: &'a (dyn Error + 'static)) -> impl Iterator<Item = &'a (dyn Error + 'static)> {
    std::iter::successors(Some(error), |error| (*error).source())
}

/// Returns the message of the innermost error, because the outer ones only name the failed step.
pub(crate) fn root_cause(error: &(dyn Error + 'static)) -> String {
    chain(error).last().unwrap_or(error).to_string()
}
