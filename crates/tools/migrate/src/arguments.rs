//! The command line of `squorum migrate`.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use squorum_client::aws::ClientOptions;
use squorum_client::connection::ConnectionArguments;
use squorum_client::credentials::endpoint_address;
use squorum_client::output::OutputArguments;
use squorum_client::reference::{Kind, Reference};
use squorum_client::{Address, RequestError};
use squorum_types::Region;
use squorum_types::duration::seconds_within;

/// A request is retried for this long, which allows for a failover or a restart of either endpoint.
const RETRY_FOR: Duration = Duration::from_secs(30);
const SOURCE: &str = "Source";
const TARGET: &str = "Target";
const ADDRESS_FLAGS: [&str; 2] = ["admin", "endpoint_url"];

#[derive(Debug, Args)]
pub struct MigrateArguments {
    /// Move only this queue, and copy no topics
    ///
    /// QUEUE is the name, URL or ARN of a queue at the source. Repeat the flag to select several
    /// queues. The dead-letter queue of a selected queue is created at the target, but its messages
    /// are moved only if it is selected as well.
    #[arg(long = "queue", value_name = "QUEUE")]
    #[arg(value_parser = |text: &str| Reference::parse(Kind::Queue, text))]
    pub(crate) queues: Vec<Reference>,

    /// Show what would be copied and moved, without changing either endpoint
    #[arg(long)]
    pub(crate) dry_run: bool,

    /// Copy the definitions, but do not move any messages
    #[arg(long, conflicts_with = "messages_only")]
    pub(crate) definitions_only: bool,

    /// Move the messages into queues that already exist at the target
    #[arg(long)]
    pub(crate) messages_only: bool,

    /// Do not copy topics and subscriptions
    #[arg(long)]
    pub(crate) no_topics: bool,

    /// Also copy event source mappings, whose functions must be defined at the target
    #[arg(long, conflicts_with_all = ["queues", "messages_only"])]
    pub(crate) with_mappings: bool,

    /// Time for which a source queue must have no messages before it counts as empty
    ///
    /// The counters of Amazon SQS can lag by a minute. You can use 0 if the source is Squorum or an
    /// emulator and its producers have stopped.
    #[arg(long, value_name = "SECONDS", default_value_t = 60, value_parser = seconds_within(0, u32::MAX))]
    pub(crate) quiet_period: u32,

    /// Time for which a message stays hidden at the source while it is being moved
    ///
    /// If the command is killed, the next run waits this long for the messages that it held. The
    /// maximum is 240, so that they return within the deduplication interval of a FIFO queue.
    #[arg(long, value_name = "SECONDS", default_value_t = 60)]
    #[arg(value_parser = seconds_within(1, 240))]
    pub(crate) visibility_timeout: u32,

    /// Stop moving messages after this time, even if the source is not empty
    #[arg(long, value_name = "SECONDS", value_parser = seconds_within(1, u32::MAX))]
    pub(crate) timeout: Option<u32>,

    #[command(flatten)]
    pub(crate) format: OutputArguments,

    /// URL of the SQS endpoint to move from, such as `https://sqs.eu-west-1.amazonaws.com`
    #[arg(long, value_name = "URL", value_parser = address, help_heading = SOURCE)]
    pub(crate) from: Address,

    /// AWS profile for the source
    ///
    /// By default, credentials are found in the same way as by the AWS CLI.
    #[arg(long, value_name = "NAME", help_heading = SOURCE)]
    from_profile: Option<String>,

    /// Region of the source queues
    ///
    /// The default is the region in an Amazon SQS URL, or else your configured region.
    #[arg(long, value_name = "REGION", value_parser = region, help_heading = SOURCE)]
    from_region: Option<Region>,

    /// CA certificates for verifying the source, in PEM format
    #[arg(long, value_name = "FILE", help_heading = SOURCE)]
    from_ca: Option<PathBuf>,

    /// URL of the SQS endpoint to move to
    ///
    /// You can give --endpoint-url or --admin instead. Variables never select the target.
    #[arg(long, value_name = "URL", value_parser = address, help_heading = TARGET)]
    #[arg(required_unless_present_any = ADDRESS_FLAGS, conflicts_with_all = ADDRESS_FLAGS)]
    to: Option<Address>,

    /// AWS profile for the target
    ///
    /// By default, credentials are found in the same way as by the AWS CLI.
    #[arg(long, value_name = "NAME", help_heading = TARGET)]
    to_profile: Option<String>,

    /// Region of the target queues
    ///
    /// The default is the region in --to if that is an Amazon SQS URL. Otherwise, it is the region
    /// that --from-region or --from specifies, or else your configured region.
    #[arg(long, value_name = "REGION", value_parser = region, help_heading = TARGET)]
    to_region: Option<Region>,

    /// CA certificates for verifying the target, in PEM format
    #[arg(long, value_name = "FILE", help_heading = TARGET)]
    to_ca: Option<PathBuf>,

    #[command(flatten)]
    connection: ConnectionArguments,
}

impl MigrateArguments {
    /// Returns `true` if `--queue` names this queue, or if the flag is absent.
    pub(crate) fn selects(&self, name: &str) -> bool {
        self.queues.is_empty() || self.queues.iter().any(|it| it.name == name)
    }

    pub(crate) fn source(&self) -> ClientOptions {
        let of_queues = || self.queues.iter().find_map(|it| it.region.clone());
        ClientOptions {
            region: self
                .from_region
                .clone()
                .or_else(|| aws_region(&self.from))
                .or_else(of_queues),
            profile: self.from_profile.clone(),
            ca: self.from_ca.clone(),
            retry_for: RETRY_FOR,
            ..ClientOptions::new(self.from.clone())
        }
    }

    /// Applications keep their region when they switch, so the target defaults to the source's.
    pub(crate) fn target(&self) -> Result<ClientOptions, RequestError> {
        let to = (self.to.clone()).map_or_else(|| self.connection.endpoint(), Ok)?;
        let region = self.to_region.clone().or_else(|| aws_region(&to));
        let cluster_ca = self
            .connection
            .ca_file()
            .filter(|_| aws_region(&to).is_none());
        Ok(ClientOptions {
            region: region.or_else(|| self.source().region),
            profile: self.to_profile.clone(),
            ca: self.to_ca.clone().or(cluster_ca),
            retry_for: RETRY_FOR,
            ..ClientOptions::new(to)
        })
    }
}

pub(crate) fn aws_region(address: &Address) -> Option<Region> {
    squorum_client::aws::aws_region(address).map(|(region, _)| region)
}

fn address(url: &str) -> Result<Address, &'static str> {
    endpoint_address(url)
        .ok_or("expected an http or https URL without a path; use --queue to select a queue")
}

fn region(name: &str) -> Result<Region, &'static str> {
    Region::parse(name).ok_or("expected a region such as eu-west-1")
}
