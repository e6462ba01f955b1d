//! Tests for the request metrics.

use std::sync::atomic::Ordering;

use serde_json::json;
use squorum_aws::ResponseClass;
use squorum_types::service::ServiceError;

use crate::client::{QUEUE, TestServer, eventually, head};

impl TestServer {
    /// Returns the number of requests for `action` whose outcome was `class`.
    pub(crate) fn count(&self, action: &str, class: ResponseClass) -> u64 {
        let requests = self.handle.requests();
        let counts = requests.iter().find(|counts| counts.action == action);
        let responses = counts.into_iter().flat_map(|counts| &counts.responses);
        let of_class = responses.filter(|(known, _)| *known == class);
        of_class.map(|(_, count)| count).sum()
    }
}

#[tokio::test]
async fn requests_are_counted_by_outcome() {
    let running = TestServer::start().await;
    let mut client = running.client_with_queues().await;
    assert_eq!(running.count("CreateQueue", ResponseClass::Success), 2);

    let failures = [
        (ServiceError::Throttled, ResponseClass::Throttled),
        (ServiceError::OverLimit, ResponseClass::ClientError),
        (ServiceError::QueueDoesNotExist, ResponseClass::ClientError),
        (
            ServiceError::Unavailable { reason: "test" },
            ResponseClass::Unavailable,
        ),
        (
            ServiceError::Internal {
                reason: "test".to_owned(),
            },
            ResponseClass::Internal,
        ),
    ];
    for (failure, class) in failures {
        let before = running.count("ListQueues", class);
        running.fake.state().failure = Some(failure);
        client.call("ListQueues", "{}").await;
        assert_eq!(running.count("ListQueues", class), before + 1);
    }

    client.call("Nonsense", "{}").await;
    client.raw(b"GET / HTTP/1.1\r\nHost: a\r\n\r\n").await;
    assert_eq!(running.count("unknown", ResponseClass::ClientError), 2);
    let all = running.handle.requests();
    let timed: u64 = all.iter().map(|counts| counts.durations.total()).sum();
    assert_eq!(timed, 2 + 5 + 2);
}

#[tokio::test]
async fn a_disconnect_is_counted_as_abandoned() {
    let running = TestServer::start().await;
    let mut client = running.client_with_queues().await;
    let body = json!({"QueueUrl": QUEUE, "WaitTimeSeconds": 20}).to_string();
    let request = [head("ReceiveMessage", "", body.len()), body].concat();
    tokio::io::AsyncWriteExt::write_all(&mut client.stream, request.as_bytes())
        .await
        .unwrap();
    let parked = running.fake.counts.clone();
    eventually("the long poll is waiting", || {
        parked.parked.load(Ordering::SeqCst) == 1
    })
    .await;
    drop(client);
    let abandoned = || running.count("ReceiveMessage", ResponseClass::Abandoned) == 1;
    eventually("the long poll is counted as abandoned", abandoned).await;
    assert_eq!(running.count("ReceiveMessage", ResponseClass::Success), 0);
}
