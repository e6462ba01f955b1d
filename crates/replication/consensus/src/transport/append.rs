//! The pipelined AppendEntries stream from a group's leader to one peer.
//!
//! Invariants:
//! 1. Requests are delivered in the order in which openraft produced them, and responses arrive in
//!    the same order.
//! 2. The number and total size of in-flight requests are bounded. While the limit is reached, no
//!    further entries are read from the log.
//! 3. Once openraft ends the input, the stream ends as soon as the requests in flight have received
//!    their responses or have timed out. openraft does not drop the stream before then.

use std::collections::VecDeque;
use std::future;
use std::time::Duration;

use futures::future::BoxFuture;
use futures::stream::{Stream, StreamExt};
use openraft::errors::{NetworkError, RPCError};
use openraft::raft::{AppendEntriesRequest, AppendResult};
use squorum_peer::{CallError, Connection};
use squorum_proto::raft as wire;
use squorum_types::GroupId;
use tokio::sync::mpsc;
use tokio::time::Instant;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Response, Status, Streaming};

use super::client::{raft_client, rpc_error};
use super::commit_coalescer::CommitCoalescer;
use super::messages;
use crate::raft_types::{TypeConfig, command_bytes};

/// Maximum number of in-flight requests.
const REQUESTS_MAX: usize = 64;
/// The stream stops sending once the in-flight requests add up to this many bytes. A single request
/// contains at most [`READ_BYTES_MAX`](crate::entry_log::READ_BYTES_MAX) bytes, unless it consists
/// of one larger entry.
const BYTES_MAX: usize = 8 << 20;

/// Maximum time to wait for the response to the oldest in-flight request. This includes the time
/// that the peer needs to sync its log.
const PROGRESS_TIMEOUT: Duration = Duration::from_secs(5);

type Outcome = Result<AppendResult<TypeConfig>, RPCError<TypeConfig>>;
type Request = AppendEntriesRequest<TypeConfig>;
type Responses = Streaming<wire::AppendResponse>;

/// Sends the requests from `input` to the peer and yields the responses.
///
/// The stream ends after the first error or rejection, or when every request has received a
/// response.
pub(super) fn stream<S>(
    connection: Connection,
    group: GroupId,
    input: S,
) -> impl Stream<Item = Outcome> + Send + 'static
where
    S: Stream<Item = Request> + Send + Unpin + 'static,
{
    let session = AppendStream::open(connection, group, input);
    futures::stream::unfold(Some(session), async |session| {
        let mut session = session?;
        let item = session.next().await?;
        let should_continue = matches!(item, Ok(Ok(_)));
        Some((item, should_continue.then_some(session)))
    })
}

struct AppendStream<S> {
    connection: Connection,
    generation: u64,
    input: S,
    /// The channel through which requests are sent to the peer, or `None` once openraft has no more
    /// requests to send. The channel is large enough to hold the maximum number of in-flight
    /// requests.
    requests: Option<mpsc::Sender<wire::AppendRequest>>,
    responses: Inbound,
    /// Whether we are still waiting for openraft to produce the first request.
    is_new: bool,
    /// The size in bytes of each request that is awaiting a response, oldest first.
    in_flight: VecDeque<usize>,
    /// The deadline for the response to the oldest in-flight request.
    response_deadline: Instant,
    commits: CommitCoalescer,
}

enum Inbound {
    Opening(BoxFuture<'static, Result<Response<Responses>, Status>>),
    Open(Box<Responses>),
}

impl Inbound {
    async fn next(&mut self) -> Result<Option<wire::AppendResponse>, Status> {
        // The loop runs at most twice, because the first iteration opens the stream.
        loop {
            match self {
                Inbound::Opening(opening) => {
                    let responses = opening.await?.into_inner();
                    *self = Inbound::Open(Box::new(responses));
                }
                Inbound::Open(responses) => return responses.message().await,
            }
        }
    }
}

/// The next event that the append stream has to handle.
enum Event {
    Received(Result<Option<wire::AppendResponse>, Status>),
    Request(Option<Request>),
    /// It is time to send the commit index on its own. We delayed it in the hope of sending it
    /// along with new entries, but none arrived.
    Commit,
    Overdue,
}

impl<S> AppendStream<S>
where
    S: Stream<Item = Request> + Send + Unpin,
{
    fn open(connection: Connection, group: GroupId, input: S) -> AppendStream<S> {
        // Reserve two extra slots, for the opening message and for a delayed commit notification.
        let (requests, outgoing) = mpsc::channel(REQUESTS_MAX + 2);
        let opening = wire::AppendRequest {
            group: group.0,
            ..Default::default()
        };
        let is_sent = requests.try_send(opening);
        debug_assert!(is_sent.is_ok(), "a new channel cannot be full");
        let generation = connection.generation();
        let mut client = raft_client(&connection);
        let responses = Box::pin(async move { client.append(ReceiverStream::new(outgoing)).await });
        AppendStream {
            connection,
            generation,
            input,
            requests: Some(requests),
            responses: Inbound::Opening(responses),
            is_new: true,
            in_flight: VecDeque::new(),
            response_deadline: Instant::now(),
            commits: CommitCoalescer::default(),
        }
    }

    /// Waits for the next response, sending further requests as they become available.
    async fn next(&mut self) -> Option<Outcome> {
        // This loop terminates because each iteration either returns or consumes a request, and
        // only a limited number of requests can be in flight.
        loop {
            if self.requests.is_none() && self.in_flight.is_empty() {
                return None;
            }
            match self.event().await {
                Event::Request(Some(request)) => {
                    let wire = self.connection.wire();
                    let request = self.commits.admit(request, wire, Instant::now());
                    self.send(request);
                }
                Event::Request(None) => {
                    let request = self.commits.release();
                    self.send(request);
                    self.requests = None;
                }
                Event::Commit => {
                    let request = self.commits.release();
                    self.send(request);
                }
                Event::Received(Ok(Some(response))) => return Some(self.handle_response(response)),
                Event::Received(Ok(None)) => {
                    return Some(Err(network_error("the peer closed the append stream")));
                }
                Event::Received(Err(status)) => {
                    let error = CallError::from(status);
                    if error.is_connection_failure() {
                        self.connection.failed(self.generation);
                    }
                    return Some(Err(rpc_error(&error)));
                }
                Event::Overdue => {
                    self.connection.failed(self.generation);
                    return Some(Err(network_error(
                        "timed out waiting for an append response",
                    )));
                }
            }
        }
    }

    async fn event(&mut self) -> Event {
        let has_capacity = self.requests.is_some()
            && self.in_flight.len() < REQUESTS_MAX
            && self.in_flight.iter().sum::<usize>() < BYTES_MAX;
        let overdue = async {
            if self.in_flight.is_empty() {
                future::pending().await
            } else {
                tokio::time::sleep_until(self.response_deadline).await;
            }
        };
        // The stream is only opened for its first request. Otherwise, an idle group would keep
        // reconnecting to a peer that is down.
        if self.is_new && has_capacity {
            self.is_new = false;
            return Event::Request(self.input.next().await);
        }
        tokio::select! {
            biased;
            response = self.responses.next() => Event::Received(response),
            request = self.input.next(), if has_capacity => Event::Request(request),
            () = self.commits.wait_until_due() => Event::Commit,
            () = overdue => Event::Overdue,
        }
    }

    fn send(&mut self, request: Option<Request>) {
        let (Some(request), Some(requests)) = (request, &self.requests) else {
            return;
        };
        if self.in_flight.is_empty() {
            self.response_deadline = Instant::now() + PROGRESS_TIMEOUT;
        }
        self.in_flight
            .push_back(request.entries.iter().map(command_bytes).sum());
        // Sending only fails if the stream is broken. We can ignore the error here, because we will
        // see it when we read the next response.
        let _ = requests.try_send(messages::append(&request));
    }

    fn handle_response(&mut self, response: wire::AppendResponse) -> Outcome {
        self.in_flight.pop_front();
        self.response_deadline = Instant::now() + PROGRESS_TIMEOUT;
        messages::to_append_result(response.result)
            .map_err(|status| network_error(status.message()))
    }
}

fn network_error(reason: &str) -> RPCError<TypeConfig> {
    NetworkError::from_string(reason).into()
}
