//! `squorum health`: reports a node's readiness through the exit code, for container health checks.

use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use serde_json::json;
use squorum_client::RequestError;
use squorum_client::connection::ConnectionArguments;
use squorum_client::output::{OutputArguments, print_result};
use squorum_client::transport::NodeResponse;

const TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Debug, Args)]
#[command(
    after_help = "The exit code is 0 if the node is ready. It is 1 if the node is not ready or does \
    not respond within 2 seconds."
)]
pub struct HealthArguments {
    #[command(flatten)]
    connection: ConnectionArguments,

    #[command(flatten)]
    format: OutputArguments,
}

/// Prints the node's readiness on one line. Every failure exits with 1, because Docker reserves the
/// exit code 2.
pub(crate) fn run(arguments: &HealthArguments) -> ExitCode {
    let admin = arguments.connection.unverified_admin();
    let (is_ready, line) = readiness(admin.and_then(|admin| {
        let response = admin.get_raw("/health/ready", TIMEOUT)?;
        match (response.status, response.text().as_str()) {
            (200, "ready\n") | (503, _) => Ok(response),
            _ => Err(RequestError::NotSquorum(admin.address().clone())),
        }
    }));
    let document = json!({"is_ready": is_ready, "error": (!is_ready).then_some(&line)});
    let printed = print_result(arguments.format.output.choose(&document, || line));
    match is_ready {
        true => printed,
        false => ExitCode::FAILURE,
    }
}

fn readiness(response: Result<NodeResponse, RequestError>) -> (bool, String) {
    match response {
        Ok(response) => {
            let line = Vec::from_iter(response.text().split_whitespace()).join(" ");
            (response.status == 200, line)
        }
        Err(error) => (false, format!("not ready: {error}")),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use squorum_client::credentials::endpoint_address;

    use super::*;

    fn check(status: u16, body: &'static str) -> (bool, String) {
        let body = body.into();
        readiness(Ok(NodeResponse {
            status,
            body,
            has_request_id: false,
            identity: None,
        }))
    }

    #[test]
    fn only_200_is_ready_and_the_reason_is_one_line() {
        assert_eq!(check(200, "ready\n"), (true, "ready".to_owned()));
        let reason = "not ready: waiting for seed c:9326: connection refused";
        let two_lines = "not ready: waiting for seed c:9326:\n  connection refused\n";
        assert_eq!(check(503, two_lines), (false, reason.to_owned()));
        assert!(!check(204, "").0);
        let address = endpoint_address("http://a:1").unwrap();
        let (is_ready, line) = readiness(Err(RequestError::TimedOut(address, TIMEOUT)));
        assert_eq!(
            (is_ready, &*line),
            (false, "not ready: no response from http://a:1 within 2 s")
        );
    }
}
