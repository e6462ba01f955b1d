//! Opens a TCP connection to a host that may have several addresses.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::timeout;

/// The delay between connection attempts to successive addresses, as recommended by RFC 8305.
const ATTEMPT_DELAY: Duration = Duration::from_millis(250);
const ADDRESSES_MAX: usize = 16;

/// Connects to whichever of the addresses responds first. The caller must apply a timeout.
pub(crate) async fn connect_to_any(addresses: Vec<SocketAddr>) -> io::Result<TcpStream> {
    first_to_connect(addresses, TcpStream::connect).await
}

/// Starts staggered connection attempts and returns the first one that succeeds. The attempts
/// overlap so that an unresponsive address cannot use up the whole timeout.
async fn first_to_connect<A, T, F>(addresses: Vec<A>, connect: impl Fn(A) -> F) -> io::Result<T>
where
    T: Send + 'static,
    F: Future<Output = io::Result<T>> + Send + 'static,
{
    let mut waiting = addresses.into_iter().take(ADDRESSES_MAX);
    let mut attempts = JoinSet::new();
    let mut last_error = io::Error::new(
        io::ErrorKind::NotFound,
        "the host name did not resolve to any address",
    );
    loop {
        let finished = match waiting.next() {
            Some(address) => {
                attempts.spawn(connect(address));
                match timeout(ATTEMPT_DELAY, attempts.join_next()).await {
                    Ok(finished) => finished,
                    Err(_) => continue,
                }
            }
            None => attempts.join_next().await,
        };
        match finished {
            Some(Ok(Ok(stream))) => return Ok(stream),
            Some(Ok(Err(error))) => last_error = error,
            Some(Err(error)) => last_error = io::Error::other(error),
            None => return Err(last_error),
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::Instant;

    use super::*;

    async fn connect(address: &'static str) -> io::Result<&'static str> {
        match address {
            "silent" => std::future::pending().await,
            "closed" => Err(io::ErrorKind::ConnectionRefused.into()),
            open => Ok(open),
        }
    }

    #[tokio::test(start_paused = true)]
    async fn an_unresponsive_address_delays_the_next_one_only_briefly() {
        let started = Instant::now();
        let connected = first_to_connect(vec!["silent", "closed", "open"], connect).await;
        assert_eq!(connected.ok(), Some("open"));
        assert_eq!(started.elapsed(), ATTEMPT_DELAY);
    }

    #[tokio::test(start_paused = true)]
    async fn the_error_is_returned_when_every_address_fails() {
        let connected = first_to_connect(vec!["closed", "closed"], connect).await;
        let kind = connected.err().map(|error| error.kind());
        assert_eq!(kind, Some(io::ErrorKind::ConnectionRefused));
    }
}
