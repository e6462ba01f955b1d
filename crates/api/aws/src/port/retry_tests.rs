//! Checks that every AWS SDK retries every temporary error of every service.

#![allow(clippy::unwrap_used)]

use squorum_aws_control::iam::IamError;
use squorum_aws_control::lambda::LambdaError;
use squorum_aws_protocol::Fault;
use squorum_http::RequestBodyError;
use squorum_pipeline::AccessError;
use squorum_records::{ChangeError, RecordError};
use squorum_schedules::ScheduleError;
use squorum_types::service::{KeyDenial, MessageError, QuotaError, ServiceError};
use squorum_types::{AccountId, QueueName};

use super::server::body_error;
use crate::scheduler::SchedulerError;
use crate::sns::SnsError;
use crate::sqs::ApiError;

/// The statuses that all SDKs retry, whatever the code is.
const SERVER_ERRORS: [u16; 4] = [500, 502, 503, 504];
/// The codes that the SDKs for Go, Java, JavaScript and Rust, and boto3's standard mode, all treat as
/// throttling.
const THROTTLING_CODES: [&str; 10] = [
    "BandwidthLimitExceeded",
    "EC2ThrottledException",
    "ProvisionedThroughputExceededException",
    "RequestLimitExceeded",
    "RequestThrottled",
    "RequestThrottledException",
    "SlowDown",
    "Throttling",
    "ThrottlingException",
    "TooManyRequestsException",
];
/// The codes that boto3's legacy mode retries, but only with status 400.
const LEGACY_CODES: [&str; 5] = [
    "ProvisionedThroughputExceededException",
    "RequestThrottledException",
    "ThrottledException",
    "Throttling",
    "ThrottlingException",
];

/// Returns the SDKs that do not retry an error.
fn sdks_that_give_up(status: u16, code: &str) -> Vec<&'static str> {
    let is_listed = THROTTLING_CODES.contains(&code);
    let is_legacy = status == 400 && LEGACY_CODES.contains(&code);
    let sdks = [
        ("boto3 in legacy mode", is_legacy || status == 429),
        ("boto3 in standard mode", is_listed),
        ("Go", is_listed),
        ("Rust", is_listed),
        ("Java", is_listed || status == 429),
        ("JavaScript", is_listed || status == 429),
    ];
    let gives_up = |retries: bool| !retries && !SERVER_ERRORS.contains(&status);
    sdks.into_iter()
        .filter_map(|(sdk, retries)| gives_up(retries).then_some(sdk))
        .collect()
}

#[track_caller]
fn assert_retried(status: u16, code: &str) {
    let sdks = sdks_that_give_up(status, code);
    assert!(
        sdks.is_empty(),
        "{status} {code} is not retried by {sdks:?}"
    );
}

/// Depending on the protocol and the SDK, either name of an error counts as its code.
#[track_caller]
fn assert_fault_retried(fault: &Fault) {
    assert_retried(fault.status, fault.query_code);
    assert_retried(fault.status, fault.json_type.rsplit('#').next().unwrap());
}

/// Checks the error that SNS, Lambda and Scheduler each make of `error`.
#[track_caller]
fn assert_retried_by_services<E>(error: &E)
where
    E: Clone + Into<SnsError> + Into<LambdaError> + Into<SchedulerError>,
{
    assert_fault_retried(&Into::<SnsError>::into(error.clone()).fault());
    let lambda = Into::<LambdaError>::into(error.clone()).response();
    assert_retried(lambda.status, lambda.error_type.unwrap());
    assert_scheduler_retried(&error.clone().into());
}

#[track_caller]
fn assert_scheduler_retried(error: &SchedulerError) {
    let response = error.response();
    assert_retried(response.status, response.error_type.unwrap());
}

fn queue() -> QueueName {
    QueueName::parse("jobs").unwrap()
}

#[test]
fn temporary_errors_of_the_backend_are_retried() {
    let (queue, account) = (queue(), AccountId::default());
    for error in [
        ServiceError::Throttled,
        ServiceError::QueueFull { queue, limit: 1 },
        ServiceError::DiskFull {
            reason: String::new(),
        },
        ServiceError::Quota(QuotaError::StoredBytes {
            account,
            limit_mib: 1,
        }),
        ServiceError::KeyDenied {
            rejection: KeyDenial::Throttled,
            message: String::new(),
        },
        ServiceError::KeyUnavailable { reason: "" },
        ServiceError::Unavailable { reason: "" },
        ServiceError::Internal {
            reason: String::new(),
        },
    ] {
        assert_fault_retried(&ApiError::from(error.clone()).fault());
        assert_retried_by_services(&error);
    }
}

#[test]
fn temporary_errors_of_the_pipeline_are_retried() {
    for error in [
        AccessError::RateExceeded { limit: 1 },
        AccessError::Unavailable,
        AccessError::Internal,
    ] {
        assert_fault_retried(&ApiError::Access(error.clone()).fault());
        assert_fault_retried(&IamError::Access(error.clone()).fault());
        assert_retried_by_services(&error);
    }
}

/// STS has the errors of IAM.
#[test]
fn failed_changes_of_records_are_retried() {
    for error in [
        ChangeError::Conflict,
        ChangeError::Store(RecordError::Unavailable { reason: "" }),
        ChangeError::Store(RecordError::Internal {
            reason: String::new(),
        }),
    ] {
        assert_fault_retried(&IamError::from(error.clone()).fault());
        assert_fault_retried(&SnsError::from(error.clone()).fault());
        let lambda = LambdaError::from(error.clone()).response();
        assert_retried(lambda.status, lambda.error_type.unwrap());
        assert_scheduler_retried(&ScheduleError::Change(error).into());
    }
    assert_scheduler_retried(&ScheduleError::Contended(String::new()).into());
}

/// All services share these errors.
#[test]
fn temporary_errors_of_the_http_layer_are_retried() {
    let (head, ()) = http::Request::new(()).into_parts();
    for error in [
        RequestBodyError::TimedOut,
        RequestBodyError::OutOfMemory,
        RequestBodyError::TooManyConnections(1),
    ] {
        assert_fault_retried(&body_error(&head, error).fault());
    }
    assert_fault_retried(&ApiError::NoMemoryForResponse.fault());
}

/// SDKs do not retry the entries of a batch. Producers do, unless the sender is at fault.
#[test]
fn a_temporary_error_of_a_batch_entry_is_not_the_senders_fault() {
    let queue = queue();
    for error in [
        MessageError::Throttled,
        MessageError::QueueFull { queue, limit: 1 },
        MessageError::Unavailable,
    ] {
        let error = ApiError::from_send_entry_error(error);
        assert!(!error.is_sender_fault(), "{error}");
        assert_fault_retried(&error.fault());
    }
}

#[test]
fn errors_that_only_some_sdks_retry_are_recognized() {
    let sdks = ["boto3 in standard mode", "Go", "Rust"];
    assert_eq!(sdks_that_give_up(429, "Throttled"), sdks);
    assert_eq!(sdks_that_give_up(400, "KMS.ThrottlingException").len(), 6);
}
