//! Runs the `squorum bench` workloads against Squorum and its peers.

mod nats;
mod rabbitmq;
mod servers;
mod spread;

use std::process::ExitCode;

use clap::Parser;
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
    Sqs(Arguments),
    /// Use a NATS JetStream stream that deletes acknowledged messages
    Nats(Arguments),
    /// Use a NATS JetStream stream that retains all messages
    NatsLimits(Arguments),
    /// Use a RabbitMQ quorum queue
    Rabbitmq(Arguments),
}

fn main() -> ExitCode {
    let result = match System::parse() {
        System::Sqs(arguments) => run_on::<Spread<Sqs>>(arguments),
        System::Nats(arguments) => run_on::<Spread<Nats<false>>>(arguments),
        System::NatsLimits(arguments) => run_on::<Spread<Nats<true>>>(arguments),
        System::Rabbitmq(arguments) => run_on::<Spread<RabbitMq>>(arguments),
    };
    result.unwrap_or_else(|error| {
        eprintln!("peer-load: {error}");
        ExitCode::from(2)
    })
}
