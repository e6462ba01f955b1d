//! Serializes events in the CloudTrail record format.

use serde::Serialize;
use serde_json::{Serializer, Value};

use crate::abridge::{Limits, STEPS};
use crate::parameters::redact;
use crate::text::{SingleLineFormatter, Text, iso_8601};
use crate::{Event, NodeLabel, UserIdentity};

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Record<'a> {
    event_version: &'static str,
    user_identity: UserIdentity<'a>,
    event_time: String,
    event_source: Text<'a>,
    event_name: Text<'a>,
    aws_region: Text<'a>,
    #[serde(rename = "sourceIPAddress")]
    source_address: Text<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    user_agent: Option<Text<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    error_code: Option<Text<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    error_message: Option<Text<'a>>,
    request_parameters: Option<Value>,
    response_elements: Option<Value>,
    #[serde(rename = "requestID")]
    request_id: Text<'a>,
    #[serde(rename = "eventID")]
    event_id: Text<'a>,
    read_only: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    resources: Vec<Resource<'a>>,
    event_type: &'static str,
    management_event: bool,
    recipient_account_id: Text<'a>,
    event_category: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    vpc_endpoint_id: Option<Text<'a>>,
    squorum: SquorumFields<'a>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Resource<'a> {
    account_id: Text<'a>,
    #[serde(rename = "type")]
    resource_type: Text<'a>,
    #[serde(rename = "ARN")]
    arn: Text<'a>,
}

/// Squorum-specific fields that have no equivalent in CloudTrail.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct SquorumFields<'a> {
    node: Text<'a>,
    node_id: Text<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    deciding_policy_type: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    deciding_policy: Option<Text<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    deciding_statement: Option<Text<'a>>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    truncated: bool,
}

/// Serializes an event as a single line of JSON, including the trailing newline.
pub(crate) fn line(event: &Event<'_>, node: &NodeLabel) -> Vec<u8> {
    let mut record = Record::new(event, node);
    let mut line = record.to_line();
    for limits in STEPS {
        if line.len() <= event.detail.line_bytes_max() {
            break;
        }
        record.abridge(limits);
        line = record.to_line();
    }
    line
}

impl<'a> Record<'a> {
    fn new(event: &'a Event<'a>, node: &'a NodeLabel) -> Record<'a> {
        let decision = event.decided_by.as_ref();
        Record {
            event_version: "1.09",
            user_identity: event.identity.clone(),
            event_time: iso_8601(event.time_ms),
            event_source: event_source(event.service),
            event_name: event.action.into(),
            aws_region: event.region.into(),
            source_address: source_address(event),
            user_agent: event.user_agent.map(Text::from),
            error_code: event.error.map(|error| error.code.into()),
            error_message: event.error.map(|error| error.message.into()),
            request_parameters: event.parameters.as_ref().map(redact),
            response_elements: event.response.as_ref().map(redact),
            request_id: event.request_id.into(),
            event_id: event.event_id.into(),
            read_only: event.is_read_only,
            resources: Vec::from_iter(event.resources.iter().map(|resource| Resource {
                account_id: resource.account.as_str().into(),
                resource_type: resource.resource_type.into(),
                arn: resource.arn.as_str().into(),
            })),
            event_type: "AwsApiCall",
            management_event: !event.is_data,
            recipient_account_id: event.account.into(),
            event_category: if event.is_data { "Data" } else { "Management" },
            vpc_endpoint_id: event.endpoint.map(Text::from),
            squorum: SquorumFields {
                node: node.name.as_str().into(),
                node_id: node.id.as_str().into(),
                deciding_policy_type: decision.map(|decision| decision.policy_type.as_str()),
                deciding_policy: decision.and_then(|decision| decision.policy.map(Text::from)),
                deciding_statement: decision
                    .and_then(|decision| decision.statement.map(Text::from)),
                truncated: false,
            },
        }
    }

    fn abridge(&mut self, limits: Limits) {
        self.squorum.truncated = true;
        let values = [&mut self.request_parameters, &mut self.response_elements];
        for value in values.into_iter().flatten() {
            limits.apply(value);
        }
        // Keep the first resource, which the request names, and the last, which caused any denial.
        let last = self.resources.pop();
        self.resources.truncate(limits.entries.max(1));
        self.resources.extend(last);
        for text in self.texts_mut() {
            text.shorten(limits.text_bytes);
        }
    }

    /// Returns every string outside the parameters and the response whose length is not fixed.
    fn texts_mut(&mut self) -> Vec<&mut Text<'a>> {
        let mut texts = self.user_identity.texts_mut();
        texts.extend([
            &mut self.event_source,
            &mut self.event_name,
            &mut self.aws_region,
            &mut self.source_address,
            &mut self.request_id,
            &mut self.recipient_account_id,
            &mut self.squorum.node,
        ]);
        let optional = [
            &mut self.user_agent,
            &mut self.error_code,
            &mut self.error_message,
            &mut self.vpc_endpoint_id,
            &mut self.squorum.deciding_policy,
            &mut self.squorum.deciding_statement,
        ];
        texts.extend(optional.into_iter().flatten());
        for resource in &mut self.resources {
            texts.extend([&mut resource.account_id, &mut resource.arn]);
        }
        texts
    }

    fn to_line(&self) -> Vec<u8> {
        let mut line = Vec::with_capacity(2048);
        self.serialize(&mut Serializer::with_formatter(
            &mut line,
            SingleLineFormatter,
        ))
        .expect("a record has only string keys, so serializing it cannot fail");
        line.push(b'\n');
        line
    }
}

/// Returns the value of the `eventSource` field, such as `sqs.amazonaws.com`. Admin API requests
/// use `squorum`, because that API has no AWS equivalent.
fn event_source(service: &str) -> Text<'_> {
    match service {
        "squorum" => service.into(),
        _ => format!("{service}.amazonaws.com").into(),
    }
}

/// Returns the `sourceIPAddress` value. As in CloudTrail, this is the service name if a service
/// made the request.
fn source_address<'a>(event: &Event<'a>) -> Text<'a> {
    match event.source_address {
        Some(address) => address.to_canonical().to_string().into(),
        None => {
            let service = event.identity.invoked_by();
            service.unwrap_or_else(|| "AWS Internal".into())
        }
    }
}

#[cfg(test)]
mod tests;
