use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Sleep};

use super::exchange::{Exchange, Phase};

/// A connection's stream that gives up on clients that are too slow for the
/// [phase](super::exchange::Phase) they are in, and tells the [`Exchange`] what the kernel took.
///
/// One timer serves all deadlines. It is set only while the stream is not ready and only moved when
/// it must ring earlier; when it rings too early it is set again. The handler can change the phase
/// without a further read, so no deadline that it sets may come before that of the head.
#[derive(Debug)]
pub(super) struct GuardedStream<IO> {
    stream: IO,
    exchange: Arc<Exchange>,
    timer: Option<Pin<Box<Sleep>>>,
    write_timeout: Duration,
    /// Until when the kernel must take some byte; set while it takes none.
    write_deadline: Option<Instant>,
}

impl<IO: AsyncRead + AsyncWrite + Unpin> GuardedStream<IO> {
    pub(super) fn new(
        stream: IO,
        exchange: Arc<Exchange>,
        write_timeout: Duration,
    ) -> GuardedStream<IO> {
        GuardedStream {
            stream,
            exchange,
            timer: None,
            write_timeout,
            write_deadline: None,
        }
    }

    /// Ready once `deadline` has passed; wakes the task then.
    fn poll_deadline(&mut self, cx: &mut Context<'_>, deadline: Instant) -> Poll<()> {
        let timer = self
            .timer
            .get_or_insert_with(|| Box::pin(tokio::time::sleep_until(deadline)));
        if timer.deadline() > deadline {
            timer.as_mut().reset(deadline);
        }
        ready!(timer.as_mut().poll(cx));
        if timer.deadline() < deadline {
            timer.as_mut().reset(deadline);
            ready!(timer.as_mut().poll(cx));
        }
        Poll::Ready(())
    }

    /// Notes the `result` of a write; fails if the kernel has taken no byte for too long.
    fn after_write(
        &mut self,
        cx: &mut Context<'_>,
        result: Poll<io::Result<usize>>,
    ) -> Poll<io::Result<usize>> {
        let bytes = ready!(self.in_time(cx, result))?;
        self.exchange.wrote(bytes);
        Poll::Ready(Ok(bytes))
    }

    /// Fails a write that has been pending for too long. TLS also writes when it flushes or shuts down.
    fn in_time<T>(
        &mut self,
        cx: &mut Context<'_>,
        result: Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        if result.is_ready() {
            self.write_deadline = None;
            return result;
        }
        let write_timeout = self.write_timeout;
        let deadline = *self
            .write_deadline
            .get_or_insert_with(|| Instant::now() + write_timeout);
        ready!(self.poll_deadline(cx, deadline));
        Poll::Ready(Err(io::ErrorKind::TimedOut.into()))
    }
}

impl<IO: AsyncRead + AsyncWrite + Unpin> AsyncRead for GuardedStream<IO> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        match Pin::new(&mut self.stream).poll_read(cx, buffer) {
            Poll::Ready(result) => {
                if buffer.filled().len() > before {
                    self.exchange.received();
                }
                Poll::Ready(result)
            }
            Poll::Pending => {
                let (phase, deadline) = self.exchange.phase_and_deadline();
                // A write that is stuck has its own deadline and, maybe, the timer.
                let (Some(deadline), None) = (deadline, self.write_deadline) else {
                    return Poll::Pending;
                };
                ready!(self.poll_deadline(cx, deadline));
                match phase {
                    // No request is under way: the stream ends as if the client had closed it.
                    Phase::Idle => Poll::Ready(Ok(())),
                    _ => Poll::Ready(Err(io::ErrorKind::TimedOut.into())),
                }
            }
        }
    }
}

impl<IO: AsyncRead + AsyncWrite + Unpin> AsyncWrite for GuardedStream<IO> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let result = Pin::new(&mut self.stream).poll_write(cx, bytes);
        self.after_write(cx, result)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let result = Pin::new(&mut self.stream).poll_write_vectored(cx, slices);
        self.after_write(cx, result)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    /// hyper calls this only when its own buffer is empty.
    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let result = Pin::new(&mut self.stream).poll_flush(cx);
        ready!(self.in_time(cx, result))?;
        if let Some(deadline) = self.exchange.flushed() {
            // hyper has asked for the next request already, and does not ask again by itself.
            let _ = self.poll_deadline(cx, deadline);
        }
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let result = Pin::new(&mut self.stream).poll_shutdown(cx);
        self.in_time(cx, result)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncWriteExt, BufWriter, duplex};
    use tokio::time::timeout;

    use super::*;

    #[tokio::test]
    async fn a_tail_that_nobody_reads_has_a_deadline() -> io::Result<()> {
        let (soon, never) = (Duration::from_millis(10), Duration::from_secs(60));
        let (server, _client) = duplex(1);
        let exchange = Arc::new(Exchange::new(never, never));
        // It buffers as TLS does.
        let mut stream = GuardedStream::new(BufWriter::new(server), exchange, soon);
        stream.write_all(b"tail").await?;
        assert!(timeout(never, stream.flush()).await?.is_err());
        assert!(timeout(never, stream.shutdown()).await?.is_err());
        Ok(())
    }
}
