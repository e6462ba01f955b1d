//! Reads request bodies into memory, leasing the memory as the data arrives.

use std::error::Error;
use std::io;

use bytes::Bytes;
use http_body_util::BodyExt;
use hyper::body::{Body, Incoming};
use thiserror::Error;

use super::exchange::Exchange;
use super::limits::{BUFFER_BYTES_MAX, SMALL_BYTES};
use super::memory::Lease;
use super::shared::Shared;

/// A request body, together with the memory that has been reserved for it.
#[derive(Debug, Default)]
pub struct RequestBody {
    pub bytes: Bytes,
    pub(super) lease: Lease,
}

/// An error that occurred while reading a request body.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum RequestBodyError {
    /// The client disconnected or sent a malformed body.
    #[error("the request body is incomplete")]
    Incomplete,
    /// The body did not arrive in time. This is not necessarily the client's fault. For example,
    /// the deadline can expire while the server process is suspended.
    #[error("timed out reading the request body")]
    TimedOut,
    /// The body exceeds the size limit. The value is a lower bound on its size in bytes.
    #[error("the request body is too large (at least {0} bytes)")]
    TooLarge(usize),
    /// No buffer memory is currently available for the body.
    #[error("not enough memory is available for the request body")]
    OutOfMemory,
    /// The client's address has too many open connections. The value is the per-address limit.
    #[error("the client address has more than {0} open connections")]
    TooManyConnections(usize),
}

pub(super) async fn read(
    mut body: Incoming,
    shared: &Shared,
    exchange: &Exchange,
) -> Result<RequestBody, RequestBodyError> {
    if body.is_end_stream() {
        return Ok(RequestBody::default());
    }
    let (pool, bytes_max) = (&shared.memory.requests, shared.limits.body_bytes_max);
    let declared = body.size_hint().exact();
    let declared = declared.map(|bytes| usize::try_from(bytes).unwrap_or(usize::MAX));
    if let Some(bytes) = declared.filter(|bytes| *bytes > bytes_max) {
        discard(body, 0, shared, exchange).await;
        return Err(RequestBodyError::TooLarge(bytes));
    }
    let (mut collected, mut lease) = (Vec::new(), Lease::default());
    while let Some(frame) = body.frame().await {
        let frame = frame.map_err(|error| classify_error(&error))?;
        let Ok(bytes) = frame.into_data() else {
            continue;
        };
        let length = collected.len() + bytes.len();
        if length > bytes_max {
            drop((collected, lease));
            exchange.set_body_bytes(0);
            discard(body, length, shared, exchange).await;
            return Err(RequestBodyError::TooLarge(length));
        }
        if length > collected.capacity() {
            // If there is plenty of memory, allocate the declared length up front to avoid copying.
            // Otherwise, grow the buffer as the data arrives.
            let capacity = match declared {
                Some(declared) if length == declared || pool.can_spare(declared) => declared,
                _ => length
                    .next_power_of_two()
                    .min(declared.unwrap_or(bytes_max)),
            };
            // If we failed to reserve memory for the read buffer earlier, reserve it now along with
            // the body.
            let unleased = match capacity > SMALL_BYTES && exchange.is_overdrawn() {
                true => BUFFER_BYTES_MAX,
                false => 0,
            };
            if !pool
                .grow(&mut lease, capacity + unleased, || exchange.claimant())
                .await
            {
                shared.metrics.rejected_for_memory.increment();
                return Err(RequestBodyError::OutOfMemory);
            }
            if Some(bytes.len()) == declared {
                // In the common case, the whole body arrives in one frame and we can return it
                // without copying.
                return Ok(RequestBody { bytes, lease });
            }
            exchange.set_body_bytes(lease.bytes());
            collected.reserve_exact(capacity - collected.len());
        }
        collected.extend_from_slice(&bytes);
    }
    let bytes = collected.into();
    Ok(RequestBody { bytes, lease })
}

fn classify_error(error: &hyper::Error) -> RequestBodyError {
    let sources = std::iter::successors(error.source(), |&error| error.source());
    let mut kinds = sources.filter_map(|error| error.downcast_ref::<io::Error>());
    if kinds.any(|error| error.kind() == io::ErrorKind::TimedOut) {
        RequestBodyError::TimedOut
    } else {
        RequestBodyError::Incomplete
    }
}

/// Reads and discards the rest of a request body. We do this before closing the connection, because
/// a client that is still sending its body would otherwise never receive our response.
pub(super) async fn discard(
    mut body: Incoming,
    mut length: usize,
    shared: &Shared,
    exchange: &Exchange,
) {
    while length < shared.limits.discarded_bytes_max && !exchange.is_overdrawn() {
        match body.frame().await {
            Some(Ok(frame)) => length += frame.data_ref().map_or(0, Bytes::len),
            _ => break,
        }
    }
}
