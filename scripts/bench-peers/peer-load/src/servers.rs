//! Where the servers are, and how long they are waited for.

use std::fmt::Display;
use std::time::Duration;

use squorum_bench::Error;

/// As long as `squorum bench` waits for an answer.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(30);
/// As long as its receives wait for a message.
pub(crate) const WAIT: Duration = Duration::from_secs(1);

pub(crate) struct Servers(Vec<(String, u16)>);

impl Servers {
    pub(crate) fn from_environment() -> Result<Servers, Error> {
        let text = std::env::var("PEER_ADDRESSES").unwrap_or_default();
        let addresses = text.split(',').map(|address| {
            let (host, port) = address.rsplit_once(':')?;
            Some((host.to_owned(), port.parse().ok()?))
        });
        let wrong = || Error::Argument("PEER_ADDRESSES must be HOST:PORT,…".to_owned());
        addresses
            .collect::<Option<_>>()
            .map(Servers)
            .ok_or_else(wrong)
    }

    pub(crate) fn count(&self) -> u64 {
        self.0.len() as u64
    }

    /// The n-th connection goes to the n-th server, and stays there.
    pub(crate) fn of_connection(&self, number: u64) -> &(String, u16) {
        &self.0[(number % self.count()) as usize]
    }
}

/// Awaits a call for [`TIMEOUT`] at most. Its error names the action.
pub(crate) async fn in_time<T>(
    action: &'static str,
    call: impl Future<Output = Result<T, impl Display>>,
) -> Result<T, Error> {
    let reason = match tokio::time::timeout(TIMEOUT, call).await {
        Ok(Ok(answer)) => return Ok(answer),
        Ok(Err(error)) => error.to_string(),
        Err(_) => "no answer".to_owned(),
    };
    Err(Error::Queue { action, reason })
}
