use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use bytes::Bytes;
use hyper::body::{Body, Frame, SizeHint};
use thiserror::Error;

use super::exchange::{Exchange, Outgoing};

/// A response body that consists of a single buffer.
///
/// When hyper takes the buffer, we pass `outgoing` to the [`Exchange`], which keeps it until the
/// response has been sent. If hyper never takes the buffer, `outgoing` is dropped along with the
/// body.
#[derive(Debug)]
pub struct ResponseBody {
    bytes: Bytes,
    outgoing: Option<Outgoing>,
    exchange: Arc<Exchange>,
}

/// The error returned when there is not enough memory for a large response, because too many other
/// responses are still waiting to be sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error("not enough memory is available for a large response")]
pub struct ResponseMemoryExhausted;

impl ResponseBody {
    pub(super) fn new(bytes: Bytes, outgoing: Outgoing, exchange: Arc<Exchange>) -> ResponseBody {
        ResponseBody {
            bytes,
            outgoing: Some(outgoing),
            exchange,
        }
    }
}

impl Body for ResponseBody {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        if self.bytes.is_empty() {
            return Poll::Ready(None);
        }
        let bytes = std::mem::take(&mut self.bytes);
        if let Some(outgoing) = self.outgoing.take() {
            self.exchange.enqueue_response(outgoing, bytes.len() as u64);
        }
        Poll::Ready(Some(Ok(Frame::data(bytes))))
    }

    fn is_end_stream(&self) -> bool {
        self.bytes.is_empty()
    }

    fn size_hint(&self) -> SizeHint {
        SizeHint::with_exact(self.bytes.len() as u64)
    }
}
