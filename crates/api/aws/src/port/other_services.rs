//! Rejects requests for the AWS services that Squorum does not provide.
//!
//! `AWS_ENDPOINT_URL` sends the calls of every service to Squorum. An SDK can show an error only if it
//! is written in the protocol of the service that was called.

use bytes::Bytes;
use http::HeaderValue;
use http::header::CONTENT_TYPE;
use http::request::Parts;
use serde_json::json;
use squorum_aws_control::{iam, lambda, sts};
use squorum_aws_protocol::{Fault, Protocol, Response, ResponseClass, protocol_of};

use super::route::Route;
use crate::{scheduler, sns, sqs};

pub(super) const CBOR: &str = "application/cbor";
pub(super) const PROVIDED: [&str; 6] = [
    sqs::SERVICE,
    sns::SERVICE,
    lambda::SERVICE,
    scheduler::SERVICE,
    iam::SERVICE,
    sts::SERVICE,
];
const SERVICE_BYTES_MAX: usize = 40;

/// Returns an error if a request is meant for another service. A request for one of our own actions
/// gets `None`, because its mistake is the signature.
pub(super) fn rejection(head: &Parts, body: &Bytes, request_id: &str) -> Option<Response> {
    let service = match squorum_sigv4::read_claim(head).ok()? {
        Some(claim) => claim.service,
        None => service_of_target(head)?.into(),
    };
    // The name goes into XML without escaping.
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
    let is_name = service.len() <= SERVICE_BYTES_MAX && service.bytes().all(is_allowed);
    if !is_name
        || PROVIDED.contains(&&*service)
        || Route::resolve(protocol_of(head), head, body, request_id).is_ok()
    {
        return None;
    }
    // A response to HEAD has no body, so S3's own status for a missing feature has to explain it.
    let (status, code) = match service.starts_with("s3") {
        true => (501, "NotImplemented"),
        false => (400, "UnsupportedOperation"),
    };
    let message = format!(
        "Squorum does not provide {}. If AWS_ENDPOINT_URL sent this request here, set \
         AWS_ENDPOINT_URL_SQS and AWS_ENDPOINT_URL_SNS instead, which affect only those services.",
        product(&service)
    );
    let (content_type, body) = encode(head, &service, code, &message, request_id);
    let fault = Fault {
        json_type: code,
        query_code: code,
        status,
        class: ResponseClass::ClientError,
        message,
        query_message: None,
        has_capital_message: false,
        closes_connection: false,
    };
    let content_type = HeaderValue::from_static(content_type);
    Some(Response {
        error_type: Some(code),
        ..Response::failure(&fault, content_type, body.into())
    })
}

/// Returns the service that an unsigned request names in a target such as `DynamoDB_20120810.GetItem`.
fn service_of_target(head: &Parts) -> Option<String> {
    let (prefix, _) = head
        .headers
        .get("x-amz-target")?
        .to_str()
        .ok()?
        .split_once('.')?;
    let name = prefix.split('_').next()?.to_ascii_lowercase();
    Some(
        match name.trim_start_matches("amazon").trim_start_matches("aws") {
            "graniteserviceversion20100801" => "monitoring".to_owned(),
            name => name.to_owned(),
        },
    )
}

/// Returns the name under which users know a service.
fn product(service: &str) -> String {
    let name = match service {
        "s3" => "S3",
        "monitoring" => "CloudWatch",
        "logs" => "CloudWatch Logs",
        "events" => "EventBridge",
        "dynamodb" => "DynamoDB",
        "secretsmanager" => "Secrets Manager",
        "states" => "Step Functions",
        _ => return format!("the AWS service {service}"),
    };
    format!("{name} (the AWS service {service})")
}

/// Returns the content type and the body of an error in the protocol of the request.
fn encode(
    head: &Parts,
    service: &str,
    code: &str,
    message: &str,
    request_id: &str,
) -> (&'static str, Vec<u8>) {
    let sent_type = head.headers.get(CONTENT_TYPE);
    let sent_type = sent_type.and_then(|it| it.to_str().ok()).unwrap_or("");
    let fields = format!("<Code>{code}</Code><Message>{message}</Message>");
    let id = format!("<RequestId>{request_id}</RequestId>");
    let xml = |text: String| ("text/xml", text.into_bytes());
    let json = || {
        json!({"__type": code, "message": message})
            .to_string()
            .into()
    };
    let is_query = matches!(protocol_of(head), Protocol::Query(_));
    match service {
        _ if service.starts_with("s3") => xml(format!("<Error>{fields}{id}</Error>")),
        "ec2" => xml(format!(
            "<Response><Errors><Error>{fields}</Error></Errors>\
             <RequestID>{request_id}</RequestID></Response>"
        )),
        _ if head.headers.contains_key("smithy-protocol") => (CBOR, cbor(code, message)),
        _ if sent_type.contains("cbor") => ("application/x-amz-cbor-1.1", cbor(code, message)),
        _ if is_query || matches!(service, "cloudfront" | "route53") => xml(format!(
            "<ErrorResponse><Error><Type>Sender</Type>{fields}</Error>{id}</ErrorResponse>"
        )),
        _ if sent_type.contains("x-amz-json-1.0") => ("application/x-amz-json-1.0", json()),
        _ if sent_type.contains("x-amz-json") => ("application/x-amz-json-1.1", json()),
        _ => ("application/json", json()),
    }
}

fn cbor(code: &str, message: &str) -> Vec<u8> {
    const MAP_OF_TWO: u8 = 0xa2;
    const TEXT_WITH_16_BIT_LENGTH: u8 = 0x79;
    let mut bytes = vec![MAP_OF_TWO];
    for text in ["__type", code, "message", message] {
        bytes.push(TEXT_WITH_16_BIT_LENGTH);
        bytes.extend((text.len() as u16).to_be_bytes());
        bytes.extend(text.as_bytes());
    }
    bytes
}
