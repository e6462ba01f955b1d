//! Runs the `squorum bench` workloads against systems that do not implement the SQS API.

mod nats;
mod rabbitmq;
mod servers;

use std::process::ExitCode;

use clap::Parser;
use squorum_bench::{Arguments, run_on};

use crate::nats::Nats;
use crate::rabbitmq::RabbitMq;

/// Benchmark the servers listed in PEER_ADDRESSES (HOST:PORT, separated by commas)
#[derive(Debug, Parser)]
enum System {
    /// Use a NATS JetStream stream that deletes acknowledged messages
    Nats(Arguments),
    /// Use a NATS JetStream stream that retains all messages
    NatsLimits(Arguments),
    /// Use a RabbitMQ quorum queue
    Rabbitmq(Arguments),
}

fn main() -> ExitCode {
    let result = match System::parse() {
        System::Nats(arguments) => run_on::<Nats<false>>(arguments),
        System::NatsLimits(arguments) => run_on::<Nats<true>>(arguments),
        System::Rabbitmq(arguments) => run_on::<RabbitMq>(arguments),
    };
    result.unwrap_or_else(|error| {
        eprintln!("peer-load: {error}");
        ExitCode::from(2)
    })
}
