//! Entry points for the fuzz targets in `fuzz/`. The tests in this module replay the saved corpus
//! through the same entry points.
//!
//! An entry point panics if the front end violates one of these invariants:
//!
//! - Every request gets a response, whatever it contains.
//! - The response uses the same protocol as the request.
//! - A client error never produces a 5xx status.

mod iam;
mod sns;

use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use bytes::Bytes;
use http::Request;
use http::request::Parts;
use serde_json::{Value, json};
use squorum_audit::AuditLog;
use squorum_pipeline::Pipeline;
use squorum_types::{Entropy, FEATURE_LEVEL, ReceiptHandle, ReceiptHandleKey};

use crate::port::FrontEnd;
use crate::sqs::Action;
use squorum_pipeline::Backend;

/// A fuzzing harness that calls the front end directly instead of over a network connection. The
/// backend is expected to respond immediately.
#[allow(missing_debug_implementations, reason = "only used in tests")]
pub struct FuzzHarness {
    service: Arc<dyn Backend>,
    front_end: FrontEnd,
    runtime: tokio::runtime::Runtime,
}

impl FuzzHarness {
    /// Creates a harness with two queues, `orders` and `orders.fifo`.
    #[allow(clippy::expect_used, reason = "only used in tests")]
    pub fn new(service: impl Backend, entropy: Arc<dyn Entropy>) -> FuzzHarness {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_time()
            .build();
        let pipeline = Arc::new(Pipeline::new(Arc::default(), AuditLog::disabled()));
        let service: Arc<dyn Backend> = Arc::new(service);
        let harness = FuzzHarness {
            front_end: FrontEnd::new(Arc::clone(&service), pipeline, entropy, None),
            service,
            runtime: runtime.expect("failed to build the runtime"),
        };
        harness.call("CreateQueue", &json!({"QueueName": "orders"}));
        let fifo = json!({"QueueName": "orders.fifo", "Attributes": {"FifoQueue": "true"}});
        harness.call("CreateQueue", &fifo);
        harness
    }

    /// Sends the input as an AWS JSON 1.0 request body. The first byte selects the action.
    pub fn json(&self, input: &[u8]) {
        let Some((first, body)) = input.split_first() else {
            return;
        };
        let action = Action::ALL[usize::from(*first) % Action::ALL.len()];
        self.check_json_request(action.as_str(), body);
    }

    /// Sends the input as a Query protocol request. The first byte selects the path, the `Accept`
    /// header and the HTTP method.
    pub fn query(&self, input: &[u8]) {
        let Some((first, form)) = input.split_first() else {
            return;
        };
        let path = match first & 1 {
            0 => "/",
            _ => "/000000000000/orders",
        };
        let accept = match first & 2 {
            0 => "*/*",
            _ => "application/json",
        };
        let request = match (first & 4, std::str::from_utf8(form)) {
            (4, Ok(form)) => Request::get(format!("{path}?{form}")),
            _ => Request::post(path).header("Content-Type", "application/x-www-form-urlencoded"),
        };
        let Ok(request) = request.header("Accept", accept).body(()) else {
            return;
        };
        let (head, ()) = request.into_parts();
        let body = match head.method == http::Method::POST {
            true => Bytes::copy_from_slice(form),
            false => Bytes::new(),
        };
        let Some((status, body)) = self.send(&head, body) else {
            return;
        };
        assert!(status < 500, "{status}: {}", String::from_utf8_lossy(&body));
        let is_json = serde_json::from_slice::<Value>(&body).is_ok();
        assert!(
            is_json || body.starts_with(b"<"),
            "the response is neither XML nor JSON"
        );
    }

    /// Sets the input as a queue's policy, then adds a permission to the policy and removes it
    /// again.
    pub fn policy(&self, input: &[u8]) {
        let text = String::from_utf8_lossy(input);
        self.call("SetQueueAttributes", &attributes("Policy", &text));
        let permission = json!({
            "QueueUrl": "orders", "Label": "a", "AWSAccountIds": ["111122223333"],
            "Actions": ["SendMessage"],
        });
        self.call("AddPermission", &permission);
        self.call(
            "RemovePermission",
            &json!({"QueueUrl": "orders", "Label": "a"}),
        );
    }

    /// Sets the input as both the redrive policy and the redrive allow policy of a queue.
    pub fn redrive_policy(&self, input: &[u8]) {
        let text = String::from_utf8_lossy(input);
        self.call("SetQueueAttributes", &attributes("RedrivePolicy", &text));
        self.call(
            "SetQueueAttributes",
            &attributes("RedriveAllowPolicy", &text),
        );
        let all = json!({"QueueUrl": "orders", "AttributeNames": ["All"]});
        self.call("GetQueueAttributes", &all);
    }

    fn call(&self, action: &str, body: &Value) {
        self.check_json_request(action, body.to_string().as_bytes());
    }

    fn check_json_request(&self, action: &str, body: &[u8]) {
        let request = Request::post("/")
            .header("Content-Type", "application/x-amz-json-1.0")
            .header("X-Amz-Target", format!("AmazonSQS.{action}"));
        let Ok(request) = request.body(()) else {
            return;
        };
        let (head, ()) = request.into_parts();
        let Some((status, response)) = self.send(&head, Bytes::copy_from_slice(body)) else {
            return;
        };
        assert!(status < 500, "{action}: {status}");
        let is_json = response.is_empty() || serde_json::from_slice::<Value>(&response).is_ok();
        assert!(is_json, "{action}: the response is not JSON");
    }

    /// Sends a request and returns the status and body of the response.
    ///
    /// If the response is not ready immediately, as with a long poll, this drops the request to
    /// simulate a client disconnect and returns `None`.
    fn send(&self, head: &Parts, body: Bytes) -> Option<(u16, Bytes)> {
        let _context = self.runtime.enter();
        let response = self.front_end.respond_locally(head, &body);
        match pin!(response).poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(response) => Some((response.status, response.body)),
            Poll::Pending => None,
        }
    }
}

fn attributes(name: &str, value: &str) -> Value {
    json!({"QueueUrl": "orders", "Attributes": {name: value}})
}

/// Decodes the input as a receipt handle and checks that a valid handle encodes back to the same
/// string.
pub fn receipt_handle(input: &[u8]) {
    let key = ReceiptHandleKey([5; 32]);
    let Ok(text) = std::str::from_utf8(input) else {
        return;
    };
    if let Ok(handle) = ReceiptHandle::decode(text, &key) {
        assert!((1..=FEATURE_LEVEL).any(|level| handle.encode(&key, level) == text));
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::path::Path;

    use super::*;
    use crate::fake::{CounterEntropy, Fake};

    /// Runs a fuzz target on every input in its saved corpus.
    fn replay(target: &str, run: impl Fn(&FuzzHarness, &[u8])) {
        let corpus = Path::new(env!("CARGO_MANIFEST_DIR"))
            .join("fuzz/corpus")
            .join(target);
        let mut count = 0;
        for file in std::fs::read_dir(&corpus).unwrap() {
            let input = std::fs::read(file.unwrap().path()).unwrap();
            run(
                &FuzzHarness::new(Fake::default(), Arc::new(CounterEntropy::default())),
                &input,
            );
            count += 1;
        }
        assert!(count > 10, "only {count} inputs in {}", corpus.display());
    }

    #[test]
    fn json_corpus() {
        replay("json", FuzzHarness::json);
    }

    #[test]
    fn query_corpus() {
        replay("query", FuzzHarness::query);
    }

    #[test]
    fn policy_corpus() {
        replay("policy", FuzzHarness::policy);
    }

    #[test]
    fn redrive_policy_corpus() {
        replay("redrive_policy", FuzzHarness::redrive_policy);
    }

    #[test]
    fn iam_query_corpus() {
        replay("iam_query", FuzzHarness::iam_query);
    }

    #[test]
    fn sns_corpus() {
        replay("sns", FuzzHarness::sns);
    }

    #[test]
    fn receipt_handle_corpus() {
        replay("receipt_handle", |_, input| receipt_handle(input));
    }
}
