//! Benchmarks the per-message cost of the front end, without sockets or a real queue.
//!
//! Run it with
//! `cargo test --release -p squorum-aws cost -- --ignored --nocapture`.

#![allow(clippy::unwrap_used)]
#![allow(clippy::too_many_lines, reason = "a table of requests")]

use std::hint::black_box;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use async_trait::async_trait;
use bytes::Bytes;
use squorum_audit::AuditLog;
use squorum_functions::{EndpointError, PushService, PushSettings};
use squorum_pipeline::Pipeline;
use squorum_records::testing::{HasRecords, InMemory};
use squorum_topics::{Publish, Topics};
use squorum_types::service::{
    Authorized, ChangeVisibilityEntry, CreateQueue, CreationPermit, Delivery, Effect, ListQueues,
    MessageError, Messages, MoveTask, MoveTasks, NewResource, Page, QueueDescription, QueueInfo,
    QueueList, Queues, Quotas, ReceiveRequest, ReceivedMessage, SendEntry, SentMessage,
    ServiceError, StartMove,
};
use squorum_types::{
    AccountId, AttributeChanges, Caller, Entropy, MessageId, Permission, QueueArn, QueueAttributes,
    QueueId, QueueName, QueueTags, Region, Timestamp,
};

use super::FrontEnd;

/// A backend that responds immediately. Operations that the benchmark does not measure return an
/// error.
struct InstantBackend {
    queue: Arc<QueueInfo>,
    message: ReceivedMessage,
    identities: InMemory,
}

impl HasRecords for InstantBackend {
    fn records(&self) -> &InMemory {
        &self.identities
    }
}

const NOT_MEASURED: ServiceError = ServiceError::Throttled;

#[async_trait]
impl Quotas for InstantBackend {
    async fn admit_creation(
        &self,
        _: &Caller,
        _: NewResource<'_>,
    ) -> Result<CreationPermit, ServiceError> {
        Ok(CreationPermit::default())
    }
}

#[async_trait]
impl PushService for InstantBackend {
    fn push_settings(&self) -> &PushSettings {
        static NONE: std::sync::LazyLock<PushSettings> =
            std::sync::LazyLock::new(PushSettings::default);
        &NONE
    }

    async fn resolve_endpoint(
        &self,
        host: &str,
        _: u16,
    ) -> Result<Vec<std::net::SocketAddr>, EndpointError> {
        Err(EndpointError::Unresolvable(host.to_owned()))
    }
}

#[async_trait]
impl Topics for InstantBackend {
    async fn catch_up(&self) -> Result<(), ServiceError> {
        Err(NOT_MEASURED)
    }

    async fn recipient(&self, _: &QueueArn) -> Result<Arc<QueueInfo>, ServiceError> {
        Err(NOT_MEASURED)
    }

    async fn check_key(&self, _: &QueueInfo) -> Result<(), ServiceError> {
        Ok(())
    }

    async fn publish(
        &self,
        _: &Caller,
        _: Authorized<Publish>,
    ) -> Result<Vec<SentMessage>, ServiceError> {
        Err(NOT_MEASURED)
    }
}

#[async_trait]
impl Queues for InstantBackend {
    async fn create_queue(
        &self,
        _: &Caller,
        _: Authorized<CreateQueue>,
    ) -> Result<Arc<QueueInfo>, ServiceError> {
        Err(NOT_MEASURED)
    }

    async fn find_queue(
        &self,
        _: &Caller,
        _: &AccountId,
        _: &QueueName,
    ) -> Result<Arc<QueueInfo>, ServiceError> {
        Ok(self.queue.clone())
    }

    async fn effect_of_attempts(&self, _: &Caller) -> Result<Option<Effect>, ServiceError> {
        Err(NOT_MEASURED)
    }

    async fn list_queues(
        &self,
        _: &Caller,
        _: Authorized<ListQueues>,
    ) -> Result<QueueList, ServiceError> {
        Err(NOT_MEASURED)
    }

    async fn list_dead_letter_sources(
        &self,
        _: &Caller,
        _: &Authorized<Arc<QueueInfo>>,
        _: Page,
    ) -> Result<QueueList, ServiceError> {
        Err(NOT_MEASURED)
    }

    async fn delete_queue(
        &self,
        _: &Caller,
        _: &Authorized<Arc<QueueInfo>>,
    ) -> Result<(), ServiceError> {
        Err(NOT_MEASURED)
    }

    async fn describe_queue(
        &self,
        _: &Caller,
        _: &Authorized<Arc<QueueInfo>>,
    ) -> Result<QueueDescription, ServiceError> {
        Err(NOT_MEASURED)
    }

    async fn set_queue_attributes(
        &self,
        _: &Caller,
        _: &Authorized<Arc<QueueInfo>>,
        _: AttributeChanges,
    ) -> Result<(), ServiceError> {
        Err(NOT_MEASURED)
    }

    async fn purge_queue(
        &self,
        _: &Caller,
        _: &Authorized<Arc<QueueInfo>>,
    ) -> Result<(), ServiceError> {
        Err(NOT_MEASURED)
    }

    async fn tag_queue(
        &self,
        _: &Caller,
        _: &Authorized<Arc<QueueInfo>>,
        _: QueueTags,
    ) -> Result<(), ServiceError> {
        Err(NOT_MEASURED)
    }

    async fn untag_queue(
        &self,
        _: &Caller,
        _: &Authorized<Arc<QueueInfo>>,
        _: Vec<String>,
    ) -> Result<(), ServiceError> {
        Err(NOT_MEASURED)
    }

    async fn list_queue_tags(
        &self,
        _: &Caller,
        _: &Authorized<Arc<QueueInfo>>,
    ) -> Result<QueueTags, ServiceError> {
        Err(NOT_MEASURED)
    }

    fn local_tags(&self, _: &QueueInfo) -> Result<QueueTags, ServiceError> {
        Ok(QueueTags::new())
    }

    async fn add_permission(
        &self,
        _: &Caller,
        _: &Authorized<Arc<QueueInfo>>,
        _: Permission,
    ) -> Result<(), ServiceError> {
        Err(NOT_MEASURED)
    }

    async fn remove_permission(
        &self,
        _: &Caller,
        _: &Authorized<Arc<QueueInfo>>,
        _: String,
    ) -> Result<(), ServiceError> {
        Err(NOT_MEASURED)
    }
}

#[async_trait]
impl Messages for InstantBackend {
    async fn send(
        &self,
        _: &Caller,
        _: &Authorized<Arc<QueueInfo>>,
        entries: Vec<SendEntry>,
    ) -> Result<Vec<Result<SentMessage, MessageError>>, ServiceError> {
        let sent = |_| {
            Ok(SentMessage {
                id: self.message.id,
                sequence_number: None,
            })
        };
        Ok(black_box(entries).iter().map(sent).collect())
    }

    async fn receive(
        &self,
        _: &Caller,
        _: &Authorized<Arc<QueueInfo>>,
        request: ReceiveRequest,
    ) -> Result<Delivery, ServiceError> {
        let messages = vec![self.message.clone(); request.messages_max];
        let mut delivery = Delivery::empty();
        delivery.messages = messages;
        Ok(delivery)
    }

    async fn delete(
        &self,
        _: &Caller,
        _: &Authorized<Arc<QueueInfo>>,
        handles: Vec<String>,
    ) -> Result<Vec<Result<(), MessageError>>, ServiceError> {
        Ok(handles.iter().map(|_| Ok(())).collect())
    }

    async fn change_visibility(
        &self,
        _: &Caller,
        _: &Authorized<Arc<QueueInfo>>,
        _: Vec<ChangeVisibilityEntry>,
    ) -> Result<Vec<Result<(), MessageError>>, ServiceError> {
        Err(NOT_MEASURED)
    }
}

#[async_trait]
impl MoveTasks for InstantBackend {
    async fn start_move(
        &self,
        _: &Caller,
        _: &Authorized<Arc<QueueInfo>>,
        _: StartMove,
    ) -> Result<MoveTask, ServiceError> {
        Err(NOT_MEASURED)
    }

    async fn list_moves(
        &self,
        _: &Caller,
        _: &Authorized<Arc<QueueInfo>>,
    ) -> Result<Vec<MoveTask>, ServiceError> {
        Err(NOT_MEASURED)
    }

    async fn cancel_move(
        &self,
        _: &Caller,
        _: &Authorized<Arc<QueueInfo>>,
        _: [u8; 16],
    ) -> Result<MoveTask, ServiceError> {
        Err(NOT_MEASURED)
    }
}

#[derive(Default)]
struct CounterEntropy(AtomicU64);

impl Entropy for CounterEntropy {
    fn fill(&self, bytes: &mut [u8]) {
        let number = self.0.fetch_add(1, Ordering::Relaxed).to_be_bytes();
        bytes[..8].copy_from_slice(&number);
    }
}

fn service() -> InstantBackend {
    let queue = QueueInfo {
        id: QueueId(1),
        account: AccountId::default(),
        region: Region::default(),
        name: QueueName::parse("orders").unwrap(),
        version: 1,
        attributes: QueueAttributes::standard(),
        deduplicates_by_group: false,
        deduplication_key: 0,
        partition_count: 1,
        created_at: Timestamp(0),
        modified_at: Timestamp(0),
        extra_active_partitions: 0,
        shards: Vec::new(),
    };
    let message = ReceivedMessage {
        id: MessageId::from_random([7; 16]),
        receipt_handle: "x".repeat(52),
        body: Bytes::from("x".repeat(1024)),
        body_md5: [7; 16],
        attributes: Bytes::new(),
        sender_id: String::new(),
        sent_at: Timestamp(0),
        first_received_at: Timestamp(0),
        receive_count: 1,
        sequence_number: None,
        group_id: String::new(),
        deduplication_id: String::new(),
        trace_header: String::new(),
        dead_letter_source: String::new(),
    };
    InstantBackend {
        queue: Arc::new(queue),
        message,
        identities: InMemory::default(),
    }
}

#[tokio::test]
#[ignore = "benchmark"]
async fn per_message() {
    let pipeline = Arc::new(Pipeline::new(Arc::default(), AuditLog::disabled()));
    let front_end = FrontEnd::new(
        Arc::new(service()),
        pipeline,
        Arc::new(CounterEntropy::default()),
        None,
    );
    let url = "http://localhost:9324/000000000000/orders";
    let text = "x".repeat(1024);
    let entry = |id: usize| format!(r#"{{"Id":"{id}","MessageBody":"{text}"}}"#);
    let entries: Vec<_> = (0..10).map(entry).collect();
    let deletes = |id: usize| format!(r#"{{"Id":"{id}","ReceiptHandle":"{}"}}"#, "x".repeat(52));
    let deletes: Vec<_> = (0..10).map(deletes).collect();
    for (action, messages, body) in [
        (
            "SendMessage",
            1,
            format!(r#"{{"QueueUrl":"{url}","MessageBody":"{text}"}}"#),
        ),
        (
            "SendMessageBatch",
            10,
            format!(
                r#"{{"QueueUrl":"{url}","Entries":[{}]}}"#,
                entries.join(",")
            ),
        ),
        ("ReceiveMessage", 1, format!(r#"{{"QueueUrl":"{url}"}}"#)),
        (
            "ReceiveMessage",
            10,
            format!(r#"{{"QueueUrl":"{url}","MaxNumberOfMessages":10}}"#),
        ),
        (
            "DeleteMessageBatch",
            10,
            format!(
                r#"{{"QueueUrl":"{url}","Entries":[{}]}}"#,
                deletes.join(",")
            ),
        ),
    ] {
        let (head, ()) = http::Request::post("/")
            .header("Host", "localhost:9324")
            .header("Content-Type", "application/x-amz-json-1.0")
            .header("X-Amz-Target", format!("AmazonSQS.{action}"))
            .header(
                "Authorization",
                "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20261124/us-east-1/sqs/aws4_request, \
                 SignedHeaders=host, Signature=00",
            )
            .body(())
            .unwrap()
            .into_parts();
        let body = Bytes::from(body);
        let mut best = f64::MAX;
        for _ in 0..15 {
            let requests = 5_000;
            let start = Instant::now();
            for _ in 0..requests {
                let response = front_end.respond_locally(&head, &body).await;
                assert_eq!(black_box(response).status, 200);
            }
            let elapsed_us = start.elapsed().as_secs_f64() * 1e6;
            best = best.min(elapsed_us / f64::from(requests * messages));
        }
        println!("{action} of {messages}: {best:.2} us per message");
    }
    let start = Instant::now();
    for _ in 0..100_000 {
        black_box(crate::sqs::message_attributes::digest_body(black_box(
            text.as_bytes(),
        )));
    }
    println!(
        "MD5 of 1 KiB alone: {:.2} us",
        start.elapsed().as_secs_f64() * 10.0
    );
}
