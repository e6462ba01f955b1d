//! What users of aws-sdk-rust do.
//!
//! ```text
//! export AWS_ENDPOINT_URL=http://localhost:9324
//! export AWS_ACCESS_KEY_ID=anything AWS_SECRET_ACCESS_KEY=anything AWS_DEFAULT_REGION=us-east-1
//! squorum-rust-client tour NAME      uses queues NAME and NAME.fifo, prints what it saw as JSON
//! squorum-rust-client stream NAME    sends and receives until its input ends, then what is left
//! squorum-rust-client fan-out NAME RAW ENVELOPED    publishes to a topic with these two queues
//! ```

mod fan_out;
mod stream;
mod tour;

use std::error::Error;
use std::process::ExitCode;
use std::time::Duration;

use aws_config::SdkConfig;
use aws_config::timeout::TimeoutConfig;
use aws_sdk_sqs::Client;
use aws_smithy_http_client::tls::Provider;
use aws_smithy_http_client::tls::rustls_provider::CryptoMode;

type AnyError = Box<dyn Error + Send + Sync>;

#[tokio::main]
async fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let done = match arguments[..] {
        ["tour", name] => tour::run(&Client::new(&settings().await), name).await,
        ["stream", name] => stream::run(Client::new(&settings().await), name).await,
        ["fan-out", name, raw, enveloped] => {
            fan_out::run(&settings().await, name, raw, enveloped).await
        }
        _ => Err("usage: squorum-rust-client tour|stream|fan-out NAME …".into()),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error:?}");
            ExitCode::FAILURE
        }
    }
}

/// A node that hangs is left after ten seconds; without these settings, never.
async fn settings() -> SdkConfig {
    let http = aws_smithy_http_client::Builder::new()
        .tls_provider(Provider::Rustls(CryptoMode::Ring))
        .build_https();
    let (connect, read) = (Duration::from_secs(2), Duration::from_secs(10));
    let patience = TimeoutConfig::builder()
        .connect_timeout(connect)
        .read_timeout(read)
        .build();
    let settings = aws_config::from_env().timeout_config(patience);
    settings.http_client(http).load().await
}
