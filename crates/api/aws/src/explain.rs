//! Support for `squorum policy explain`.
//!
//! This module builds a synthetic request and runs it through the pipeline as far as the
//! authorization step. The request is never executed.

use serde_json::json;
use squorum_aws_protocol::{Fault, Protocol};
use squorum_pipeline::Backend;
use squorum_pipeline::{Explanation, Pipeline, Simulation};
use squorum_topics::{TopicArn, records};
use squorum_types::MessageId;
use thiserror::Error;

use crate::sqs::ApiError;
use crate::{sns, sqs};

/// An SQS or SNS action whose authorization can be explained.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ExplainedAction(Service);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Service {
    Sqs(sqs::Action),
    Sns(sns::Action),
}

/// An error that stops a simulated request before it reaches authorization, for example because the
/// queue does not exist. A real request would fail with the same error.
#[derive(Debug, Error)]
#[error("{message}")]
pub struct ExplainError {
    pub status: u16,
    pub message: String,
}

impl ExplainedAction {
    /// Parses the name of an SQS action. Case is ignored, and the `sqs:` prefix is optional.
    pub fn parse_sqs(name: &str) -> Option<ExplainedAction> {
        sqs::Action::named(name).map(|action| ExplainedAction(Service::Sqs(action)))
    }

    /// Parses the name of an SNS action. Case is ignored, and the `sns:` prefix is optional.
    pub fn parse_sns(name: &str) -> Option<ExplainedAction> {
        sns::Action::named(name).map(|action| ExplainedAction(Service::Sns(action)))
    }

    /// Returns `true` if the action applies to a specific queue or topic rather than to a whole
    /// account.
    pub fn needs_resource_name(self) -> bool {
        match self.0 {
            Service::Sqs(action) => action != sqs::Action::ListQueues,
            Service::Sns(action) => action.needs_topic(),
        }
    }

    /// Explains the authorization decision for this action on the queue or topic called `name`.
    pub async fn explain(
        self,
        pipeline: &Pipeline,
        backend: &dyn Backend,
        name: &str,
        simulation: Simulation,
    ) -> Result<Explanation, ExplainError> {
        let (account, region) = (&simulation.account, &simulation.region);
        match self.0 {
            Service::Sqs(action) => {
                let arn = format!("arn:{}:sqs:{region}:{account}:{name}", region.partition());
                let body = json!({
                    "QueueUrl": name,
                    "QueueName": name,
                    "SourceArn": arn,
                    "TaskHandle": sqs::placeholder_task_handle(&arn),
                });
                let body = body.to_string().into();
                let ignored = sqs::MissingQueue::default();
                let operation = sqs::Operation::new(action, Protocol::Json, &body, "", &ignored);
                let explained = pipeline.explain(backend, operation, simulation).await;
                explained.map_err(|error| match error {
                    ApiError::QueueDoesNotExist | ApiError::ResourceDoesNotExist { .. } => {
                        ExplainError::missing("queue", &arn)
                    }
                    error => ExplainError::new(error.fault()),
                })
            }
            Service::Sns(action) => {
                let arn = TopicArn::prefix(region, account) + name;
                let parameters = json!({
                    "Name": name,
                    "TopicArn": arn,
                    "ResourceArn": arn,
                    "SubscriptionArn": format!("{arn}:{}", MessageId([0; 16])),
                    "Attributes": {"FifoTopic": name.ends_with(".fifo").to_string()},
                });
                let is_missing = |record: Option<_>| record.is_none() && action.needs_topic();
                if action != sns::Action::CreateTopic
                    && backend.catch_up().await.is_ok()
                    && backend.read(&records::topic(&arn)).is_ok_and(is_missing)
                {
                    return Err(ExplainError::missing("topic", &arn));
                }
                let sns = sns::Sns::default();
                let operation = sns::Operation::decoded(action, parameters, &sns);
                let explained = pipeline.explain(backend, operation, simulation).await;
                explained.map_err(|error| ExplainError::new(error.fault()))
            }
        }
    }
}

impl ExplainError {
    fn missing(kind: &str, arn: &str) -> ExplainError {
        let (status, message) = (404, format!("{kind} {arn} does not exist"));
        ExplainError { status, message }
    }

    fn new(fault: Fault) -> ExplainError {
        let (status, message) = (fault.status, fault.message);
        ExplainError { status, message }
    }
}
