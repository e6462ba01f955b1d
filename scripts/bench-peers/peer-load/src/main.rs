//! Runs the `squorum bench` workloads against Squorum and its peers.

mod nats;
mod rabbitmq;
mod servers;
mod spread;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, Parser};
use squorum_bench::{Arguments, Sqs, run_on};

use crate::nats::Nats;
use crate::rabbitmq::RabbitMq;
use crate::spread::Spread;

/// Benchmark the servers listed in PEER_ADDRESSES (HOST:PORT, separated by commas)
///
/// PEER_QUEUES spreads the connections over that many queues.
#[derive(Debug, Parser)]
enum System {
    /// Use an SQS queue at --endpoint instead of PEER_ADDRESSES
    Sqs(SqsArguments),
    /// Use a NATS JetStream stream that deletes acknowledged messages
    Nats(Arguments),
    /// Use a NATS JetStream stream that retains all messages
    NatsLimits(Arguments),
    /// Use a RabbitMQ quorum queue
    Rabbitmq(Arguments),
}

#[derive(Debug, Args)]
struct SqsArguments {
    /// Endpoint URLs, separated by commas
    #[arg(long, env = "AWS_ENDPOINT_URL_SQS", value_delimiter = ',')]
    #[arg(default_value = "http://localhost:9324")]
    endpoint: Vec<String>,

    /// CA certificate for verifying the endpoints, in PEM format
    #[arg(long, env = "SQUORUM_CA")]
    ca: Option<PathBuf>,

    #[command(flatten)]
    load: Arguments,
}

fn main() -> ExitCode {
    let result = match System::parse() {
        System::Sqs(sqs) => run_on::<Spread<Sqs>>(Arguments {
            endpoints: sqs.endpoint,
            ca: sqs.ca,
            ..sqs.load
        }),
        System::Nats(arguments) => run_on::<Spread<Nats<false>>>(arguments),
        System::NatsLimits(arguments) => run_on::<Spread<Nats<true>>>(arguments),
        System::Rabbitmq(arguments) => run_on::<Spread<RabbitMq>>(arguments),
    };
    result.unwrap_or_else(|error| {
        eprintln!("peer-load: {error}");
        ExitCode::from(2)
    })
}
