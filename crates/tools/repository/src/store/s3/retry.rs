//! Tells the SDK which failures to retry, and for how long.
//!
//! The SDK knows only the errors of Amazon S3, and it limits the number of attempts instead of the time.

use std::error::Error;
use std::marker::PhantomData;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use aws_sdk_s3::config::interceptors::InterceptorContext;
use aws_sdk_s3::config::retry::{ClassifyRetry, RetryAction};
use aws_sdk_s3::error::ProvideErrorMetadata;
use aws_smithy_runtime_api::client::retries::classifiers::RetryClassifierPriority;
use aws_smithy_types::retry::ErrorKind;

use super::credentials::Provider;

/// Time for which a request is retried after its first failure. It exceeds the timeout of an attempt,
/// so that two unanswered attempts are followed by a third.
const RETRY_FOR: Duration = Duration::from_secs(75);
/// The same for a failure that is probably caused by a wrong setting, such as a mistyped endpoint.
const RETRY_BRIEFLY_FOR: Duration = Duration::from_secs(2);
/// Time after which the provider is willing to load credentials again.
const RELOAD_DELAY: Duration = Duration::from_secs(1);

/// The codes of temporary errors whose status can be a client error. Most of them mean that an upload
/// was interrupted or corrupted.
const TEMPORARY: [&str; 7] = [
    "BadDigest",
    "ClientDisconnect",
    "IncompleteBody",
    "InvalidDigest",
    "OperationAborted",
    "ServiceUnavailable",
    "XAmzContentSHA256Mismatch",
];
const EXPIRED: [&str; 4] = [
    "ExpiredToken",
    "ExpiredTokenException",
    "SecurityTokenExpired",
    "TokenRefreshRequired",
];
/// The codes for credentials that are wrong. If they worked earlier, they have been replaced.
const REJECTED: [&str; 4] = [
    "InvalidAccessKeyId",
    "InvalidToken",
    "InvalidTokenId",
    "SignatureDoesNotMatch",
];

#[derive(Clone, Copy, Debug)]
struct FailedAttempt<'a> {
    /// The status of the response, if there was one.
    status: Option<u16>,
    code: &'a str,
    is_retried_by_sdk: bool,
    /// Whether any request has succeeded, which shows that the settings are right.
    is_proven: bool,
    since_first_failure: Duration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Decision {
    Fail,
    Retry,
    ReloadCredentials,
}

fn decide(attempt: FailedAttempt<'_>) -> Decision {
    let (code, is_proven) = (attempt.code, attempt.is_proven);
    let if_proven = match is_proven {
        true => RETRY_FOR,
        false => RETRY_BRIEFLY_FOR,
    };
    let (decision, limit) = match attempt.status {
        _ if EXPIRED.contains(&code) || (is_proven && REJECTED.contains(&code)) => {
            (Decision::ReloadCredentials, if_proven)
        }
        // The SDK corrects its clock from each response. It would not retry if the clocks have
        // become equal since its last correction.
        _ if code == "RequestTimeTooSkewed" => (Decision::Retry, if_proven),
        // The statuses 501 and 507 mean a missing feature and a full disk.
        Some(408 | 429 | 499 | 500 | 502..=506 | 508..) => (Decision::Retry, RETRY_FOR),
        _ if TEMPORARY.contains(&code) => (Decision::Retry, RETRY_FOR),
        // The response was incomplete, or did not come from the service.
        Some(200..300) => (Decision::Retry, if_proven),
        None if is_proven => (Decision::Retry, RETRY_FOR),
        None | Some(403) if attempt.is_retried_by_sdk => (Decision::Retry, if_proven),
        _ if attempt.is_retried_by_sdk => (Decision::Retry, RETRY_FOR),
        _ => return Decision::Fail,
    };
    match attempt.since_first_failure < limit {
        true => decision,
        false => Decision::Fail,
    }
}

/// The retry classifier of one request, whose errors have the type `E`.
#[derive(Debug)]
pub(super) struct Classifier<E> {
    credentials: Provider,
    is_proven: bool,
    first_failure_at: OnceLock<Instant>,
    error: PhantomData<E>,
}

impl<E> Classifier<E> {
    pub(super) fn new(credentials: Provider, is_proven: bool) -> Classifier<E> {
        Classifier {
            credentials,
            is_proven,
            first_failure_at: OnceLock::new(),
            error: PhantomData,
        }
    }
}

impl<E: ProvideErrorMetadata + Error + Send + Sync + 'static> ClassifyRetry for Classifier<E> {
    fn classify_retry(&self, context: &InterceptorContext) -> RetryAction {
        self.classify_retry_v2(context, &RetryAction::NoActionIndicated)
    }

    fn classify_retry_v2(&self, context: &InterceptorContext, sdk: &RetryAction) -> RetryAction {
        let Some(Err(error)) = context.output_or_error() else {
            return RetryAction::NoActionIndicated;
        };
        let error = error.as_operation_error();
        let code = error.and_then(|it| it.downcast_ref::<E>()?.code());
        let response = context.response();
        let decision = decide(FailedAttempt {
            status: response.map(|it| it.status().as_u16()),
            code: code.unwrap_or_default(),
            is_retried_by_sdk: sdk.should_retry(),
            is_proven: self.is_proven,
            since_first_failure: self.first_failure_at.get_or_init(Instant::now).elapsed(),
        });
        let seconds = response.and_then(|it| it.headers().get("retry-after")?.parse::<u64>().ok());
        let retry_after = seconds.filter(|it| *it > 0).map(Duration::from_secs);
        let after = |delay: Duration| {
            RetryAction::retryable_error_with_explicit_delay(ErrorKind::TransientError, delay)
        };
        match decision {
            Decision::Fail => RetryAction::RetryForbidden,
            Decision::Retry => retry_after.map_or_else(RetryAction::transient_error, after),
            Decision::ReloadCredentials => {
                self.credentials.expire();
                after(RELOAD_DELAY)
            }
        }
    }

    fn name(&self) -> &'static str {
        "S3-compatible services"
    }

    fn priority(&self) -> RetryClassifierPriority {
        RetryClassifierPriority::run_after(RetryClassifierPriority::transient_error_classifier())
    }
}

#[cfg(test)]
mod tests {
    use super::Decision::{Fail, ReloadCredentials, Retry};
    use super::*;

    #[test]
    fn wrong_settings_fail_soon_but_a_working_service_gets_time() {
        // The decisions are those at first, after ten seconds, and after ten seconds if proven.
        let reload = ReloadCredentials;
        for (status, code, is_retried_by_sdk, expected) in [
            (None, "", true, [Retry, Fail, Retry]),
            (None, "", false, [Fail, Fail, Retry]),
            (Some(200), "", false, [Retry, Fail, Retry]),
            (Some(400), "ExpiredToken", false, [reload, Fail, reload]),
            (Some(400), "RequestTimeout", true, [Retry; 3]),
            (Some(403), "AccessDenied", false, [Fail; 3]),
            (Some(403), "InvalidAccessKeyId", false, [Fail, Fail, reload]),
            (Some(507), "", false, [Fail; 3]),
        ] {
            let decisions = [(0, false), (10, false), (10, true)].map(|(seconds, is_proven)| {
                decide(FailedAttempt {
                    status,
                    code,
                    is_retried_by_sdk,
                    is_proven,
                    since_first_failure: Duration::from_secs(seconds),
                })
            });
            assert_eq!(decisions, expected, "{status:?} {code}");
        }
    }

    #[test]
    fn every_failure_ends_and_a_proven_service_never_gets_fewer_retries() {
        let codes = [&TEMPORARY[..], &EXPIRED, &REJECTED, &["", "Other"]].concat();
        for status in (100..600).map(Some).chain([None]) {
            for (code, is_retried_by_sdk) in codes.iter().flat_map(|it| [(*it, false), (*it, true)])
            {
                let fails = |is_proven, since_first_failure| {
                    let attempt = FailedAttempt {
                        status,
                        code,
                        is_retried_by_sdk,
                        is_proven,
                        since_first_failure,
                    };
                    decide(attempt) == Fail
                };
                assert!(fails(true, RETRY_FOR) && fails(false, RETRY_FOR));
                assert!(fails(false, Duration::ZERO) || !fails(true, RETRY_FOR / 2));
            }
        }
    }
}
