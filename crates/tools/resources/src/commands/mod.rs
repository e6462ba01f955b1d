//! `squorum apply` and `squorum export`.

mod apply;
mod export;

use std::process::ExitCode;

use clap::{Args, Subcommand};
use squorum_client::aws::{CallError, Client, ClientOptions};
use squorum_client::connection::ConnectionArguments;
use squorum_client::output::print_result;
use squorum_client::transport::{CONNECTION_HEADING, parse_endpoint};
use squorum_client::{Address, block_on};
use squorum_types::Region;

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Create and update the queues, topics, mappings, schedules, users and roles that a file declares
    ///
    /// Anything that the file does not state is listed, and only --prune removes it. If the file has a
    /// mistake, nothing is applied. The exit status is 1 if --check finds a difference, and 2 after an
    /// error. The endpoint can be Squorum, Amazon SQS or an emulator.
    Apply(apply::Arguments),
    /// Print the queues, topics, mappings and recurring schedules of an endpoint as a resources file
    ///
    /// The file has the definitions of one account and region, and no messages. The endpoint can be
    /// Squorum, Amazon SQS or an emulator.
    Export(export::Arguments),
}

impl Command {
    /// Runs the command and returns the exit code for the process.
    pub fn run(self) -> ExitCode {
        let code = match self {
            Command::Apply(arguments) => block_on(Box::pin(apply::run(arguments))),
            Command::Export(arguments) => block_on(Box::pin(export::run(arguments))),
        };
        code.unwrap_or_else(|error| fail(format!("cannot start the async runtime: {error}")))
    }
}

#[derive(Debug, Args)]
struct Connection {
    #[command(flatten)]
    common: ConnectionArguments,

    /// URL of the SNS endpoint [default: --endpoint-url or, for Amazon SQS, the SNS host of its region]
    #[arg(long, value_name = "URL", value_parser = parse_endpoint, help_heading = CONNECTION_HEADING)]
    sns_endpoint_url: Option<Address>,

    /// URL of the Lambda endpoint [default: --endpoint-url or, for Amazon SQS, the Lambda host of its region]
    #[arg(long, value_name = "URL", value_parser = parse_endpoint, help_heading = CONNECTION_HEADING)]
    lambda_endpoint_url: Option<Address>,

    /// URL of the Scheduler endpoint [default: --endpoint-url or, for Amazon SQS, the Scheduler host of its region]
    #[arg(long, value_name = "URL", value_parser = parse_endpoint, help_heading = CONNECTION_HEADING)]
    scheduler_endpoint_url: Option<Address>,

    /// Region of the resources [default: the region in the file, in the host name of Amazon SQS or in
    /// the AWS configuration]
    #[arg(long, value_name = "REGION", value_parser = region, help_heading = CONNECTION_HEADING)]
    region: Option<Region>,
}

impl Connection {
    async fn open(&self, declared_region: Option<&Region>) -> Result<Client, CallError> {
        let endpoint = self.common.endpoint();
        let options = ClientOptions {
            sns: self.sns_endpoint_url.clone(),
            lambda: self.lambda_endpoint_url.clone(),
            scheduler: self.scheduler_endpoint_url.clone(),
            region: self.region.as_ref().or(declared_region).cloned(),
            profile: self.common.profile().map(str::to_owned),
            ca: self.common.ca_file(),
            ..ClientOptions::new(endpoint.map_err(|error| CallError::Setup(error.to_string()))?)
        };
        Ok(Client::connect(options).await?.checking_policies())
    }
}

fn region(name: &str) -> Result<Region, &'static str> {
    Region::parse(name).ok_or("must be a region such as us-east-1")
}

fn fail(error: impl std::fmt::Display) -> ExitCode {
    print_result(Err(error))
}

fn print(text: &str) -> ExitCode {
    print_result(Ok::<_, CallError>(text.to_owned()))
}
