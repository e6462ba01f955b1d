//! Creates, counts and deletes the workload's two queues.

use std::time::Duration;

use serde_json::{Value, json};
use squorum_client::output::complain;
use squorum_load::Action;

use super::{Route, VISIBILITY_TIMEOUT, sqs};
use crate::error::Error;
use crate::history::{Failure, Queue};

const TIMEOUT: Duration = Duration::from_secs(10);
const COUNTERS: [&str; 3] = [
    "ApproximateNumberOfMessages",
    "ApproximateNumberOfMessagesNotVisible",
    "ApproximateNumberOfMessagesDelayed",
];

#[derive(Debug)]
pub(crate) struct Queues {
    routes: Vec<Route>,
    /// The URLs of the queues that have been created, in the order of [`Queue::ALL`].
    urls: Vec<String>,
}

impl Queues {
    /// Creates two queues with random names, and verifies that every endpoint serves them.
    pub(crate) async fn create(routes: &[Route]) -> Result<Queues, Error> {
        let mut queues = Queues {
            routes: routes.to_vec(),
            urls: Vec::new(),
        };
        if let Err(reason) = queues.set_up().await {
            queues.delete().await;
            return Err(Error::Setup(reason));
        }
        Ok(queues)
    }

    async fn set_up(&mut self) -> Result<(), String> {
        let name = format!("squorum-chaos-{:016x}", rand::random::<u64>());
        let servers = Vec::from_iter(self.routes.iter().map(|it| it.name.as_str())).join(" or ");
        let timeout = VISIBILITY_TIMEOUT.as_secs().to_string();
        let standard = json!({ "VisibilityTimeout": timeout });
        let fifo = json!({ "VisibilityTimeout": timeout, "FifoQueue": "true" });
        for (name, attributes) in [(name.clone(), standard), (format!("{name}.fifo"), fifo)] {
            let request = json!({ "QueueName": name, "Attributes": attributes });
            let response = self.call(Action::CreateQueue, &request).await;
            let response = response
                .map_err(|failure| format!("CreateQueue failed at {servers}: {failure}"))?;
            let url = response["QueueUrl"].as_str().ok_or_else(|| {
                format!("{servers} returned no queue URL, so it is not an SQS endpoint")
            })?;
            self.urls.push(url.to_owned());
        }
        let request = json!({ "QueueUrl": self.url(Queue::Fifo), "AttributeNames": ["QueueArn"] });
        for route in &self.routes {
            let response = sqs::call::<Value>(
                &mut route.connect(TIMEOUT),
                Action::GetQueueAttributes,
                &request,
            )
            .await;
            let response = response.map_err(|failure| failure.to_string());
            let is_served = |it: Value| {
                it["Attributes"]
                    .as_object()
                    .map(drop)
                    .ok_or("it is not an SQS endpoint".to_owned())
            };
            response.and_then(is_served).map_err(|failure| {
                format!(
                    "endpoint {} does not serve the test queues: {failure}",
                    route.name
                )
            })?;
        }
        Ok(())
    }

    pub(crate) fn url(&self, queue: Queue) -> &str {
        &self.urls[queue as usize]
    }

    /// Returns `true` if all counters of both queues are known to be zero.
    pub(crate) async fn are_empty(&self) -> bool {
        for url in &self.urls {
            let request = json!({ "QueueUrl": url, "AttributeNames": COUNTERS });
            let response = self
                .call(Action::GetQueueAttributes, &request)
                .await
                .unwrap_or_default();
            if COUNTERS
                .iter()
                .any(|counter| response["Attributes"][counter] != "0")
            {
                return false;
            }
        }
        true
    }

    pub(crate) async fn delete(&self) {
        for url in &self.urls {
            if let Err(failure) = self
                .call(Action::DeleteQueue, &json!({ "QueueUrl": url }))
                .await
            {
                complain(format!(
                    "squorum: warning: cannot delete the test queue {url}: {failure}"
                ));
            }
        }
    }

    /// Tries each endpoint in turn until one gives a definite response.
    async fn call(&self, action: Action, request: &Value) -> Result<Value, Failure> {
        let mut result = Ok(Value::Null);
        for route in &self.routes {
            result = sqs::call(&mut route.connect(TIMEOUT), action, request).await;
            if result.as_ref().err().is_none_or(Failure::is_client_error) {
                break;
            }
        }
        result
    }
}
