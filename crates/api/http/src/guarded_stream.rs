use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Sleep};

use super::exchange::{Exchange, Phase};
use super::limits::BUFFER_BYTES_MAX;
use super::memory::Lease;
use super::shared::Shared;
use super::stream::HangUp;

/// Every connection can use a read buffer of this size without reserving memory from the pool.
const READ_BUFFER_BYTES_FREE: usize = 16 * 1024;

/// A stream wrapper that enforces timeouts and memory limits.
///
/// The stream times out if the client is too slow for the current [phase](super::exchange::Phase),
/// and reports completed writes to the [`Exchange`]. It also leases memory for hyper's buffers.
/// hyper does not expose the sizes of these buffers, so the stream infers them from the sizes of
/// the reads and writes.
///
/// All deadlines share a single timer, which is armed only when the stream is not ready. If the
/// deadline moves earlier, the timer is rescheduled. If the deadline moves later, the timer is left
/// alone, and is armed again when it fires.
///
/// The stream only notices a new deadline when it is polled, and the handler can change the phase
/// without causing a poll. The timer may then still be set to the header deadline, so the handler
/// must never set an earlier deadline than that.
#[derive(Debug)]
pub(super) struct GuardedStream<IO> {
    stream: IO,
    exchange: Arc<Exchange>,
    timer: Option<Pin<Box<Sleep>>>,
    shared: Arc<Shared>,
    /// The memory reserved for the read buffer. It is held until the connection closes, because
    /// hyper might never shrink the buffer.
    read_buffer: Lease,
    read_buffer_bytes: usize,
    write_buffer: Option<Lease>,
    /// The time by which a blocked write must make progress, or `None` if no write is blocked.
    write_deadline: Option<Instant>,
}

impl<IO: AsyncRead + AsyncWrite + Unpin> GuardedStream<IO> {
    pub(super) fn new(
        stream: IO,
        exchange: Arc<Exchange>,
        shared: Arc<Shared>,
    ) -> GuardedStream<IO> {
        GuardedStream {
            stream,
            exchange,
            timer: None,
            shared,
            read_buffer: Lease::default(),
            read_buffer_bytes: READ_BUFFER_BYTES_FREE,
            write_buffer: None,
            write_deadline: None,
        }
    }

    /// Reserves memory for a read buffer of the given size.
    ///
    /// If we run out of memory while reading headers, the read fails. If we run out while reading a
    /// body, the read continues, but the connection is closed after the response.
    #[cold]
    fn grow_read_buffer(&mut self, bytes: usize, is_head: bool) -> io::Result<()> {
        let pool = &self.shared.memory.requests;
        let bytes = bytes.next_power_of_two();
        let leased = bytes.min(BUFFER_BYTES_MAX);
        if (is_head || pool.can_spare(leased)) && pool.try_grow(&mut self.read_buffer, leased) {
            self.read_buffer_bytes = bytes;
            self.exchange.set_read_buffer_bytes(leased);
        } else if is_head {
            return Err(self.out_of_memory());
        } else {
            self.exchange.set_overdrawn();
        }
        Ok(())
    }

    /// Reserves memory for output that has to stay buffered because the socket is not ready for it.
    #[cold]
    fn grow_write_buffer(&mut self, bytes: usize) -> io::Result<()> {
        let bytes = self.exchange.blocked(bytes);
        let lease = self.write_buffer.get_or_insert_default();
        match bytes <= lease.bytes() || self.shared.memory.responses.try_grow_small(lease, bytes) {
            true => Ok(()),
            false => Err(self.out_of_memory()),
        }
    }

    fn out_of_memory(&self) -> io::Error {
        self.shared.metrics.rejected_for_memory.increment();
        io::ErrorKind::OutOfMemory.into()
    }

    /// Returns `Ready` if `deadline` has passed. Otherwise, arranges for the task to be woken at
    /// the deadline.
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

    /// Records the result of a write. Fails if the socket has accepted no data for longer than the
    /// write timeout.
    fn after_write(
        &mut self,
        cx: &mut Context<'_>,
        result: Poll<io::Result<usize>>,
        offered_bytes: impl FnOnce() -> usize,
    ) -> Poll<io::Result<usize>> {
        if result.is_pending() {
            self.grow_write_buffer(offered_bytes())?;
        }
        let bytes = ready!(self.with_write_timeout(cx, result))?;
        self.exchange.wrote(bytes);
        Poll::Ready(Ok(bytes))
    }

    /// Applies the write timeout to a pending operation. This is used for flushes and shutdowns as
    /// well as writes, because a TLS stream writes to the socket in all three.
    fn with_write_timeout<T>(
        &mut self,
        cx: &mut Context<'_>,
        result: Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        if result.is_ready() {
            self.write_deadline = None;
            return result;
        }
        self.exchange.blocked(0);
        let write_timeout = self.shared.limits.write_timeout;
        let deadline = *self
            .write_deadline
            .get_or_insert_with(|| Instant::now() + write_timeout);
        ready!(self.poll_deadline(cx, deadline));
        Poll::Ready(Err(io::ErrorKind::TimedOut.into()))
    }
}

impl<IO: HangUp> GuardedStream<IO> {
    /// Fails if a response would be reported as sent although its client has gone. The kernel accepts
    /// the first write to a connection that the client has closed.
    fn check_client(&self) -> io::Result<()> {
        match self.exchange.reports_sending() && self.stream.has_hung_up() {
            true => Err(io::ErrorKind::BrokenPipe.into()),
            false => Ok(()),
        }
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
                let bytes = buffer.filled().len() - before;
                if bytes > 0 {
                    let earlier_bytes = self.exchange.received(bytes);
                    if earlier_bytes + bytes > self.read_buffer_bytes {
                        self.grow_read_buffer(earlier_bytes + bytes, earlier_bytes > 0)?;
                    }
                }
                Poll::Ready(result)
            }
            Poll::Pending => {
                let (phase, deadline) = self.exchange.phase_and_deadline();
                // If a write is blocked, the timer may be tracking the write deadline, so we must
                // not reset it here.
                let (Some(deadline), None) = (deadline, self.write_deadline) else {
                    return Poll::Pending;
                };
                ready!(self.poll_deadline(cx, deadline));
                match phase {
                    // The connection timed out while idle. Report end-of-file rather than an error,
                    // as if the client had closed the connection.
                    Phase::Idle => Poll::Ready(Ok(())),
                    _ => Poll::Ready(Err(io::ErrorKind::TimedOut.into())),
                }
            }
        }
    }
}

impl<IO: AsyncRead + AsyncWrite + HangUp + Unpin> AsyncWrite for GuardedStream<IO> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.check_client()?;
        let result = Pin::new(&mut self.stream).poll_write(cx, bytes);
        self.after_write(cx, result, || bytes.len())
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.check_client()?;
        let result = Pin::new(&mut self.stream).poll_write_vectored(cx, slices);
        self.after_write(cx, result, || slices.iter().map(|it| it.len()).sum())
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    /// Flushes the stream. hyper calls this method only when its own buffer is empty.
    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let result = Pin::new(&mut self.stream).poll_flush(cx);
        ready!(self.with_write_timeout(cx, result))?;
        self.write_buffer = None;
        if let Some(deadline) = self.exchange.flushed() {
            // Arm the idle timer here. It would normally be armed by a read, but hyper has already
            // tried to read the next request, and will not try again until the task is woken.
            let _ = self.poll_deadline(cx, deadline);
        }
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let result = Pin::new(&mut self.stream).poll_shutdown(cx);
        self.with_write_timeout(cx, result)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::io::{AsyncWriteExt, BufWriter, DuplexStream, duplex};
    use tokio::time::timeout;

    use super::*;
    use crate::{Ingress, Limits};

    impl HangUp for BufWriter<DuplexStream> {
        fn has_hung_up(&self) -> bool {
            false
        }
    }

    #[tokio::test]
    async fn flushing_to_a_stalled_client_times_out() -> io::Result<()> {
        let (soon, never) = (Duration::from_millis(10), Duration::from_secs(60));
        let (server, _client) = duplex(1);
        let exchange = Arc::new(Exchange::new(never, never));
        let limits = Limits {
            connections_max: 1,
            connections_per_address_max: None,
            eviction_grace: never,
            body_bytes_max: 0,
            discarded_bytes_max: 0,
            request_bytes_max: 0,
            response_bytes_max: 0,
            idle_timeout: never,
            head_timeout: never,
            body_timeout: never,
            body_bytes_per_second_min: 1,
            write_timeout: soon,
            connection_time_max: None,
            shutdown_grace: never,
        };
        let shared = Shared::new(Ingress::default(), limits);
        // Use a `BufWriter` to simulate a TLS stream, which also buffers its output.
        let mut stream = GuardedStream::new(BufWriter::new(server), exchange, shared);
        stream.write_all(b"tail").await?;
        assert!(timeout(never, stream.flush()).await?.is_err());
        assert!(timeout(never, stream.shutdown()).await?.is_err());
        Ok(())
    }
}
