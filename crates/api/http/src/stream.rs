//! A TCP stream with optional TLS. TLS and plain HTTP are served on the same port, and we tell them
//! apart by the first byte that the client sends.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

use super::Limits;

/// The first byte of a TLS handshake record. It cannot be confused with plain HTTP, because no HTTP
/// method starts with this byte.
const HANDSHAKE: u8 = 22;

#[derive(Debug)]
pub(crate) enum Stream {
    Plain(TcpStream),
    Encrypted(Box<TlsStream<TcpStream>>),
}

impl Stream {
    /// Detects whether the client uses TLS, and performs the handshake if it does. The first byte
    /// must arrive within `idle_timeout`, and the handshake must complete within `head_timeout`.
    pub(crate) async fn open(
        stream: TcpStream,
        tls: Option<&TlsAcceptor>,
        limits: &Limits,
    ) -> io::Result<Stream> {
        let Some(tls) = tls else {
            return Ok(Stream::Plain(stream));
        };
        let mut first = [0];
        timeout(limits.idle_timeout, stream.peek(&mut first)).await??;
        if first != [HANDSHAKE] {
            return Ok(Stream::Plain(stream));
        }
        let stream = timeout(limits.head_timeout, tls.accept(stream)).await??;
        Ok(Stream::Encrypted(Box::new(stream)))
    }

    pub(crate) fn is_encrypted(&self) -> bool {
        matches!(self, Stream::Encrypted(_))
    }
}

/// A stream that can tell whether the client has closed it, without reading from it.
pub(crate) trait HangUp {
    fn has_hung_up(&self) -> bool;
}

impl HangUp for Stream {
    /// Asks the kernel, because the runtime's view is out of date after the process has been paused.
    fn has_hung_up(&self) -> bool {
        let socket = match self {
            Stream::Plain(stream) => stream,
            Stream::Encrypted(stream) => stream.get_ref().0,
        };
        let mut sockets = [PollFd::new(socket, PollFlags::RDHUP)];
        poll(&mut sockets, Some(&Timespec::default())).is_ok_and(|ready| ready > 0)
    }
}

impl AsyncRead for Stream {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Stream::Plain(stream) => Pin::new(stream).poll_read(cx, buffer),
            Stream::Encrypted(stream) => Pin::new(stream).poll_read(cx, buffer),
        }
    }
}

impl AsyncWrite for Stream {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        match self.get_mut() {
            Stream::Plain(stream) => Pin::new(stream).poll_write(cx, bytes),
            Stream::Encrypted(stream) => Pin::new(stream).poll_write(cx, bytes),
        }
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        match self.get_mut() {
            Stream::Plain(stream) => Pin::new(stream).poll_write_vectored(cx, slices),
            Stream::Encrypted(stream) => Pin::new(stream).poll_write_vectored(cx, slices),
        }
    }

    fn is_write_vectored(&self) -> bool {
        match self {
            Stream::Plain(stream) => stream.is_write_vectored(),
            Stream::Encrypted(stream) => stream.is_write_vectored(),
        }
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Stream::Plain(stream) => Pin::new(stream).poll_flush(cx),
            Stream::Encrypted(stream) => Pin::new(stream).poll_flush(cx),
        }
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Stream::Plain(stream) => Pin::new(stream).poll_shutdown(cx),
            Stream::Encrypted(stream) => Pin::new(stream).poll_shutdown(cx),
        }
    }
}
