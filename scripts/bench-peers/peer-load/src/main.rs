//! `squorum bench` for systems that do not speak SQS.

mod nats;
mod rabbitmq;
mod servers;

use std::process::ExitCode;

use clap::Parser;
use squorum_bench::{Arguments, run_on};

use crate::nats::Nats;
use crate::rabbitmq::RabbitMq;

/// Measure the servers that PEER_ADDRESSES names: HOST:PORT, separated by commas.
#[derive(Debug, Parser)]
enum System {
    /// A stream of NATS JetStream that deletes what is acknowledged.
    Nats(Arguments),
    /// A stream that keeps all.
    NatsLimits(Arguments),
    /// A quorum queue of RabbitMQ.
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
