//! Runs a mapping against a scripted queue and function, in simulated time.

#![allow(clippy::unwrap_used)]

use std::collections::VecDeque;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use serde_json::Value;
use squorum_functions::JobActivity;
use squorum_types::service::{
    ChangeVisibilityEntry, Delivery, MessageError, PendingReceive, ReceiveRequest, ServiceError,
};
use squorum_types::{MessageId, Timestamp, lease_handle};
use tokio::sync::watch;

use super::*;
use crate::{PAYLOAD_BYTES_MAX, dispatch};

/// Plays both the queue and the function, and logs what is done to each.
#[derive(Clone, Default)]
struct Script {
    receives: Arc<Mutex<VecDeque<Vec<ReceivedMessage>>>>,
    outcomes: Arc<Mutex<VecDeque<Outcome>>>,
    log: Arc<Mutex<Vec<String>>>,
    /// Whether the queue rejects lease handles. If so, the lease of each receive is logged.
    is_plain_sqs: bool,
}

type Results = Result<Vec<Result<(), MessageError>>, ServiceError>;

impl Script {
    fn note(&self, action: &str, items: impl IntoIterator<Item = String>) -> usize {
        let words = Vec::from_iter(std::iter::once(action.to_owned()).chain(items));
        self.log.lock().push(words.join(" "));
        words.len() - 1
    }
}

impl PendingReceive for Script {
    fn confirm(self: Box<Self>) {
        self.note("confirm", []);
    }

    fn undo(self: Box<Self>) {
        self.note("undo", []);
    }
}

impl Source for Script {
    async fn ready(&self) {
        if self.receives.lock().is_empty() {
            std::future::pending().await
        }
    }

    async fn receive(&self, request: ReceiveRequest) -> Result<Delivery, ServiceError> {
        if self.is_plain_sqs {
            self.note(
                &format!("receive {}s", request.visibility_timeout_seconds.unwrap()),
                [],
            );
        }
        let messages = self.receives.lock().pop_front();
        Ok(messages.map_or_else(Delivery::empty, |it| Delivery::new(it, self.clone())))
    }

    async fn accepts_lease_handles(&self) -> bool {
        !self.is_plain_sqs
    }

    async fn delete(&self, handles: Vec<String>) -> Results {
        Ok(vec![Ok(()); self.note("delete", handles)])
    }

    async fn change_visibility(&self, entries: Vec<ChangeVisibilityEntry>) -> Results {
        let action = format!("hide {}s", entries[0].visibility_timeout_seconds);
        let name = |entry: ChangeVisibilityEntry| match self.is_plain_sqs {
            true => entry.handle,
            false => lease_handle::receipt_handle(&entry.handle)
                .unwrap()
                .to_owned(),
        };
        Ok(vec![
            Ok(());
            self.note(&action, entries.into_iter().map(name))
        ])
    }
}

impl Function for Script {
    type Slot = ();

    async fn reserve(&self) {}

    async fn invoke(&self, (): &mut (), invocation: Invocation) -> Outcome {
        assert!(invocation.payload.len() <= PAYLOAD_BYTES_MAX);
        let event: Value = serde_json::from_slice(&invocation.payload).unwrap();
        let records = event["Records"].as_array().unwrap().iter();
        self.note(
            "call",
            records.map(|it| it["receiptHandle"].as_str().unwrap().to_owned()),
        );
        tokio::time::sleep(Duration::from_secs(2)).await;
        let outcome = self.outcomes.lock().pop_front();
        outcome.unwrap_or(Outcome::Returned(Bytes::from_static(b"null")))
    }
}

/// Returns a message whose receipt handle is `name`, and whose group is the first letter of `name`.
fn message(name: &str, bytes: usize) -> ReceivedMessage {
    ReceivedMessage {
        id: MessageId([0; 16]),
        receipt_handle: name.to_owned(),
        body: vec![b'x'; bytes].into(),
        body_md5: [0; 16],
        attributes: Bytes::new(),
        sender_id: String::new(),
        sent_at: Timestamp(0),
        first_received_at: Timestamp(0),
        receive_count: 1,
        sequence_number: None,
        group_id: name[..1].to_owned(),
        deduplication_id: String::new(),
        trace_header: String::new(),
        dead_letter_source: String::new(),
    }
}

async fn run(
    queue: &str,
    window: u64,
    receives: Vec<Vec<ReceivedMessage>>,
    outcomes: &[Outcome],
) -> Vec<String> {
    run_on(Script::default(), queue, window, receives, outcomes).await
}

async fn run_on(
    script: Script,
    queue: &str,
    window: u64,
    receives: Vec<Vec<ReceivedMessage>>,
    outcomes: &[Outcome],
) -> Vec<String> {
    script.receives.lock().extend(receives);
    script.outcomes.lock().extend(outcomes.iter().cloned());
    let options = MappingOptions {
        queue: QueueArn::parse(&format!("arn:aws:sqs:us-east-1:000000000000:{queue}")).unwrap(),
        visibility_timeout: Duration::from_secs(60),
        batch_size: if window > 0 { 10_000 } else { 10 },
        window: Duration::from_secs(window),
        filter: EventFilter::default(),
        item_failures: item_failures::Reading::Never,
        concurrency_max: 1,
        function_timeout: Duration::from_secs(10),
        is_sqsd: false,
    };
    let recorder = Recorder::new(String::new(), JobActivity::default(), || Timestamp(0));
    let consumer = MappingConsumer::new(script.clone(), options, Budget::default(), recorder);
    let (stop, stopped) = watch::channel(false);
    let task = tokio::spawn(dispatch(script.clone(), consumer, stopped));
    tokio::time::sleep(Duration::from_secs(600)).await;
    drop(stop);
    task.await.unwrap();
    script.log.lock().clone()
}

fn failed() -> Outcome {
    Outcome::Failed(String::new().into())
}

fn unavailable() -> Outcome {
    Outcome::unavailable(String::new())
}

#[tokio::test(start_paused = true)]
async fn a_failure_counts_as_a_receive_but_an_outage_does_not() {
    let receives = ["a", "b", "c"].map(|name| vec![message(name, 1)]);
    let log = run("q", 0, receives.into(), &[unavailable(), failed()]).await;
    let expected = [
        "call a",
        "undo",
        "call b",
        "confirm",
        "hide 58s b",
        "call c",
        "confirm",
        "delete c",
    ];
    assert_eq!(log, expected);
}

#[tokio::test(start_paused = true)]
async fn an_oversized_fifo_batch_is_split_and_skips_the_groups_that_failed() {
    let names = ["a1", "a2", "a3", "a4", "a5", "a6", "b1"];
    let receives = vec![names.map(|name| message(name, 1 << 20)).into()];
    let expected = [
        "call a1 a2 a3 a4 a5",
        "confirm",
        "hide 58s a1 a2 a3 a4 a5",
        "hide 0s a6",
        "hide 15s b1",
        "call b1",
        "hide 0s b1",
    ];
    assert_eq!(
        run("q.fifo", 0, receives, &[failed(), unavailable()]).await,
        expected
    );
}

#[tokio::test(start_paused = true)]
async fn a_batch_that_fills_slowly_leaves_only_nine_tenths_of_1024_receives_unconfirmed() {
    let receives = (0..928).map(|number| vec![message(&number.to_string(), 1)]);
    let log = run("q", 5, receives.collect(), &[unavailable()]).await;
    let count = |entry: &str| log.iter().filter(|it| *it == entry).count();
    assert_eq!((count("undo"), count("confirm")), (922, 6));
    assert_eq!(count("hide 0s 922 923 924 925 926 927"), 1);
}

#[tokio::test(start_paused = true)]
async fn without_lease_handles_the_lease_covers_the_retry() {
    let script = Script {
        is_plain_sqs: true,
        ..Script::default()
    };
    let receives = vec![["a", "b"].map(|name| message(name, 4 << 20)).into()];
    let log = run_on(script, "q", 0, receives, &[failed(), failed()]).await;
    assert_eq!(
        log,
        ["receive 60s", "call a", "confirm", "hide 58s b", "call b"]
    );
}
