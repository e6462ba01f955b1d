//! Obtains credentials for CLI commands from `AWS_WEB_IDENTITY_TOKEN_FILE` and `AWS_ROLE_ARN`.
//!
//! A pod can have these variables for AWS while its Squorum cluster needs no credentials. Until a
//! token has been accepted once, a failure is therefore only a warning.

use std::time::{Duration, Instant};

use aws_config::web_identity_token::WebIdentityTokenCredentialsProvider;
use aws_credential_types::Credentials;
use parking_lot::Mutex;
use squorum_outbound::Address;

use crate::user_credentials::{provide, provider_config};
use crate::{Transport, root_cause, variable};

/// The time for which a command goes without credentials before it presents the token again.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// The outcome at each endpoint on the command line.
static OUTCOMES: Mutex<Vec<(Address, Outcome)>> = Mutex::new(Vec::new());

#[derive(Clone, Copy)]
enum Outcome {
    Accepted,
    FailedAt(Instant),
}

#[derive(Debug, thiserror::Error)]
#[error("cannot assume {role} at {sts} with the token in {file}: {reason}")]
pub struct WebIdentityError {
    role: String,
    sts: Address,
    file: String,
    reason: String,
}

/// Assumes the role at `sts`. Returns `None` if the variables are not set, or if the endpoint has
/// never accepted the token. The first such failure is passed to `warn`.
pub async fn web_identity_credentials(
    region: &str,
    sts: &Address,
    transport: Transport,
    warn: impl FnOnce(WebIdentityError),
) -> Result<Option<Credentials>, WebIdentityError> {
    let Some((file, role)) = variable("AWS_WEB_IDENTITY_TOKEN_FILE").zip(variable("AWS_ROLE_ARN"))
    else {
        return Ok(None);
    };
    let previous = OUTCOMES
        .lock()
        .iter()
        .find(|it| it.0 == *sts)
        .map(|it| it.1);
    if matches!(previous, Some(Outcome::FailedAt(at)) if at.elapsed() < RETRY_INTERVAL) {
        return Ok(None);
    }
    let config = provider_config(region, sts, transport);
    let provider = WebIdentityTokenCredentialsProvider::builder()
        .configure(&config)
        .build();
    let reason = match provide(&provider).await {
        Ok(credentials) => {
            record(sts, Outcome::Accepted);
            return Ok(Some(credentials));
        }
        Err(error) => root_cause(&error),
    };
    let error = WebIdentityError {
        role,
        sts: sts.clone(),
        file,
        reason,
    };
    match previous {
        Some(Outcome::Accepted) => return Err(error),
        Some(Outcome::FailedAt(_)) => {}
        None => warn(error),
    }
    record(sts, Outcome::FailedAt(Instant::now()));
    Ok(None)
}

fn record(sts: &Address, outcome: Outcome) {
    let mut outcomes = OUTCOMES.lock();
    outcomes.retain(|(address, _)| address != sts);
    outcomes.push((sts.clone(), outcome));
}
