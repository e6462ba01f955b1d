use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use hyper::body::{Body, Frame, Incoming, SizeHint};

/// The body of a response from a peer. Its connection counts as in use until the body is dropped.
#[derive(Debug)]
pub struct ResponseBody {
    body: Incoming,
    _call: Arc<()>,
}

impl ResponseBody {
    pub(crate) fn new(body: Incoming, call: Arc<()>) -> ResponseBody {
        ResponseBody { body, _call: call }
    }
}

impl Body for ResponseBody {
    type Data = <Incoming as Body>::Data;
    type Error = hyper::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Self::Data>, hyper::Error>>> {
        Pin::new(&mut self.body).poll_frame(context)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
