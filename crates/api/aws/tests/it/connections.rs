//! Tests for slow, half-open and memory-hungry connections, and for confirming or undoing message
//! deliveries.

use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use serde_json::json;
use squorum_aws::LIMITS;
use squorum_http::Limits;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpSocket;

use crate::client::{Client, QUEUE, TEST_TIMEOUT, TestServer, eventually, head};

const MEBIBYTE: usize = 1_048_576;

/// Returns server limits for a test. All timeouts start out very long, and the test uses `change`
/// to shorten the ones that it exercises.
fn limits_with(change: impl FnOnce(&mut Limits)) -> Limits {
    let long = Duration::from_secs(600);
    let mut limits = Limits {
        idle_timeout: long,
        head_timeout: long,
        body_timeout: long,
        write_timeout: long,
        shutdown_grace: long,
        eviction_grace: long,
        ..LIMITS
    };
    change(&mut limits);
    limits
}

const SHORT: Duration = Duration::from_millis(200);

#[tokio::test]
async fn slow_headers_time_out() {
    let running = TestServer::start_with(limits_with(|limits| limits.head_timeout = SHORT)).await;
    let mut quick = running.client_with_queues().await;
    let mut slow = running.client().await;
    slow.stream
        .write_all(b"POST / HTTP/1.1\r\nHost: x\r\nX-A: ")
        .await
        .unwrap();
    assert!(slow.is_closed().await);
    // Sending the headers one byte at a time does not extend the deadline.
    let mut trickling = running.client().await;
    let trickle = async {
        while trickling.stream.write_all(b"P").await.is_ok() {
            tokio::time::sleep(SHORT / 10).await;
        }
    };
    tokio::time::timeout(TEST_TIMEOUT, trickle).await.unwrap();
    // The header timeout does not apply to a connection that is idle between requests.
    assert_eq!(quick.call("ListQueues", "{}").await.status, 200);
    tokio::time::sleep(SHORT * 2).await;
    assert_eq!(quick.call("ListQueues", "{}").await.status, 200);
}

#[tokio::test]
async fn an_idle_connection_is_closed() {
    let running = TestServer::start_with(limits_with(|limits| limits.idle_timeout = SHORT)).await;
    let mut fresh = running.client().await;
    assert!(fresh.is_closed().await);
    let mut used = running.client_with_queues().await;
    assert!(used.is_closed().await);
    // A connection with a pending long poll is not idle.
    let mut parked = running.client().await;
    let body = json!({"QueueUrl": QUEUE, "WaitTimeSeconds": 1}).to_string();
    assert_eq!(parked.call("ReceiveMessage", body).await.text(), "{}");
    eventually("the idle connections are closed", || {
        running.handle.connection_count() <= 1
    })
    .await;
}

#[tokio::test]
async fn a_slow_body_times_out() {
    let running = TestServer::start_with(limits_with(|limits| {
        limits.head_timeout = SHORT;
        limits.body_timeout = SHORT;
        limits.body_bytes_per_second_min = u64::MAX;
    }))
    .await;
    let mut client = running.client().await;
    client
        .stream
        .write_all(head("ListQueues", "", 100).as_bytes())
        .await
        .unwrap();
    client.stream.write_all(b"{").await.unwrap();
    let reply = client.reply().await.unwrap();
    // We expect a 503 rather than a client error, because the timeout may not be the client's
    // fault. For example, the server process could have been paused.
    assert_eq!(reply.status, 503);
    assert_eq!(
        reply.header("x-amzn-query-error"),
        Some("ServiceUnavailable;Receiver")
    );
    assert!(client.is_closed().await);
}

/// Checks that large requests get a retryable error while another client is using all the memory
/// for request bodies. Small requests should still succeed, because some memory is reserved for
/// them.
#[tokio::test]
async fn request_memory_is_limited() {
    let running = TestServer::start_with(limits_with(|limits| limits.request_bytes_max = 0)).await;
    let mut client = running.client_with_queues().await;
    let mut greedy = running.client().await;
    let almost = head("ListQueues", "", 7 * MEBIBYTE) + &" ".repeat(7 * MEBIBYTE - 1);
    greedy.stream.write_all(almost.as_bytes()).await.unwrap();
    let large = " ".repeat(200_000) + "{}";
    let until = tokio::time::Instant::now() + TEST_TIMEOUT;
    let rejected = loop {
        let reply = running.client().await.call("ListQueues", &large).await;
        if reply.status != 200 {
            break reply;
        }
        assert!(
            tokio::time::Instant::now() < until,
            "the large request was never rejected"
        );
    };
    assert_eq!(
        (rejected.status, rejected.header("x-amzn-query-error")),
        (503, Some("ServiceUnavailable;Receiver"))
    );
    assert!(rejected.text().contains("--connection-memory-mib"));
    assert_eq!(running.handle.limit_counts().rejected_for_memory, 1);
    assert_eq!(client.call("ListQueues", "{}").await.status, 200);
    drop(greedy);
    assert_eq!(client.call("ListQueues", &large).await.status, 200);
}

/// Checks that a long poll with a chunked body does not hold more memory than it needs. The server
/// does not know the size of a chunked body in advance, so it may reserve too much. It must release
/// the unused memory once the body has been read.
#[tokio::test]
async fn chunked_long_polls_release_unused_memory() {
    // Allow only enough memory to read one chunked body at a time.
    let bytes_max = 8 * MEBIBYTE;
    let limits = limits_with(|limits| limits.request_bytes_max = bytes_max);
    let running = TestServer::start_with(limits).await;
    let mut client = running.client_with_queues().await;
    let poll = json!({"QueueUrl": QUEUE, "WaitTimeSeconds": 20}).to_string();
    let (first, second) = poll.split_at(10);
    let chunks = [first, second, ""].map(|part| format!("{:x}\r\n{part}\r\n", part.len()));
    let request = [
        head("ReceiveMessage", "", 0).replace("Content-Length: 0", "Transfer-Encoding: chunked"),
        chunks.concat(),
    ];
    let mut parked = Vec::new();
    for count in 1..=40 {
        let mut poll = running.client().await;
        let request = request.concat();
        poll.stream.write_all(request.as_bytes()).await.unwrap();
        eventually("the long poll is waiting", || {
            running.fake.counts.parked.load(SeqCst) == count
        })
        .await;
        parked.push(poll);
    }
    let body = json!({"QueueUrl": QUEUE, "MessageBody": "x".repeat(MEBIBYTE - 1)}).to_string();
    let sent = client.call("SendMessage", body).await;
    assert_eq!(sent.status, 200);
    drop(parked);
}

#[tokio::test]
async fn an_oversized_body_is_rejected_and_the_connection_stays_open() {
    let running = TestServer::start().await;
    let mut client = running.client_with_queues().await;
    let body = "x".repeat(8 * MEBIBYTE);
    let reply = client.call("SendMessage", &body).await;
    let message =
        "One or more parameters are invalid. Reason: Message must be shorter than 1048576 bytes.";
    assert_eq!(
        (reply.status, &reply.json()["message"]),
        (400, &message.into())
    );
    let reply = client.call("SendMessageBatch", &body).await;
    let message =
        "Batch requests cannot be longer than 1048576 bytes. You have sent 8388608 bytes.";
    assert_eq!(
        (reply.status, &reply.json()["message"]),
        (400, &message.into())
    );
    assert_eq!(client.call("ListQueues", &body).await.status, 413);
    // Repeat the request with chunked encoding, where the length is not known in advance.
    let mut request = head("SendMessage", "Transfer-Encoding: chunked\r\n", 0)
        .replace("Content-Length: 0\r\n", "")
        .into_bytes();
    request.extend(format!("{:x}\r\n{body}\r\n0\r\n\r\n", body.len()).bytes());
    assert_eq!(client.raw(&request).await.status, 400);
    assert_eq!(client.call("ListQueues", "{}").await.status, 200);
    // The largest valid message fits within the limit, even with every character escaped.
    let escaped = "\\u0041".repeat(MEBIBYTE);
    let body = format!("{{\"QueueUrl\":\"{QUEUE}\",\"MessageBody\":\"{escaped}\"}}");
    assert_eq!(client.call("SendMessage", body).await.status, 200);
    assert_eq!(running.fake.state().sent[0].body.len(), MEBIBYTE);
}

#[tokio::test]
async fn chunked_bodies_and_pipelined_requests_are_supported() {
    let running = TestServer::start().await;
    let mut client = running.client_with_queues().await;
    let body = json!({"QueueUrl": QUEUE, "MessageBody": "chunked"}).to_string();
    let (start, end) = body.split_at(20);
    let request = head("SendMessage", "Transfer-Encoding: chunked\r\n", 0)
        .replace("Content-Length: 0\r\n", "");
    let chunks = format!("14\r\n{start}\r\n{:x}\r\n{end}\r\n0\r\n\r\n", end.len());
    assert_eq!(
        client
            .raw(format!("{request}{chunks}").as_bytes())
            .await
            .status,
        200
    );
    let one = format!("{}{{}}", head("ListQueues", "", 2));
    client
        .stream
        .write_all(one.repeat(50).as_bytes())
        .await
        .unwrap();
    for _ in 0..50 {
        assert_eq!(client.reply().await.unwrap().status, 200);
    }
}

#[tokio::test]
async fn disconnecting_during_a_long_poll_consumes_no_messages() {
    let running = TestServer::start().await;
    let mut sender = running.client_with_queues().await;
    let counts = &running.fake.counts;
    let body = json!({"QueueUrl": QUEUE, "WaitTimeSeconds": 20}).to_string();
    let request = [head("ReceiveMessage", "", body.len()), body.clone()].concat();
    // Disconnect in three ways: a full close, a half-close and a reset.
    for (number, way) in ["close", "half", "reset"].into_iter().enumerate() {
        let mut client = running.client().await;
        client.stream.write_all(request.as_bytes()).await.unwrap();
        eventually("the long poll is waiting", || {
            counts.parked.load(SeqCst) == 1
        })
        .await;
        match way {
            "close" => drop(client),
            "half" => client.stream.shutdown().await.unwrap(),
            _ => {
                client.stream.set_zero_linger().unwrap();
                drop(client);
            }
        }
        eventually("the receive is cancelled", || {
            counts.dropped.load(SeqCst) == number + 1
        })
        .await;
        assert_eq!(counts.parked.load(SeqCst), 0);
    }
    let send = json!({"QueueUrl": QUEUE, "MessageBody": "x"}).to_string();
    assert_eq!(sender.call("SendMessage", send).await.status, 200);
    let received = sender.call("ReceiveMessage", &body).await.json();
    assert_eq!(received["Messages"][0]["Attributes"], json!(null));
    assert_eq!(received["Messages"][0]["Body"], "x");
    eventually("the delivery is confirmed", || {
        counts.confirmed.load(SeqCst) == 1
    })
    .await;
    assert_eq!(counts.undone.load(SeqCst), 0);
}

/// Sends ten messages of almost 1 MiB each, which is far more than the socket buffers can hold.
async fn fill(client: &mut Client) {
    for _ in 0..10 {
        let body = json!({"QueueUrl": QUEUE, "MessageBody": "x".repeat(1_000_000)}).to_string();
        assert_eq!(client.call("SendMessage", body).await.status, 200);
    }
}

/// Opens a connection with a small receive window and requests ten messages without reading the
/// response.
async fn slow_reader(running: &TestServer) -> tokio::net::TcpStream {
    let socket = TcpSocket::new_v4().unwrap();
    socket.set_recv_buffer_size(4096).unwrap();
    let mut stream = socket
        .connect(running.handle.local_address())
        .await
        .unwrap();
    let body = json!({"QueueUrl": QUEUE, "MaxNumberOfMessages": 10}).to_string();
    let request = [head("ReceiveMessage", "", body.len()), body].concat();
    stream.write_all(request.as_bytes()).await.unwrap();
    stream
}

#[tokio::test]
async fn a_delivery_is_confirmed_only_after_the_whole_response_is_sent() {
    let running = TestServer::start().await;
    let mut sender = running.client_with_queues().await;
    let counts = &running.fake.counts;
    fill(&mut sender).await;
    // Read part of the response, then disconnect.
    let mut stream = slow_reader(&running).await;
    let mut some = vec![0; 100_000];
    stream.read_exact(&mut some).await.unwrap();
    assert_eq!(
        (counts.confirmed.load(SeqCst), counts.undone.load(SeqCst)),
        (0, 0)
    );
    drop(stream);
    eventually("the delivery is undone", || counts.undone.load(SeqCst) == 1).await;
    assert_eq!(counts.confirmed.load(SeqCst), 0);
    // Read the response slowly, until the rest fits in the socket buffers.
    fill(&mut sender).await;
    let mut stream = slow_reader(&running).await;
    let mut read = 0;
    while read < 9_000_000 {
        read += stream.read(&mut some).await.unwrap();
    }
    eventually("the delivery is confirmed", || {
        counts.confirmed.load(SeqCst) == 1
    })
    .await;
    assert_eq!(counts.undone.load(SeqCst), 1);
}

#[tokio::test]
async fn a_client_that_stops_reading_is_disconnected() {
    let running = TestServer::start_with(limits_with(|limits| limits.write_timeout = SHORT)).await;
    let mut sender = running.client_with_queues().await;
    fill(&mut sender).await;
    let stream = slow_reader(&running).await;
    eventually("the delivery is undone", || {
        running.fake.counts.undone.load(SeqCst) == 1
    })
    .await;
    drop(stream);
}

#[tokio::test]
async fn response_memory_is_limited() {
    let running = TestServer::start_with(limits_with(|limits| {
        limits.response_bytes_max = 15_000_000;
    }))
    .await;
    let mut sender = running.client_with_queues().await;
    fill(&mut sender).await;
    fill(&mut sender).await;
    let first = slow_reader(&running).await;
    eventually("the first receive reaches the backend", || {
        running.fake.state().received.is_some()
    })
    .await;
    running.fake.state().received = None;
    let second = slow_reader(&running).await;
    let mut status = [0; 12];
    let mut second = second;
    second.read_exact(&mut status).await.unwrap();
    let mut other = first;
    // The server may handle the two requests in either order. Whichever one is rejected should have
    // its messages returned to the queue.
    if &status != b"HTTP/1.1 400" {
        other.read_exact(&mut status).await.unwrap();
    }
    assert_eq!(&status, b"HTTP/1.1 400");
    eventually("the delivery is undone", || {
        running.fake.counts.undone.load(SeqCst) == 1
    })
    .await;
}

#[tokio::test]
async fn connections_over_the_limit_wait() {
    let running = TestServer::start_with(limits_with(|limits| limits.connections_max = 2)).await;
    let first = running.client_with_queues().await;
    let mut second = running.client().await;
    assert_eq!(second.call("ListQueues", "{}").await.status, 200);
    let mut third = running.client().await;
    third
        .stream
        .write_all(format!("{}{{}}", head("ListQueues", "", 2)).as_bytes())
        .await
        .unwrap();
    let waiting = tokio::time::timeout(Duration::from_millis(100), third.stream.readable()).await;
    assert!(
        waiting.is_err(),
        "the third connection should not be served yet"
    );
    drop(first);
    assert_eq!(third.reply().await.unwrap().status, 200);
}

#[tokio::test]
async fn shutdown_waits_for_pending_requests() {
    let mut running = TestServer::start_with(limits_with(|_| {})).await;
    let mut idle = running.client_with_queues().await;
    let mut parked = running.client().await;
    let body = json!({"QueueUrl": QUEUE, "WaitTimeSeconds": 2}).to_string();
    let request = [head("ReceiveMessage", "", body.len()), body].concat();
    parked.stream.write_all(request.as_bytes()).await.unwrap();
    eventually("the long poll is waiting", || {
        running.fake.counts.parked.load(SeqCst) == 1
    })
    .await;
    running.shutdown.take().unwrap().send(()).unwrap();
    assert!(idle.is_closed().await);
    assert_eq!(parked.reply().await.unwrap().text(), "{}");
    tokio::time::timeout(TEST_TIMEOUT, running.task)
        .await
        .unwrap()
        .unwrap();
    assert!(
        tokio::net::TcpStream::connect(running.handle.local_address())
            .await
            .is_err()
    );
}

#[tokio::test]
async fn shutdown_cancels_requests_after_the_grace_period() {
    let mut running =
        TestServer::start_with(limits_with(|limits| limits.shutdown_grace = SHORT)).await;
    let mut parked = running.client_with_queues().await;
    let body = json!({"QueueUrl": QUEUE, "WaitTimeSeconds": 20}).to_string();
    let request = [head("ReceiveMessage", "", body.len()), body].concat();
    parked.stream.write_all(request.as_bytes()).await.unwrap();
    eventually("the long poll is waiting", || {
        running.fake.counts.parked.load(SeqCst) == 1
    })
    .await;
    running.shutdown.take().unwrap().send(()).unwrap();
    tokio::time::timeout(Duration::from_secs(10), running.task)
        .await
        .unwrap()
        .unwrap();
    assert_eq!(running.fake.counts.dropped.load(SeqCst), 1);
    assert!(parked.reply().await.is_none());
}
