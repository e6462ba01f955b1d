//! The `squorum bench` command, which connects the benchmark to the cluster and the credentials that
//! every other command uses.

use std::process::ExitCode;
use std::sync::Arc;

use serde_json::Value;
use squorum_bench::{Arguments, Peek};
use squorum_client::connection::ConnectionArguments;
use squorum_client::credentials::{Signer, region};
use squorum_client::output::{Output, OutputArguments, complain};
use squorum_client::reference::{Kind, Reference};
use squorum_client::transport::TIMEOUT;

/// Benchmark an SQS endpoint and verify that every message is delivered
///
/// Reports throughput, latency and CPU usage. Each combination of mode and batch size is a separate
/// run. Connections are distributed evenly across the endpoints, and fail over to the next one.
/// Durations are written as 500ms, 10s, 2m or 1h.
///
/// Exits with 1 if a request failed or if a message was lost, duplicated, corrupted or delivered
/// out of order. It deletes only messages that a benchmark has sent, and stops if it finds another.
#[derive(Debug, clap::Args)]
pub(crate) struct BenchArguments {
    #[command(flatten)]
    format: OutputArguments,

    #[command(flatten)]
    load: Arguments,

    #[command(flatten)]
    connection: ConnectionArguments,
}

impl BenchArguments {
    pub(crate) fn run(self) -> anyhow::Result<ExitCode> {
        let (mut load, connection) = (self.load, self.connection);
        let endpoints = connection.endpoints()?;
        load.endpoints = endpoints.iter().map(ToString::to_string).collect();
        load.ca = connection.ca_file();
        load.json |= self.format.output == Output::Json;
        if let Some(queue) = &load.queue {
            let queue = Reference::parse(Kind::Queue, queue)?;
            connection.check_reference(&queue)?;
            load.region = queue.region.map(|it| it.to_string()).or(load.region);
            load.queue_account = queue.account.map(|it| it.to_string());
            load.queue = Some(queue.name);
        }
        let region = load
            .region
            .get_or_insert_with(|| region().to_string())
            .clone();
        let has_key = load.access_key_id.is_some() || load.secret_access_key.is_some();
        if !load.unsigned && (!has_key || connection.profile().is_some()) {
            match Signer::load(&endpoints[0], load.ca.as_deref()) {
                Ok(Some(Signer { credentials, .. })) => {
                    load.access_key_id = Some(credentials.access_key_id);
                    load.secret_access_key = Some(credentials.secret);
                    load.session_token = credentials.token;
                }
                Ok(None) => {}
                // Continue anyway, because a cluster with authentication disabled accepts any key.
                Err(error) => complain(format!(
                    "squorum: warning: could not load credentials, so a placeholder key will be \
                     used: {error}"
                )),
            }
        }
        load.peek = Some(Arc::new(AdminPeek { connection, region }));
        Ok(squorum_bench::run(load)?)
    }
}

#[derive(Debug)]
struct AdminPeek {
    connection: ConnectionArguments,
    region: String,
}

impl Peek for AdminPeek {
    fn bodies(&self, queue_url: &str) -> Option<Vec<String>> {
        let Reference { account, name, .. } = Reference::parse(Kind::Queue, queue_url).ok()?;
        let query = format!("region={}&state=all&limit=1000", self.region);
        let path = format!("/queues/{}/{name}/messages?{query}", account?);
        let page: Value = self.connection.admin().ok()?.get(&path, TIMEOUT).ok()?;
        let body = |it: &Value| it["Body"].as_str().unwrap_or_default().to_owned();
        let bodies = Vec::from_iter(page["messages"].as_array()?.iter().map(body));
        (!bodies.is_empty() || page["next_token"].is_null()).then_some(bodies)
    }
}
