//! A Lambda handler that records each call, and fails the first delivery of the body "raise".

use std::env;
use std::fs::OpenOptions;
use std::io::Write;
use std::time::SystemTime;

use aws_lambda_events::sqs::{SqsEvent, SqsMessage};
use lambda_runtime::{Error, LambdaEvent, service_fn};
use serde_json::json;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Error> {
    lambda_runtime::run(service_fn(handler)).await
}

async fn handler(event: LambdaEvent<SqsEvent>) -> Result<(), Error> {
    let (event, context) = event.into_parts();
    let call = json!({
        "event": event,
        "arn": context.invoked_function_arn,
        "remaining_ms": context.deadline().duration_since(SystemTime::now())?.as_millis(),
    });
    let mut calls = OpenOptions::new()
        .append(true)
        .open(env::var("CALLS_FILE")?)?;
    calls.write_all(format!("{call}\n").as_bytes())?;
    if event.records.iter().any(should_fail) {
        return Err("the handler failed".into());
    }
    Ok(())
}

fn should_fail(message: &SqsMessage) -> bool {
    message.body.as_deref() == Some("raise") && message.attributes["ApproximateReceiveCount"] == "1"
}
