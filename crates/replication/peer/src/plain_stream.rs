use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;

use crate::PeerTls;

/// A plaintext connection whose reads and writes fail once the cluster requires TLS.
pub(crate) struct PlainStream {
    stream: TcpStream,
    tls: PeerTls,
}

impl PlainStream {
    pub(crate) fn new(stream: TcpStream, tls: PeerTls) -> io::Result<PlainStream> {
        let mut plain = PlainStream { stream, tls };
        plain.allowed()?;
        Ok(plain)
    }

    fn allowed(&mut self) -> io::Result<Pin<&mut TcpStream>> {
        match self.tls.is_required() {
            true => Err(io::Error::new(
                io::ErrorKind::PermissionDenied,
                "the cluster requires TLS between nodes",
            )),
            false => Ok(Pin::new(&mut self.stream)),
        }
    }
}

impl AsyncRead for PlainStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.allowed()?.poll_read(cx, buffer)
    }
}

impl AsyncWrite for PlainStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.allowed()?.poll_write(cx, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.allowed()?.poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}
