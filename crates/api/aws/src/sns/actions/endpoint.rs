//! Validates the endpoint of a new subscription, and checks that the node may call it.

use squorum_aws_control::lambda;
use squorum_functions::{EndpointError, EndpointUrl, FunctionArn};
use squorum_pipeline::Backend;
use squorum_proto::topic::Protocol;
use squorum_topics::TopicArn;
use squorum_types::QueueArn;

use crate::sns::Context;
use crate::sns::error::{SnsError, invalid};

/// The protocols that Amazon SNS supports and Squorum does not.
const UNSUPPORTED: [&str; 5] = ["application", "email", "email-json", "firehose", "sms"];

#[derive(Debug)]
pub(super) enum Endpoint {
    Queue(QueueArn),
    Url(EndpointUrl),
    Function(FunctionArn),
}

impl Endpoint {
    pub(super) fn parse(
        topic: &TopicArn,
        protocol: &str,
        text: &str,
    ) -> Result<Endpoint, SnsError> {
        match protocol {
            "sqs" => match QueueArn::parse(text) {
                None => Err(invalid("SQS endpoint ARN")),
                Some(queue) if queue.name.is_fifo() && !topic.is_fifo() => Err(invalid(
                    "Invalid parameter: Endpoint Reason: FIFO SQS Queues can not be subscribed to \
                     standard SNS topics",
                )),
                Some(queue) => Ok(Endpoint::Queue(queue)),
            },
            other if topic.is_fifo() => {
                Err(invalid(format_args!("Invalid protocol type: {other}")))
            }
            "http" | "https" => {
                let scheme = text.split_once("://").map(|(scheme, _)| scheme);
                if !scheme.is_some_and(|scheme| scheme.eq_ignore_ascii_case(protocol)) {
                    return Err(invalid("Endpoint must match the specified protocol"));
                }
                let url = EndpointUrl::parse(text).map(Endpoint::Url);
                url.map_err(|error| invalid(format_args!("Endpoint Reason: {error}")))
            }
            "lambda" => {
                let function = FunctionArn::parse(text).map(Endpoint::Function);
                function.ok_or_else(|| invalid("Lambda endpoint ARN"))
            }
            other if UNSUPPORTED.contains(&other) => Err(invalid(format_args!(
                "Squorum does not support the protocol {other}; the supported protocols are sqs, \
                 http, https and lambda"
            ))),
            other => Err(invalid(format_args!(
                "Amazon SNS does not support this protocol string: {other}"
            ))),
        }
    }

    pub(super) fn protocol(&self) -> Protocol {
        match self {
            Endpoint::Queue(_) => Protocol::Sqs,
            Endpoint::Url(url) if url.is_https() => Protocol::Https,
            Endpoint::Url(_) => Protocol::Http,
            Endpoint::Function(_) => Protocol::Lambda,
        }
    }

    /// Checks that messages can be delivered to the endpoint, and that the caller may cause that.
    pub(super) async fn check(&self, context: &Context<'_>) -> Result<(), SnsError> {
        let service = context.service;
        match self {
            Endpoint::Queue(queue) if queue.account == context.caller.account => {
                super::destinations::authorize_queue(context, queue).await
            }
            // Check that the queue's KMS key is usable before creating the subscription. Otherwise,
            // we could end up with a subscription whose confirmation message cannot be encrypted.
            Endpoint::Queue(queue) => {
                let recipient =
                    super::confirmation::recipient(context, context.topic_arn()?, queue);
                recipient.await.map(drop)
            }
            Endpoint::Url(url) => check_url(service, url).await,
            Endpoint::Function(function) => {
                lambda::authorize_invoke(context.call, function)?;
                match service.push_settings().function(function) {
                    Some(_) => Ok(()),
                    None => Err(invalid(format_args!(
                        "Lambda endpoint ARN Reason: the function {} does not exist; an operator \
                         can define it with --function",
                        function.name()
                    ))),
                }
            }
        }
    }
}

async fn check_url(service: &dyn Backend, url: &EndpointUrl) -> Result<(), SnsError> {
    // Check the list first, so that a caller cannot make the node look up arbitrary names.
    if !service.push_settings().allows(url) {
        return Err(SnsError::EndpointNotAllowed(format!(
            "Not authorized to subscribe {url}: the URL does not start with any of the prefixes in \
             the setting --push-allow (SQUORUM_PUSH_ALLOW)"
        )));
    }
    match service.resolve_endpoint(url.host(), url.port()).await {
        Ok(_) => Ok(()),
        Err(EndpointError::Unresolvable(_)) => Err(invalid("Unreachable Endpoint")),
        Err(error) => Err(SnsError::EndpointNotAllowed(format!(
            "Not authorized to subscribe internal endpoints: {error}"
        ))),
    }
}
