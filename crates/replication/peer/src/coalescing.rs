//! Combines the HTTP/2 frames that are produced in quick succession into one write.
//!
//! hyper flushes a connection whenever it has a frame, and the headers, the body and the trailers of
//! a call become ready one after another. Each would cost a system call and a wakeup of the peer.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, BufWriter, ReadBuf};

use crate::dialer::BoxedIo;

/// Size of the buffer. Larger writes bypass it, so they are not copied.
const BUFFER_BYTES: usize = 32 << 10;

/// Maximum number of times that one flush yields to other tasks.
const YIELDS_MAX: u32 = 3;

/// A stream that lets the other runnable tasks add their frames before it flushes. It uses no timer,
/// so an idle node still sends each message immediately.
pub(crate) struct CoalescingIo {
    io: BufWriter<BoxedIo>,
    /// Whether anything has been written since the last attempt to flush.
    has_new_data: bool,
    yields: u32,
}

impl CoalescingIo {
    pub(crate) fn new(io: BoxedIo) -> CoalescingIo {
        CoalescingIo {
            io: BufWriter::with_capacity(BUFFER_BYTES, io),
            has_new_data: false,
            yields: 0,
        }
    }
}

impl AsyncRead for CoalescingIo {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_read(context, buffer)
    }
}

impl AsyncWrite for CoalescingIo {
    fn poll_write(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(context, &[IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.has_new_data = true;
        Pin::new(&mut self.io).poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let may_grow = std::mem::take(&mut self.has_new_data) && !self.io.buffer().is_empty();
        if may_grow && self.yields < YIELDS_MAX {
            self.yields += 1;
            context.waker().wake_by_ref();
            return Poll::Pending;
        }
        let flushed = ready!(Pin::new(&mut self.io).poll_flush(context));
        self.yields = 0;
        Poll::Ready(flushed)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_shutdown(context)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use futures::FutureExt;
    use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};

    use super::*;

    #[tokio::test]
    async fn a_flush_waits_for_more_data_a_limited_number_of_times() {
        let (near, mut far) = duplex(64);
        let mut io = CoalescingIo::new(Box::new(near));
        let mut arrived = || far.read(&mut [0; 64]).now_or_never().map(Result::unwrap);
        for count in 0..=YIELDS_MAX {
            assert_eq!(arrived(), None);
            io.write_all(b"x").await.unwrap();
            assert_eq!(io.flush().now_or_never().is_some(), count == YIELDS_MAX);
        }
        assert_eq!(arrived(), Some(YIELDS_MAX as usize + 1));

        io.write_all(b"x").await.unwrap();
        io.flush().await.unwrap();
        assert_eq!(arrived(), Some(1));
    }
}
