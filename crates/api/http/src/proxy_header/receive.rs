use std::io;
use std::time::Duration;

use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::{BYTES_MAX, ProxyHeader, ProxyHeaderError, read};

/// Reads the PROXY header from a new connection. Any bytes after the header belong to the client
/// and are left in the socket.
pub(crate) async fn receive(
    stream: &mut TcpStream,
    at_most: Duration,
) -> Result<ProxyHeader, ProxyHeaderError> {
    let received = timeout(at_most, receive_whole(stream)).await;
    received.unwrap_or(Err(ProxyHeaderError::TimedOut))
}

async fn receive_whole(stream: &mut TcpStream) -> Result<ProxyHeader, ProxyHeaderError> {
    let mut buffer = vec![0; BYTES_MAX];
    let mut consumed_bytes = 0;
    loop {
        // Peek at the data instead of reading it, so that we never consume bytes that follow the
        // header. Below, we consume the bytes that turn out to be part of the header. That way, the
        // next peek waits for new data instead of returning the same bytes again.
        let peeked_bytes = stream.peek(&mut buffer[consumed_bytes..]).await?;
        if peeked_bytes == 0 {
            return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
        }
        let arrived_bytes = consumed_bytes + peeked_bytes;
        let (header, end) = match read(&buffer[..arrived_bytes])? {
            Some((header, length)) => (Some(header), length),
            None => (None, arrived_bytes),
        };
        stream.read_exact(&mut buffer[consumed_bytes..end]).await?;
        consumed_bytes = end;
        if let Some(header) = header {
            return Ok(header);
        }
    }
}
