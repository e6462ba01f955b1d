//! A stream with a replica in files on each server, made through JetStream's JSON interface.

mod connections;

use std::time::{Duration, Instant};

use async_nats::{Client, ConnectOptions};
use serde_json::{Value, json};
use squorum_bench::{Backend, Error, Workload};

use self::connections::{Fetcher, Publisher};
use crate::servers::{Servers, TIMEOUT, in_time};

const RETRY_PAUSE: Duration = Duration::from_millis(200);
/// More than all consumers hold together, so that this bound is never what is measured.
const ACK_PENDING_MAX: u64 = 100_000;
const CONSUMER: &str = "consumer";

pub(crate) struct Nats<const KEEPS_ALL: bool> {
    servers: Servers,
    /// Also its only subject.
    stream: String,
}

impl<const KEEPS_ALL: bool> Backend for Nats<KEEPS_ALL> {
    type Sender = Publisher;
    type Receiver = Fetcher;

    async fn open(workload: &Workload, stream: &str) -> Result<Self, Error> {
        let servers = Servers::from_environment()?;
        let client = connect(&servers, 0).await?;
        let settings = json!({
            "name": stream,
            "subjects": [stream],
            "retention": if KEEPS_ALL { "limits" } else { "workqueue" },
            "storage": "file",
            "num_replicas": servers.count(),
        });
        call(&client, format!("$JS.API.STREAM.CREATE.{stream}"), settings).await?;
        // Servers hear of a stream's subject one after the other, and refuse what comes before.
        for number in 0..servers.count() {
            call(
                &connect(&servers, number).await?,
                stream.to_owned(),
                "probe",
            )
            .await?;
        }
        call(&client, format!("$JS.API.STREAM.PURGE.{stream}"), "").await?;
        if workload.consumers > 0 {
            let subject = format!("$JS.API.CONSUMER.DURABLE.CREATE.{stream}.{CONSUMER}");
            call(&client, subject, consumer_settings(workload, stream)).await?;
        }
        let stream = stream.to_owned();
        Ok(Nats { servers, stream })
    }

    async fn sender(&self, workload: &Workload, number: u64) -> Result<Publisher, Error> {
        Ok(Publisher {
            client: connect(&self.servers, number).await?,
            subject: self.stream.as_str().into(),
            size: workload.size,
        })
    }

    async fn receiver(&self, workload: &Workload, number: u64) -> Result<Fetcher, Error> {
        let client = connect(&self.servers, number).await?;
        let subject = format!("$JS.API.CONSUMER.MSG.NEXT.{}.{CONSUMER}", self.stream);
        Fetcher::new(client, subject.into(), workload.batch).await
    }

    async fn delete_queue(self) -> Result<(), Error> {
        let client = connect(&self.servers, 0).await?;
        call(
            &client,
            format!("$JS.API.STREAM.DELETE.{}", self.stream),
            "",
        )
        .await
    }
}

fn consumer_settings(workload: &Workload, stream: &str) -> Value {
    json!({
        "stream_name": stream,
        "config": {
            "durable_name": CONSUMER,
            "deliver_policy": "all",
            "ack_policy": "explicit",
            "ack_wait": workload.visibility_timeout.as_nanos() as u64,
            "max_ack_pending": ACK_PENDING_MAX,
            "max_waiting": workload.consumers.max(512),
        },
    })
}

async fn connect(servers: &Servers, number: u64) -> Result<Client, Error> {
    let (host, port) = servers.of_connection(number);
    let options = ConnectOptions::new()
        .ignore_discovered_servers()
        .request_timeout(Some(TIMEOUT))
        // The subjects are this program's own.
        .skip_subject_validation(true);
    in_time("connect", options.connect(format!("{host}:{port}"))).await
}

/// Asks again after a failure: a cluster that has just started elects its leaders first.
async fn call(client: &Client, subject: String, body: impl ToString) -> Result<(), Error> {
    let began = Instant::now();
    loop {
        let answer = client
            .request(subject.clone(), body.to_string().into())
            .await;
        let reason = match answer.map(|answer| serde_json::from_slice::<Value>(&answer.payload)) {
            Ok(Ok(answer)) if answer["error"].is_null() => return Ok(()),
            failure => format!("{subject}: {failure:?}"),
        };
        if began.elapsed() > TIMEOUT {
            let action = "JetStream";
            return Err(Error::Queue { action, reason });
        }
        tokio::time::sleep(RETRY_PAUSE).await;
    }
}
