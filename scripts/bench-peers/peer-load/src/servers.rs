//! Server addresses and timeouts.

use std::fmt::Display;
use std::time::Duration;

use squorum_bench::Error;

/// The request timeout, which is the same as in `squorum bench`.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(30);
/// Maximum time that a receive waits for a message, which is the same as in `squorum bench`.
pub(crate) const WAIT: Duration = Duration::from_secs(1);

pub(crate) struct Servers(Vec<(String, u16)>);

impl Servers {
    pub(crate) fn from_environment() -> Result<Servers, Error> {
        let text = std::env::var("PEER_ADDRESSES").unwrap_or_default();
        let addresses = text.split(',').map(|address| {
            let (host, port) = address.rsplit_once(':')?;
            Some((host.to_owned(), port.parse().ok()?))
        });
        let wrong = || {
            Error::Argument("PEER_ADDRESSES must be a comma-separated list of HOST:PORT".to_owned())
        };
        addresses
            .collect::<Option<_>>()
            .map(Servers)
            .ok_or_else(wrong)
    }

    pub(crate) fn count(&self) -> u64 {
        self.0.len() as u64
    }

    /// Returns the index of the server for connection `number`. Connections are assigned
    /// round-robin and do not fail over.
    pub(crate) fn index(&self, number: u64) -> usize {
        (number % self.count()) as usize
    }

    pub(crate) fn for_connection(&self, number: u64) -> &(String, u16) {
        &self.0[self.index(number)]
    }
}

/// Awaits `call` for at most [`TIMEOUT`]. Errors are labelled with `action`.
pub(crate) async fn with_timeout<T>(
    action: &'static str,
    call: impl Future<Output = Result<T, impl Display>>,
) -> Result<T, Error> {
    let reason = match tokio::time::timeout(TIMEOUT, call).await {
        Ok(Ok(response)) => return Ok(response),
        Ok(Err(error)) => error.to_string(),
        Err(_) => "timed out".to_owned(),
    };
    Err(Error::Queue { action, reason })
}
